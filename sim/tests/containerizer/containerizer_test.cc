// The containerizer alone on a simulated host, mainly with nested containers.

#include "core/agent/containerizer/containerizer.h"

#include <gtest/gtest.h>

#include <csignal>
#include <optional>

#include "absl/strings/str_cat.h"
#include "sim/cluster/workloads/holding_step.h"
#include "sim/world/containers.h"
#include "sim/world/network.h"

namespace quorate::sim {
namespace {

using agent::ContainerConfig;
using agent::Termination;
using mesos::v1::TaskStatus;
using std::chrono::seconds;
using Ids = std::vector<std::string>;
using Kind = ContainerConfig::Kind;
using Stage = agent::LaunchStep::Stage;

constexpr char kForever[] = "sleep 1000000";

ContainerConfig Config(const std::string& id, const std::string& script) {
  ContainerConfig config;
  const bool nested = id.find('.') != std::string::npos;
  config.kind = nested ? Kind::kNested : Kind::kCustomExecutor;
  config.id = id;
  config.sandbox = nested ? "/sandbox/containers/" + id : "/sandbox";
  config.command.set_value(script);
  return config;
}

std::vector<mesos::v1::Resource> Memory(double megabytes) {
  mesos::v1::Resource resource;
  resource.set_name("mem");
  resource.set_type(mesos::v1::Value::SCALAR);
  resource.mutable_scalar()->set_value(megabytes);
  return {resource};
}

struct Running final : Program {
  Running(io::Environment& environment, HostContainers& host)
      : containerizer(environment, {.memory = true}, "/nested",
                      {HoldingStep(host, {Stage::kNetwork, "address"}),
                       HoldingStep(host, {Stage::kImage, "rootfs"})}) {}
  agent::Containerizer containerizer;
};

class Machine {
 public:
  Machine() {
    EXPECT_TRUE(host.files().MakeDirectories("/sandbox", {}).ok());
    Restart();
  }

  // Recovers the executor "a", if it runs.
  void Restart() {
    if (process != nullptr) process->Kill();
    process = &host.Start("agent", [this](io::Environment& environment) {
      return std::make_unique<Running>(environment, host.containers());
    });
    Await([&] { return process->program() != nullptr; });
    const auto running = host.containers().Running();
    std::vector<ContainerConfig> executors;
    if (!running.empty() && running[0].id == "a") {
      executors.push_back(Config("a", kForever));
    }
    process->Run([&] { containerizer().Recover(executors, running); });
    Await([&] { return !containerizer().recovering(); });
  }

  agent::Containerizer& containerizer() {
    return static_cast<Running*>(process->program())->containerizer;
  }
  void Await(const std::function<bool()>& condition) {
    ASSERT_TRUE(world.RunUntil(condition, seconds(60)));
  }

  void BeginLaunch(const ContainerConfig& config) {
    launched.reset();
    process->Run([&] {
      containerizer().Launch(config,
                             [this](auto status) { launched = status; });
    });
  }
  absl::Status Launch(const ContainerConfig& config) {
    BeginLaunch(config);
    Await([&] { return launched.has_value(); });
    return launched.value();
  }
  absl::Status Launch(const std::string& id, const std::string& script) {
    return Launch(Config(id, script));
  }

  Termination Wait(const std::string& id) {
    std::optional<Termination> end;
    process->Run([&] {
      EXPECT_TRUE(containerizer().Wait(id, [&](const auto& t) { end = t; }));
    });
    Await([&] { return end.has_value(); });
    return end.value();
  }

  void Destroy(const std::string& id) {
    process->Run([&] { containerizer().Destroy(id); });
  }

  Ids Holders() {
    Ids ids;
    for (const auto& [id, held] : host.containers().held()) ids.push_back(id);
    return ids;
  }

  World world{1};
  Network network{world, {}};
  Host host{world, network, "host", "10.0.0.1"};
  Process* process = nullptr;
  std::optional<absl::Status> launched;
};

TEST(ContainerizerTest, StepsRunByStageAndAreUndoneInReverse) {
  Machine m;
  const auto holds_only_rootfs = [&] {
    return !m.Holders().empty() && m.host.containers().held().at("a") ==
                                       std::set<std::string>{"rootfs"};
  };
  m.BeginLaunch(Config("a", "true"));
  EXPECT_TRUE(holds_only_rootfs());
  m.Await([&] { return m.launched.has_value(); });
  m.Await(holds_only_rootfs);
  EXPECT_EQ(m.Wait("a").wait_status, 0);
  EXPECT_EQ(m.Holders(), Ids{});
}

TEST(ContainerizerTest, RefusesBadIdsAndMissingParents) {
  Machine m;
  EXPECT_TRUE(absl::IsNotFound(m.Launch("a.b", "true")));
  ASSERT_TRUE(m.Launch("a", kForever).ok());
  EXPECT_TRUE(absl::IsAlreadyExists(m.Launch("a", "true")));
  EXPECT_TRUE(absl::IsInvalidArgument(m.Launch("a.b/c", "true")));
  EXPECT_TRUE(absl::IsInvalidArgument(
      m.Launch("a." + std::string(io::kMaxContainerIdBytes, 'x'), "true")));
  EXPECT_EQ(m.Holders(), Ids{"a"});
}

TEST(ContainerizerTest, ParentTakesRunningAndLaunchingChildrenWithIt) {
  Machine m;
  ASSERT_TRUE(m.Launch("a", kForever).ok());
  ASSERT_TRUE(m.Launch("a.b", kForever).ok());
  ASSERT_TRUE(m.Launch("a.b.c", kForever).ok());
  m.BeginLaunch(Config("a.d", kForever));
  m.Await([&] { return m.Holders().size() == 4; });
  m.Destroy("a");
  EXPECT_EQ(m.Wait("a").wait_status, SIGKILL);
  EXPECT_TRUE(absl::IsCancelled(m.launched.value()));
  EXPECT_EQ(m.Holders(), Ids{});
  EXPECT_EQ(m.containerizer().Find("a.b"), nullptr);
  EXPECT_TRUE(m.host.containers().Running().empty());
}

TEST(ContainerizerTest, ExitOfAChildSurvivesRestartsUntilRemove) {
  Machine m;
  ASSERT_TRUE(m.Launch("a", kForever).ok());
  ASSERT_TRUE(m.Launch("a.b", "sleep 5; exit 7").ok());
  EXPECT_TRUE(absl::IsFailedPrecondition(m.containerizer().Remove("a.b")));
  m.process->Kill();
  m.world.RunFor(seconds(10));
  for (int restarts = 0; restarts < 2; ++restarts) {
    m.Restart();
    EXPECT_EQ(m.Wait("a.b").wait_status, 7 << 8);
    EXPECT_EQ(m.Holders(), Ids{"a"});
  }
  m.process->Run([&] { EXPECT_TRUE(m.containerizer().Remove("a.b").ok()); });
  EXPECT_TRUE(m.Launch("a.b", "true").ok());
}

TEST(ContainerizerTest, DebugContainersDoNotSurviveARestart) {
  Machine m;
  ASSERT_TRUE(m.Launch("a", kForever).ok());
  ContainerConfig debug = Config("a.debug", kForever);
  debug.kind = Kind::kDebug;
  ASSERT_TRUE(m.Launch(debug).ok());
  m.Restart();
  EXPECT_EQ(m.Holders(), Ids{"a"});
  EXPECT_EQ(m.host.containers().Running().size(), 1);
}

// The executor repeats its launch after the restart, as the default one does.
TEST(ContainerizerTest, ChildStartsAtMostOnceWhereverTheAgentCrashes) {
  for (uint64_t turns = 0;; ++turns) {
    SCOPED_TRACE(turns);
    Machine m;
    ASSERT_TRUE(m.Launch("a", kForever).ok());
    int starts = 0;
    m.host.containers().on_command = [&](const auto&) { ++starts; };
    m.BeginLaunch(Config("a.b", "sleep 1"));
    const uint64_t last = m.process->turns() + turns;
    if (!m.world.RunUntil([&] { return m.process->turns() >= last; },
                          seconds(10))) {
      ASSERT_GE(turns, 7);
      return;
    }
    m.Restart();
    const absl::Status again = m.Launch("a.b", "sleep 1");
    // A crash between the record and the start ends it without a status.
    const bool succeeded = m.Wait("a.b").wait_status == 0;
    EXPECT_TRUE(succeeded ? again.ok() || absl::IsAlreadyExists(again)
                          : absl::IsAborted(again))
        << again;
    EXPECT_EQ(starts, succeeded ? 1 : 0);
    EXPECT_EQ(m.Holders(), Ids{"a"});
  }
}

TEST(ContainerizerTest, OnlyTheLatestEndedChildrenAreKept) {
  Machine m;
  ASSERT_TRUE(m.Launch("a", kForever).ok());
  for (size_t i = 0; i <= agent::Containerizer::kMaxEndedChildren; ++i) {
    ASSERT_TRUE(m.Launch(absl::StrCat("a.", i), "true").ok());
    m.Wait(absl::StrCat("a.", i));
  }
  EXPECT_EQ(m.containerizer().Find("a.0"), nullptr);
  EXPECT_NE(m.containerizer().Find("a.1"), nullptr);
}

TEST(ContainerizerTest, ChildIsBlamedForItsParentsMemoryLimit) {
  Machine m;
  ContainerConfig parent = Config("a", kForever);
  parent.resources = Memory(100);
  ASSERT_TRUE(m.Launch(parent).ok());
  ASSERT_TRUE(m.Launch("a.b", "allocate 101").ok());
  const Termination end = m.Wait("a.b");
  EXPECT_EQ(end.reason, TaskStatus::REASON_CONTAINER_LIMITATION_MEMORY);
  EXPECT_EQ(end.message,
            "Memory limit exceeded: Requested: 100MB Maximum Used: 100MB");
  EXPECT_EQ(m.containerizer().Running(), Ids{"a"});
}

TEST(ContainerizerTest, UpdateDuringAnyPartOfTheLaunchTakesEffect) {
  for (uint64_t turns = 0; turns < 4; ++turns) {
    Machine m;
    m.BeginLaunch(Config("a", kForever));
    const uint64_t last = m.process->turns() + turns;
    m.Await([&] { return m.process->turns() >= last; });
    m.process->Run([&] { m.containerizer().Update("a", Memory(500), {}); });
    m.Await([&] { return m.launched.has_value(); });
    EXPECT_EQ(m.host.containers().LimitsOf("a")->memory_bytes, 500 << 20);
  }
}

TEST(ContainerizerTest, SandboxBehindASymlinkIsRefused) {
  Machine m;
  ASSERT_TRUE(m.Launch("a", kForever).ok());
  ASSERT_TRUE(m.host.files().MakeDirectories("/elsewhere", {}).ok());
  auto link = std::make_shared<FileSystem::Node>();
  link->type = io::FileInfo::Type::kSymlink;
  link->target = "/elsewhere";
  m.host.files().Link(**m.host.files().Find("/sandbox", true), "containers",
                      link);
  EXPECT_EQ(m.Launch("a.b", "true").message(),
            "/sandbox/containers is not a directory");
}

}  // namespace
}  // namespace quorate::sim
