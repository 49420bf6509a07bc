// Supervisors, cgroups and namespaces on the real kernel. A test is skipped if
// this machine or user cannot provide what it needs. The scripts also run with
// BusyBox, in the virtual machine of //prod/e2e/cgroup_v2.

#include "io/isolation.h"

#include <pwd.h>
#include <sys/mman.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include <csignal>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "gtest/gtest.h"
#include "io/guarded_path.h"
#include "prod/containers/cgroups/cgroup.h"
#include "prod/containers/containers.h"
#include "prod/local/probe.h"
#include "prod/platform/disk/disk.h"
#include "prod/platform/process/fork_server.h"

namespace quorate::prod {
namespace {

using Namespace = io::Isolation::Namespace;

constexpr uint64_t kMegabyte = 1 << 20;
constexpr char kUse200Megabytes[] =
    "dd if=/dev/zero of=/dev/null bs=200M count=1";
// Leaves the session and loses its parent, and prints its pid.
constexpr char kDaemon[] = "(setsid sh -c 'echo $$; exec sleep 1000' &); ";

enum class Mode { kCgroups, kCgroupsV1Only, kNoCgroups, kNoForkServer };

bool Runs(pid_t pid) {
  const auto stat = ReadProcessStat(pid);
  return stat.ok() && !stat->zombie();
}

class IsolationTest : public testing::TestWithParam<Mode> {
 protected:
  void SetUp() override {
    // Not below TEST_TMPDIR, which other users cannot reach.
    std::string name = "/tmp/isolationXXXXXX";
    ASSERT_NE(mkdtemp(name.data()), nullptr);
    directory_ = name;
    chmod(directory_.c_str(), 0755);
    options_.supervisor = FindSupervisor(PosixDisk().RealPath("prod").value());
    ASSERT_FALSE(options_.supervisor.empty());
    options_.owner = OwnerOfDirectory(directory_).value();
    options_.fork_server = GetParam() != Mode::kNoForkServer;
    if (GetParam() != Mode::kNoCgroups) {
      options_.cgroups = {.need_limits = true,
                          .v1_only = GetParam() == Mode::kCgroupsV1Only};
    }
    Restart();
    if (!options_.cgroups) return;
    if (const auto why = WhySkip("cgroups"); !why.empty()) GTEST_SKIP() << why;
    if (options_.cgroups->v1_only &&
        access("/sys/fs/cgroup/memory/tasks", F_OK) != 0)
      GTEST_SKIP() << "this host has only cgroup v2";
    const io::IsolationSupport support = containers_->Support();
    ASSERT_TRUE(support.cpu && support.memory && support.pids)
        << support.explanation;
  }

  void TearDown() override {
    Restart();
    for (const std::string& id : List()) containers_->Destroy(id);
    EXPECT_TRUE(Await([&] { return List().empty() && Roots().empty(); }));
    EXPECT_TRUE(PosixDisk().RemoveTree(directory_).ok());
  }

  void Restart() {
    containers_.reset();
    containers_ = std::make_unique<ProcessContainers>(
        &loop_, directory_ + "/records", options_);
  }

  // This test's root cgroups that exist.
  std::vector<std::string> Roots() {
    std::vector<std::string> roots;
    if (!options_.cgroups.has_value()) return roots;
    const CgroupRoot root(&loop_, *options_.cgroups, options_.owner, "");
    for (const std::string& path : root.paths().Directories()) {
      if (access(path.c_str(), F_OK) == 0) roots.push_back(path);
    }
    return roots;
  }

  bool Await(const std::function<bool()>& done) {
    const io::Instant deadline = loop_.Now() + std::chrono::seconds(60);
    while (!done()) {
      if (loop_.Now() > deadline) return false;
      const io::Timer tick =
          loop_.RunAfter(std::chrono::milliseconds(2), [] {});
      loop_.RunOnce();
    }
    return true;
  }

  io::ContainerSpec Spec(const std::string& id, const std::string& script,
                         const io::Isolation& isolation = {}) {
    const size_t dot = id.rfind('.');
    return {.id = id,
            .program = "/bin/sh",
            .arguments = {"sh", "-c", script},
            .environment = {{"PATH", "/usr/bin:/bin"}},
            .directory = directory_,
            .stdout_path = absl::StrCat(directory_, "/", id, ".out"),
            .stderr_path = absl::StrCat(directory_, "/", id, ".err"),
            .parent = dot == std::string::npos ? "" : id.substr(0, dot),
            .isolation = std::make_shared<io::Isolation>(isolation)};
  }

  absl::StatusOr<io::ContainerInfo> Launch(const io::ContainerSpec& spec) {
    std::optional<absl::StatusOr<io::ContainerInfo>> result;
    containers_->Launch(spec, [&](auto launched) { result = launched; });
    EXPECT_TRUE(Await([&] { return result.has_value(); }));
    return result.value();
  }

  pid_t Start(const std::string& id, const std::string& script,
              const io::Isolation& isolation = {}) {
    const auto info = Launch(Spec(id, script, isolation));
    EXPECT_TRUE(info.ok()) << info.status();
    return info.ok() ? static_cast<pid_t>(info->pid) : 0;
  }

  io::ContainerExit Wait(const std::string& id) {
    std::optional<io::ContainerExit> exit;
    containers_->Wait(id, [&](const io::ContainerExit& e) { exit = e; });
    EXPECT_TRUE(Await([&] { return exit.has_value(); }));
    return exit.value();
  }

  // Returns the standard output.
  std::string Run(const io::ContainerSpec& spec) {
    const auto info = Launch(spec);
    EXPECT_TRUE(info.ok()) << info.status();
    EXPECT_EQ(Wait(spec.id).wait_status, 0) << Read(spec.id + ".err");
    return Read(spec.id + ".out");
  }

  std::vector<std::string> List() {
    std::optional<std::vector<std::string>> ids;
    containers_->List([&](auto list) {
      ids.emplace();
      for (const auto& info : list.value()) ids->push_back(info.id);
    });
    EXPECT_TRUE(Await([&] { return ids.has_value(); }));
    return ids.value();
  }

  std::string Read(const std::string& name) {
    return PosixDisk().ReadFile(directory_ + "/" + name).value_or("");
  }
  void Touch(const std::string& name) {
    ASSERT_TRUE(PosixDisk().WriteFileDurably(directory_ + "/" + name, "").ok());
  }
  pid_t PrintedPid(const std::string& id) {
    pid_t pid = 0;
    EXPECT_TRUE(
        Await([&] { return absl::SimpleAtoi(Read(id + ".out"), &pid); }));
    return pid;
  }

  EventLoop loop_;
  std::string directory_;
  ContainerOptions options_;
  std::unique_ptr<ProcessContainers> containers_;
};

class LimitsTest : public IsolationTest {};

class NamespacesTest : public IsolationTest {
 protected:
  void SetUp() override {
    IsolationTest::SetUp();
    if (IsSkipped() || HasFatalFailure()) return;
    if (const auto why = WhySkip("mounts"); !why.empty()) GTEST_SKIP() << why;
    const io::IsolationSupport support = containers_->Support();
    ASSERT_TRUE(support.namespaces) << support.explanation;
  }
};

std::string ModeName(const testing::TestParamInfo<Mode>& info) {
  constexpr const char* kNames[] = {"Cgroups", "CgroupsV1Only", "NoCgroups",
                                    "NoForkServer"};
  return kNames[static_cast<int>(info.param)];
}

INSTANTIATE_TEST_SUITE_P(, IsolationTest,
                         testing::Values(Mode::kCgroups, Mode::kCgroupsV1Only,
                                         Mode::kNoCgroups, Mode::kNoForkServer),
                         ModeName);
INSTANTIATE_TEST_SUITE_P(, LimitsTest,
                         testing::Values(Mode::kCgroups, Mode::kCgroupsV1Only),
                         ModeName);
INSTANTIATE_TEST_SUITE_P(, NamespacesTest,
                         testing::Values(Mode::kCgroups, Mode::kNoForkServer),
                         ModeName);

constexpr char kAwaitGo[] = "until [ -e go ]; do sleep 0.01; done; ";

// ---- Tracking ----

TEST_P(IsolationTest, ReportsTheMainProcess) {
  const pid_t pid = Start("a", "echo $$; exec sleep 1000");
  EXPECT_EQ(PrintedPid("a"), pid);
  EXPECT_TRUE(containers_->Signal("a", SIGUSR1).ok());
  EXPECT_EQ(Wait("a").wait_status, SIGUSR1);
}

TEST_P(IsolationTest, DaemonEndsWithTheMainProcess) {
  Start("a", absl::StrCat(kDaemon, kAwaitGo, "exit 3"));
  const pid_t daemon = PrintedPid("a");
  Touch("go");
  EXPECT_EQ(Wait("a").wait_status, 3 << 8);
  EXPECT_FALSE(Runs(daemon));
  EXPECT_TRUE(Roots().empty());
}

TEST_P(IsolationTest, DestroyAfterARestartKillsDaemons) {
  Start("a", absl::StrCat(kDaemon, "sleep 1000"));
  const pid_t daemon = PrintedPid("a");
  Restart();
  containers_->Destroy("a");
  EXPECT_EQ(Wait("a").wait_status, SIGKILL);
  EXPECT_FALSE(Runs(daemon));
}

// The number of calls of read() by this thread.
uint64_t ReadCalls() {
  return CgroupNumber(ReadCgroupFile("/proc/thread-self", "io"), "syscr:");
}

TEST_P(IsolationTest, KillsDoNotEachReadTheProcessesOfOthers) {
  constexpr int kBystanders = 300;
  constexpr int kVictims = 30;
  Start("crowd", absl::StrCat("for i in $(seq ", kBystanders,
                              "); do sleep 1000 & done; echo 1; wait"));
  PrintedPid("crowd");
  for (int i = 0; i < kVictims; ++i)
    Start(absl::StrCat("v", i), "sleep 1000", {.runtime = true});
  const size_t processes = AllProcesses().value().size();
  const uint64_t before = ReadCalls();
  for (int i = 0; i < kVictims; ++i) containers_->Destroy(absl::StrCat("v", i));
  EXPECT_LT(ReadCalls() - before, kVictims * processes / 2);
  for (int i = 0; i < kVictims; ++i)
    EXPECT_EQ(Wait(absl::StrCat("v", i)).wait_status, SIGKILL);
}

TEST_P(IsolationTest, ASignalReachesAProcessThatBeganAfterTheLastScan) {
  Start("a", absl::StrCat("trap : USR1; touch ready; ", kAwaitGo, kDaemon,
                          "while :; do sleep 1000; done"));
  EXPECT_TRUE(
      Await([&] { return PosixDisk().Stat(directory_ + "/ready").ok(); }));
  EXPECT_TRUE(containers_->Signal("a", 0).ok());
  Touch("go");
  const pid_t daemon = PrintedPid("a");
  EXPECT_TRUE(containers_->Signal("a", SIGUSR1).ok());
  EXPECT_TRUE(Await([&] { return !Runs(daemon); }));
}

TEST_P(IsolationTest, TerminateWaitsForAllProcesses) {
  const pid_t main = Start(
      "a", absl::StrCat("(trap '", kAwaitGo, "touch cleaned; exit' TERM; ",
                        "echo 1; while :; do sleep 0.01; done) & wait"));
  PrintedPid("a");
  EXPECT_TRUE(containers_->Terminate("a").ok());
  EXPECT_TRUE(Await([&] { return !Runs(main); }));
  Touch("go");
  EXPECT_EQ(Wait("a").wait_status, SIGTERM);
  EXPECT_TRUE(PosixDisk().Stat(directory_ + "/cleaned").ok());
}

TEST_P(IsolationTest, FailedLaunchLeavesNothing) {
  io::ContainerSpec spec = Spec("a", "");
  spec.program = "/no/such/program";
  EXPECT_TRUE(absl::IsNotFound(Launch(spec).status()));
  spec.user = "no-such-user";
  EXPECT_TRUE(absl::IsPermissionDenied(Launch(spec).status()));
  spec = Spec("fifo", "true");
  ASSERT_EQ(mkfifo(spec.stdout_path.c_str(), 0644), 0);
  EXPECT_FALSE(Launch(spec).ok());
  EXPECT_TRUE(List().empty());
  EXPECT_TRUE(Roots().empty());
}

TEST_P(IsolationTest, ChildEndsWithItsParentWhileNoLauncherRuns) {
  Start("a", kAwaitGo);
  Start("a.b", absl::StrCat(kDaemon, "sleep 1000"));
  const pid_t daemon = PrintedPid("a.b");
  containers_.reset();
  Touch("go");
  EXPECT_TRUE(Await([&] { return !Runs(daemon); }));
}

TEST_P(IsolationTest, ExitOfAChildIsKeptUntilDestroy) {
  Start("a", "sleep 1000");
  const pid_t child = Start("a.b", absl::StrCat(kAwaitGo, "exit 7"));
  containers_.reset();
  Touch("go");
  EXPECT_TRUE(Await([&] { return !Runs(child); }));
  for (int restarts = 0; restarts < 2; ++restarts) {
    Restart();
    EXPECT_EQ(Wait("a.b").wait_status, 7 << 8);
  }
  containers_->Destroy("a.b");
  EXPECT_EQ(Wait("a.b").wait_status, std::nullopt);
}

TEST_P(IsolationTest, ExitOfADestroyedChildIsKept) {
  Start("a", "sleep 1000");
  Start("a.b", "sleep 1000");
  containers_->Destroy("a.b");
  EXPECT_EQ(Wait("a.b").wait_status, SIGKILL);
  Run(Spec("a.later", "sleep 0.05"));
  EXPECT_EQ(Wait("a.b").wait_status, SIGKILL);
}

TEST_P(IsolationTest, RuntimeHandsOverItsMainProcess) {
  const io::Isolation runtime = {.runtime = true,
                                 .pid_file = directory_ + "/pid",
                                 .runtime_log = directory_ + "/log"};
  const pid_t main = Start(
      "a", absl::StrCat("(", kAwaitGo, "exit 5) & echo $! > pid"), runtime);
  EXPECT_EQ(absl::StrCat(main, "\n"), Read("pid"));
  Touch("go");
  EXPECT_EQ(Wait("a").wait_status, 5 << 8);

  const auto failed = Launch(Spec(
      "b", R"(echo 'level=error msg="no bundle"' > log; exit 1)", runtime));
  EXPECT_EQ(failed.status().message(), "no bundle");
}

TEST_P(IsolationTest, OtherOwnersContainersAreLeftAlone) {
  const pid_t pid = Start("a", "sleep 1000");
  ContainerOptions other = options_;
  other.owner += "x";
  ProcessContainers second(&loop_, directory_ + "/records", other);
  second.Destroy("a");
  std::optional<size_t> count;
  second.List([&](auto list) { count = list.value().size(); });
  EXPECT_TRUE(Await([&] { return count.has_value(); }));
  EXPECT_EQ(count, 0);
  EXPECT_TRUE(Runs(pid));
}

TEST_P(IsolationTest, ContainerOfTheFirstReleaseIsRecovered) {
  const ContainerOptions current = std::exchange(options_, {});
  Restart();
  const pid_t pid = Start("a", "sleep 1000");
  // That release wrote only the first line of today's record.
  const std::string record = Read("records/a.container");
  ASSERT_TRUE(PosixDisk()
                  .WriteFileDurably(directory_ + "/records/a.container",
                                    record.substr(0, record.find('\n') + 1))
                  .ok());
  options_ = current;
  Restart();
  EXPECT_EQ(List(), std::vector<std::string>{"a"});
  EXPECT_GE(containers_->Usage("a").value().processes, 1);
  EXPECT_TRUE(containers_->Update("a", {.memory_bytes = kMegabyte}).ok());
  EXPECT_EQ(Run(Spec("a.b", "echo inside", {.enter_parent = true})),
            "inside\n");
  containers_->Destroy("a");
  Wait("a");
  EXPECT_FALSE(Runs(pid));
}

// The launcher died before it could record the pid.
TEST_P(IsolationTest, UnrecordedMainProcessIsFound) {
  const pid_t pid = Start("a", "exec sleep 1000", {.stop_signal = SIGINT});
  const std::string record = absl::StrReplaceAll(
      Read("records/a.container"), {{absl::StrCat("main ", pid), "main 0"}});
  ASSERT_TRUE(PosixDisk()
                  .WriteFileDurably(directory_ + "/records/a.container", record)
                  .ok());
  Restart();
  EXPECT_EQ(Run(Spec("a.b", "echo inside", {.enter_parent = true})),
            "inside\n");
  ASSERT_TRUE(containers_->Terminate("a").ok());
  EXPECT_EQ(Wait("a").wait_status, SIGINT);
}

TEST_P(IsolationTest, MeasuresUsage) {
  Start("a", "while :; do :; done");
  Start("a.b", "dd if=/dev/zero bs=20M count=1 | sleep 1000");
  EXPECT_TRUE(Await([&] {
    const io::ContainerUsage usage = containers_->Usage("a").value();
    return usage.cpu_user_seconds >= 0.05 && usage.processes >= 4 &&
           usage.memory_rss_bytes >= 20 * kMegabyte;
  }));
  EXPECT_TRUE(absl::IsNotFound(containers_->Usage("c").status()));

  Run(Spec("d", "dd if=/dev/urandom of=file bs=1M count=3"));
  std::optional<uint64_t> bytes;
  containers_->MeasureDirectory(directory_, [&](auto b) { bytes = b.value(); });
  EXPECT_TRUE(Await([&] { return bytes.has_value(); }));
  EXPECT_NEAR(bytes.value(), 3 * kMegabyte, 0.5 * kMegabyte);
}

TEST_P(IsolationTest, AppliesRlimitsAndNoNewPrivileges) {
  EXPECT_EQ(
      Run(Spec(
          "a", "ulimit -Sn; ulimit -Hn; grep NoNewPrivs /proc/self/status",
          {.rlimits = {{RLIMIT_NOFILE, 100, 200}}, .no_new_privileges = true})),
      "100\n200\nNoNewPrivs:\t1\n");
}

// ---- Limits ----

TEST_P(LimitsTest, OutOfMemoryEndsTheWholeContainer) {
  Start("a", absl::StrCat(kUse200Megabytes, "; sleep 1000"),
        {.limits = {.memory_bytes = 32 * kMegabyte}});
  const io::ContainerExit exit = Wait("a");
  EXPECT_TRUE(exit.out_of_memory);
  EXPECT_NEAR(exit.memory_peak_bytes, 32 * kMegabyte, kMegabyte);
}

TEST_P(LimitsTest, AContainerMaySurviveAnOomKillAndARestartAfterIt) {
  // An OomWatch would end the container long before it has slept.
  Start(
      "a",
      absl::StrCat(kUse200Megabytes, "; sleep 1; echo 1; ", kAwaitGo,
                   "sleep 1; exit 3"),
      {.limits = {.memory_bytes = 32 * kMegabyte}, .survives_oom_kill = true});
  PrintedPid("a");
  Restart();
  Touch("go");
  const io::ContainerExit exit = Wait("a");
  EXPECT_EQ(exit.wait_status, 3 << 8);
  EXPECT_TRUE(exit.out_of_memory);
}

TEST_P(LimitsTest, OutOfMemoryIsBlamedOnTheChildThatWasKilled) {
  Start("a", "sleep 1000", {.limits = {.memory_bytes = 32 * kMegabyte}});
  Start("a.b", absl::StrCat(kUse200Megabytes, "; sleep 1000"));
  EXPECT_TRUE(Wait("a.b").out_of_memory);
  EXPECT_FALSE(containers_->Usage("a").value().out_of_memory);
}

TEST_P(LimitsTest, OutOfMemoryWhileNoLauncherRunsIsNoticed) {
  Start("a", absl::StrCat(kAwaitGo, kUse200Megabytes, "; echo 1; sleep 1000"),
        {.limits = {.memory_bytes = 32 * kMegabyte}});
  containers_.reset();
  Touch("go");
  PrintedPid("a");
  Restart();
  EXPECT_TRUE(Wait("a").out_of_memory);
}

TEST_P(LimitsTest, MemoryLimitRisesButNeverFalls) {
  Start("a", absl::StrCat(kAwaitGo, kUse200Megabytes),
        {.limits = {.memory_bytes = 32 * kMegabyte}});
  for (const uint64_t megabytes : {300, 32}) {
    EXPECT_TRUE(
        containers_->Update("a", {.memory_bytes = megabytes * kMegabyte}).ok());
  }
  Touch("go");
  EXPECT_EQ(Wait("a").wait_status, 0);
}

TEST_P(LimitsTest, CpuQuotaThrottles) {
  const io::Instant start = loop_.Now();
  Start("a", "while :; do :; done",
        {.limits = {.cpu_weight = 0.1, .cpu_quota = 0.1}});
  io::ContainerUsage usage;
  EXPECT_TRUE(Await([&] {
    usage = containers_->Usage("a").value();
    return usage.cpu_throttled_periods >= 5;
  }));
  EXPECT_LT(
      usage.cpu_user_seconds + usage.cpu_system_seconds,
      0.1 * std::chrono::duration<double>(loop_.Now() - start).count() + 0.1);
}

TEST_P(LimitsTest, PidsLimitStopsForks) {
  Start("a", "for i in 1 2 3 4 5 6 7 8 9; do sleep 1000 & echo $i; done",
        {.limits = {.pids = 5}});
  EXPECT_NE(Wait("a").wait_status, 0);
  EXPECT_EQ(Read("a.out"), "1\n2\n3\n");  // Besides supervisor and shell.
}

TEST_P(LimitsTest, CgroupHoldsDaemonsAfterTheSupervisorIsKilled) {
  const pid_t main = Start("a", absl::StrCat(kDaemon, "sleep 1000"));
  const pid_t daemon = PrintedPid("a");
  kill(ReadProcessStat(main).value().parent, SIGKILL);
  EXPECT_EQ(Wait("a").wait_status, SIGKILL);
  EXPECT_FALSE(Runs(daemon));
}

TEST_P(LimitsTest, CgroupWithoutARecordIsRemoved) {
  const pid_t kept = Start("a", "sleep 1000");
  const pid_t orphan = Start("b", "sleep 1000");
  ASSERT_TRUE(PosixDisk().Remove(directory_ + "/records/b.container").ok());
  Restart();
  EXPECT_EQ(List(), std::vector<std::string>{"a"});
  EXPECT_TRUE(Await([&] {
    return !Runs(orphan) && ChildCgroups(Roots().front()).size() == 1;
  }));
  EXPECT_TRUE(Runs(kept));
}

// ---- Namespaces and privileges ----

TEST_P(NamespacesTest, PidNamespaceHidesOtherProcesses) {
  EXPECT_EQ(
      Run(Spec("a", "echo $$ /proc/[0-9]*", {.pid = Namespace::kPrivate})),
      "2 /proc/1 /proc/2\n");
  const pid_t pid = Start("b", "exec sleep 1000", {.pid = Namespace::kPrivate});
  EXPECT_GT(pid, 2);
  EXPECT_TRUE(containers_->Terminate("b").ok());
  EXPECT_EQ(Wait("b").wait_status, SIGTERM);
}

TEST_P(NamespacesTest, ChildrenShareOrEnterTheParentsNamespaces) {
  constexpr char kShow[] =
      "readlink /proc/self/ns/pid; readlink /proc/self/ns/ipc; ls /dev/shm; "
      "hostname";
  Start("a", absl::StrCat("touch /dev/shm/mine; ", kShow, "; sleep 1000"),
        {.pid = Namespace::kPrivate,
         .ipc = Namespace::kPrivate,
         .hostname = "inside"});
  EXPECT_TRUE(
      Await([&] { return absl::EndsWith(Read("a.out"), "mine\ninside\n"); }));
  EXPECT_EQ(Run(Spec("a.enter", kShow, {.enter_parent = true})), Read("a.out"));
  EXPECT_EQ(Run(Spec("a.share", kShow,
                     {.pid = Namespace::kParent,
                      .ipc = Namespace::kParent,
                      .hostname = "inside"})),
            Read("a.out"));
  EXPECT_FALSE(absl::StrContains(Run(Spec("a.host", kShow)), "mine"));
}

TEST_P(NamespacesTest, SetuidGainsNothingInANamespaceThatTheTaskMade) {
  constexpr char kShow[] = "grep NoNewPrivs /proc/self/status";
  if (const auto why = WhySkip("user-namespaces"); !why.empty())
    GTEST_SKIP() << why;
  Start("a", "exec unshare -Urm sh -c 'echo up; exec sleep 1000'");
  EXPECT_TRUE(Await([&] { return Read("a.out") == "up\n"; }));
  EXPECT_EQ(Run(Spec("a.b", kShow, {.enter_parent = true})),
            "NoNewPrivs:\t1\n");
  Start("c", "sleep 1000", {.ipc = Namespace::kPrivate});
  EXPECT_EQ(Run(Spec("c.d", kShow, {.enter_parent = true})),
            Run(Spec("e", kShow)));
}

// Without ACLs, the sandbox has passed to the user inside the image.
TEST_P(NamespacesTest, RuntimeLeavesTheDirectoryToItsOwner) {
  constexpr uid_t kImageUser = 1234;
  ASSERT_EQ(chown(directory_.c_str(), kImageUser, kImageUser), 0);
  io::ContainerSpec spec = Spec("a", "true", {.runtime = true});
  spec.user = "nobody";
  spec.stdout_path = spec.stderr_path = "/dev/null";
  ASSERT_TRUE(Launch(spec).ok());
  EXPECT_EQ(Wait("a").wait_status, 0);
  struct stat info;
  ASSERT_EQ(stat(directory_.c_str(), &info), 0);
  EXPECT_EQ(info.st_uid, kImageUser);
}

TEST_P(NamespacesTest, MountsAreVisibleOnlyInside) {
  const std::string source = directory_ + "/source";
  const std::string target = directory_ + "/target";
  mkdir(source.c_str(), 0755);
  mkdir(target.c_str(), 0755);
  Touch("source/file");
  EXPECT_EQ(Run(Spec("a", "ls target; touch target/new || echo read-only",
                     {.mounts = {{source, target, true}}})),
            "file\nread-only\n");
  EXPECT_TRUE(PosixDisk().List(target)->empty());
  const auto missing =
      Launch(Spec("b", "true", {.mounts = {{source + "x", target}}}));
  EXPECT_TRUE(absl::StrContains(missing.status().message(), source + "x"));
}

// Another task has replaced a directory since the agent checked it.
TEST_P(NamespacesTest, GuardedPathsFollowNoLinks) {
  for (const char* name : {"/real", "/target", "/outside", "/outside/sub"}) {
    mkdir((directory_ + name).c_str(), 0755);
  }
  Touch("real/file");
  ASSERT_EQ(symlink("outside", (directory_ + "/link").c_str()), 0);
  const auto guard = [this](const char* path) {
    return io::Guard({directory_, path});
  };
  EXPECT_EQ(Run(Spec("a", "ls target",
                     {.mounts = {{guard("real"), guard("target")}}})),
            "file\n");
  int i = 0;
  for (const char* path : {"link", "link/sub"}) {
    std::vector<io::ContainerSpec> specs = {
        Spec("", "true", {.mounts = {{guard(path), guard("target")}}}),
        Spec("", "true", {.mounts = {{guard("real"), guard(path)}}}),
        Spec("", "true",
             {.mounts = {{guard(path), directory_ + "/target"}},
              .runtime = true}),
        Spec("", "true"), Spec("", "true")};
    specs[3].directory = guard(path);
    specs[4].stdout_path = guard(path) + "/stdout";
    for (io::ContainerSpec& spec : specs) {
      spec.id = absl::StrCat("b", i++);
      EXPECT_TRUE(
          absl::StrContains(Launch(spec).status().message(), "symbolic links"))
          << spec.id;
    }
  }
}

TEST_P(NamespacesTest, CapabilitiesApplyToRootAndToOtherUsers) {
  // CHOWN is bit 0, KILL bit 5.
  const io::Isolation isolation = {.capabilities = {{0x20, 0x21}}};
  for (const std::string user : {"root", "nobody"}) {
    io::ContainerSpec spec =
        Spec(user, "grep -E 'Cap(Eff|Bnd)' /proc/self/status", isolation);
    spec.user = user;
    EXPECT_EQ(Run(spec),
              "CapEff:\t0000000000000020\nCapBnd:\t0000000000000021\n");
  }
}

TEST_P(NamespacesTest, DirectoryBehindAUsersSymlinkIsNotGivenAway) {
  const std::string guarded = directory_ + "/guarded";
  const std::string link = directory_ + "/link";
  mkdir(guarded.c_str(), 0755);
  ASSERT_EQ(symlink(guarded.c_str(), link.c_str()), 0);
  ASSERT_EQ(lchown(link.c_str(), getpwnam("nobody")->pw_uid, -1), 0);
  io::ContainerSpec spec = Spec("a", "true");
  spec.directory = link;
  spec.user = "nobody";
  EXPECT_TRUE(absl::IsPermissionDenied(Launch(spec).status()));
  EXPECT_EQ(PosixDisk().Stat(guarded)->user, "root");
}

class ForkServerTest : public IsolationTest {
 protected:
  // The only child that leads no session.
  static pid_t ServerPid() {
    const auto all = AllProcesses();
    for (const ProcessStat& stat : all.value()) {
      if (stat.parent == getpid() && stat.session != stat.pid) return stat.pid;
    }
    return 0;
  }
};

INSTANTIATE_TEST_SUITE_P(, ForkServerTest, testing::Values(Mode::kNoCgroups));

// After a fork of this process, every page that it writes would fault.
TEST_P(ForkServerTest, ALaunchDoesNotTouchTheCallersMemory) {
  constexpr size_t kBytes = 64 * kMegabyte;
  void* const memory = mmap(nullptr, kBytes, PROT_READ | PROT_WRITE,
                            MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
  ASSERT_NE(memory, MAP_FAILED);
  madvise(memory, kBytes, MADV_NOHUGEPAGE);
  const auto faults_of_writing = [memory] {
    rusage before;
    rusage after;
    getrusage(RUSAGE_THREAD, &before);
    memset(memory, 1, kBytes);
    getrusage(RUSAGE_THREAD, &after);
    return after.ru_minflt - before.ru_minflt;
  };
  const auto all = faults_of_writing();
  EXPECT_EQ(Run(Spec("a", "echo ran")), "ran\n");
  EXPECT_LT(faults_of_writing(), all / 2);
  munmap(memory, kBytes);
}

TEST_P(ForkServerTest, IsReplacedIfItDiesOrStops) {
  const pid_t task = Start("a", "sleep 1000");
  for (const int signal : {SIGKILL, SIGSTOP}) {
    const pid_t server = ServerPid();
    ASSERT_GT(server, 0);
    kill(server, signal);
    EXPECT_EQ(Run(Spec(absl::StrCat("b", signal), "echo once")), "once\n");
    EXPECT_FALSE(Runs(server));
  }
  EXPECT_TRUE(Runs(task));
}

TEST_P(ForkServerTest, ASupervisorOfAnotherReleaseStillWorks) {
  const std::string old = directory_ + "/old";
  const std::string script = absl::StrCat(
      "#!/bin/bash\n[[ $1 != --fork-server* ]] && "
      "exec /usr/bin/env --block-signal ",
      options_.supervisor, " \"$@\"\n");
  ASSERT_TRUE(PosixDisk().WriteFileDurably(old, script).ok());
  chmod(old.c_str(), 0755);
  options_.supervisor = old;
  Restart();
  EXPECT_TRUE(Runs(Start("a", "sleep 1000")));
  EXPECT_EQ(ServerPid(), 0);
}

// The launcher's ends of all pipes close when it exits.
TEST_P(ForkServerTest, AProgramStartsIfItsLauncherExitsAfterReleasingIt) {
  ForkServer server;
  absl::StatusOr<Child> child =
      ForkThrough(server, {.program = "/bin/sh",
                           .arguments = {"sh", "-c", "exit 7"},
                           .directory = directory_,
                           .stdout_path = directory_ + "/a.out",
                           .stderr_path = directory_ + "/a.err",
                           .supervisor = options_.supervisor,
                           .exit_file = directory_ + "/a.exit"});
  ASSERT_TRUE(child.ok()) << child.status();
  char byte = 0;
  ASSERT_TRUE(Await(
      [&] { return byte != 0 || read(child->report.get(), &byte, 1) == 1; }));
  child->report.reset();
  child->main_pid.reset();
  ASSERT_EQ(write(child->go.get(), "g", 1), 1);
  int status = 0;
  ASSERT_EQ(waitpid(child->pid, &status, 0), child->pid);
  EXPECT_EQ(status, W_EXITCODE(7, 0));
}

TEST_P(ForkServerTest, PassesLargeEnvironmentsAndNoDescriptors) {
  io::ContainerSpec spec = Spec("a", "echo ${#V9}; ls /proc/$$/fd; true");
  for (int i = 0; i < 10; ++i) {
    spec.environment[absl::StrCat("V", i)] = std::string(100000, 'x');
  }
  EXPECT_EQ(Run(spec), "100000\n0\n1\n2\n");
}

}  // namespace
}  // namespace quorate::prod
