// What a container is granted, and what is refused with which message.

#include <google/protobuf/text_format.h>
#include <gtest/gtest.h>
#include <sys/resource.h>

#include <cmath>
#include <csignal>
#include <memory>
#include <string>

#include "absl/strings/match.h"
#include "core/agent/containerizer/initial_launch.h"
#include "core/agent/containerizer/limits.h"
#include "core/agent/containerizer/memory_shortage.h"
#include "core/agent/containerizer/requirements.h"
#include "core/protocol/launch_spec/service.pb.h"

namespace quorate::agent {
namespace {

using Kind = ContainerConfig::Kind;
using Namespace = io::Isolation::Namespace;

const io::IsolationSupport kFullSupport = {true, true, true, true, true};
constexpr IsolationOptions kAllIsolators = {true, true, true, true, true,
                                            true, true, true, true};

// With 2 cpus and 100 MB. `container` is a ContainerInfo in text format.
ContainerConfig Config(const std::string& container = "") {
  ContainerConfig config;
  config.id = "a";
  config.command.set_value("true");
  google::protobuf::TextFormat::Parser parser;
  parser.AllowPartialMessage(true);
  EXPECT_TRUE(parser.ParseFromString(container, &config.container));
  for (const auto& [name, value] :
       {std::pair("cpus", 2), std::pair("mem", 100)}) {
    config.resources.emplace_back().set_name(name);
    config.resources.back().mutable_scalar()->set_value(value);
  }
  return config;
}

testing::AssertionResult Says(const absl::Status& status, const char* text) {
  if (absl::StrContains(status.message(), text)) {
    return testing::AssertionSuccess();
  }
  return testing::AssertionFailure() << status << " lacks '" << text << "'";
}

TEST(RequirementsTest, FeaturesNeedAStep) {
  const std::tuple<const char*, Feature, const char*> cases[] = {
      {"type: DOCKER", Feature::kDockerType, "type DOCKER"},
      {"mesos { image {} }", Feature::kImage, "run images"},
      {"volumes {}", Feature::kVolumes, "mount volumes"},
      {"network_infos { name: 'n' }", Feature::kNetworks, "networks"},
      {"linux_info { seccomp { profile_name: 'p' } }", Feature::kSeccompProfile,
       "seccomp"},
      {"tty_info {}", Feature::kTerminal, "terminal"}};
  for (const auto& [container, feature, message] : cases) {
    EXPECT_TRUE(Says(CheckFeatures(Config(container), {}), message));
    EXPECT_TRUE(CheckFeatures(Config(container), {feature}).ok()) << container;
  }
  EXPECT_TRUE(CheckFeatures(Config("network_infos {}"), {}).ok());
}

TEST(RequirementsTest, RequestsNeedTheirIsolatorAndRoot) {
  const std::pair<const char*, const char*> cases[] = {
      {"rlimit_info { rlimits { type: RLMT_CORE } }", "posix/rlimits"},
      {"linux_info { effective_capabilities {} }", "linux/capabilities"},
      {"linux_info { share_pid_namespace: false }", "pid namespace: no root"},
      {"linux_info { ipc_mode: PRIVATE }", "IPC namespace: no root"},
      {"hostname: 'h'", "hostname: no root"}};
  for (const auto& [container, message] : cases) {
    EXPECT_TRUE(
        Says(CheckIsolation(Config(container), {}, {.explanation = "no root"}),
             message));
    EXPECT_TRUE(
        CheckIsolation(Config(container), kAllIsolators, kFullSupport).ok());
  }
}

TEST(RequirementsTest, InvalidRequestsAreRefused) {
  const std::pair<const char*, const char*> cases[] = {
      {"rlimit_info { rlimits {} }", "not a known type"},
      {"rlimit_info { rlimits { type: RLMT_AS soft: 1 } }",
       "both soft and hard"},
      {"rlimit_info { rlimits { type: RLMT_AS soft: 2 hard: 1 } }", "above"},
      {"rlimit_info { rlimits { type: RLMT_AS } rlimits { type: RLMT_AS } }",
       "twice"},
      {"linux_info { shm_size: 1 }", "requires ipc_mode PRIVATE"},
      {"linux_info { effective_capabilities { capabilities: KILL } "
       "bounding_capabilities {} }",
       "do not include KILL"}};
  for (const auto& [container, message] : cases) {
    EXPECT_TRUE(
        Says(CheckIsolation(Config(container), kAllIsolators, kFullSupport),
             message));
  }
  ContainerConfig config = Config("mesos { image {} }");
  config.command.clear_value();
  EXPECT_TRUE(Says(CheckIsolation(config, {}, {}), "has no value"));
  config.command.set_shell(false);
  EXPECT_TRUE(CheckIsolation(config, {}, {}).ok());
}

TEST(RequirementsTest, OperatorCanForbidTheAgentsPidNamespace) {
  const auto check = [](Kind kind, const std::string& container,
                        bool private_executors) {
    ContainerConfig config = Config(container);
    config.kind = kind;
    return CheckIsolation(config,
                          {.pid_namespace = private_executors,
                           .may_share_agent_pid_namespace = false},
                          kFullSupport);
  };
  const std::string share = "linux_info { share_pid_namespace: true } ";
  for (const absl::Status& refused :
       {check(Kind::kCustomExecutor, share, true),
        check(Kind::kNested, share, false),
        check(Kind::kNested, share + "mesos { image {} }", true),
        check(Kind::kNested,
              "docker { parameters { key: 'pid' value: 'host' } }", true)}) {
    EXPECT_TRUE(Says(refused, "--disallow_sharing_agent_pid_namespace"));
  }
  EXPECT_TRUE(check(Kind::kNested, share, true).ok());
}

TEST(RequirementsTest, LimitsMustBeEnforceable) {
  const auto check = [](const char* name, double limit, IsolationOptions on) {
    ContainerConfig config = Config();
    config.limits[name] = limit;
    return CheckIsolation(config, on, kFullSupport);
  };
  EXPECT_TRUE(Says(check("mem", 200, {}), "cgroups/mem"));
  EXPECT_TRUE(Says(check("cpus", 2, {}), "cgroups/cpu"));
  EXPECT_TRUE(check("cpus", INFINITY, {}).ok());
  EXPECT_TRUE(Says(check("mem", 99, kAllIsolators), "at least the request"));
  EXPECT_TRUE(Says(check("mem", NAN, kAllIsolators), "must be positive"));
  EXPECT_TRUE(Says(check("disk", 1, kAllIsolators), "not 'disk'"));
}

TEST(LimitsTest, RequestsAndLimitsBecomeCgroupLimits) {
  ContainerConfig config = Config();
  EXPECT_EQ(LimitsOf(config, {}), io::ContainerLimits());
  EXPECT_EQ(LimitsOf(config, kAllIsolators),
            (io::ContainerLimits{2, {}, 100 << 20, 100 << 20, 32768}));
  EXPECT_EQ(LimitsOf(config, {.cpu = true, .cpu_quota = true}).cpu_quota, 2);
  config.limits = {{"cpus", 3}, {"mem", INFINITY}};
  EXPECT_EQ(LimitsOf(config, kAllIsolators),
            (io::ContainerLimits{2, 3, {}, 100 << 20, 32768}));
  config.kind = Kind::kNested;
  EXPECT_EQ(LimitsOf(config, kAllIsolators), io::ContainerLimits());
  config.container.mutable_linux_info()->set_share_cgroups(false);
  EXPECT_EQ(LimitsOf(config, kAllIsolators).cpu_quota, 3);
}

TEST(InitialLaunchTest, AnOomKillEndsAServiceOnlyThroughItsMainProcess) {
  ContainerConfig config = Config();
  const Launch task = InitialLaunch(config, nullptr, kAllIsolators);
  config.service = std::make_shared<launch_spec::ServiceSettings>();
  const Launch service = InitialLaunch(config, nullptr, kAllIsolators);
  const std::pair<std::optional<int>, bool> cases[] = {
      {0, false},      {1 << 8, false},  {SIGTERM, false},
      {SIGKILL, true}, {137 << 8, true}, {std::nullopt, true}};
  for (const auto& [status, is_killed] : cases) {
    SCOPED_TRACE(status.value_or(-1));
    const io::ContainerExit exit = {status, /*out_of_memory=*/true};
    EXPECT_EQ(EndedByOomKill(service, exit), is_killed);
    EXPECT_TRUE(EndedByOomKill(task, exit));
    EXPECT_FALSE(EndedByOomKill(service, {status}));
  }
}

TEST(InitialLaunchTest, ChildrenInheritPrivilegesAndIpc) {
  const Launch parent = InitialLaunch(
      Config("rlimit_info { rlimits { type: RLMT_NOFILE soft: 1 hard: 2 } } "
             "linux_info { effective_capabilities { capabilities: KILL } }"),
      nullptr, kAllIsolators);
  ContainerConfig config = Config();
  config.id = "a.b";
  for (const Kind kind : {Kind::kNested, Kind::kDebug}) {
    config.kind = kind;
    const Launch child = InitialLaunch(config, &parent, kAllIsolators);
    EXPECT_EQ(child.status.container_id().parent().value(), "a");
    EXPECT_EQ(child.isolation.rlimits.at(0).resource, RLIMIT_NOFILE);
    EXPECT_EQ(child.isolation.capabilities.value().effective, 1 << 5);
    EXPECT_TRUE(child.isolation.no_new_privileges);
    EXPECT_EQ(child.isolation.enter_parent, kind == Kind::kDebug);
    if (kind == Kind::kDebug) continue;
    EXPECT_EQ(child.isolation.pid, Namespace::kPrivate);
    EXPECT_EQ(child.isolation.ipc, Namespace::kParent);
  }
}

}  // namespace
}  // namespace quorate::agent
