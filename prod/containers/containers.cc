#include "prod/containers/containers.h"

#include <fcntl.h>
#include <glog/logging.h>
#include <linux/capability.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <csignal>
#include <cstring>
#include <set>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "core/base/backoff.h"
#include "io/status_macros.h"
#include "prod/containers/cgroups/cgroup.h"
#include "prod/containers/cgroups/host_reserve.h"
#include "prod/containers/cgroups/oom_watch.h"
#include "prod/containers/disk_usage.h"
#include "prod/containers/oom_score.h"
#include "prod/containers/sockets.h"
#include "prod/containers/tools/tool_runner.h"
#include "prod/platform/disk/disk.h"
#include "prod/platform/process/supervision.h"

namespace quorate::prod {
namespace {

using std::chrono::milliseconds;

// How soon what survives SIGKILL (in the kernel, for now) is tried again. The
// pause grows, as each try may look through all processes.
constexpr io::Duration kKillInterval = milliseconds(10);
constexpr io::Duration kMaxKillInterval = std::chrono::seconds(10);
// How often a container without a supervisor is checked after Terminate.
constexpr io::Duration kDrainInterval = milliseconds(100);
// For a supervisor to end by itself, before it is killed with its cgroup.
constexpr io::Duration kFlushTime = milliseconds(250);
constexpr size_t kMaxRuntimeMessageBytes = 2000;

absl::Status NotRunning(const std::string& id) {
  return absl::NotFoundError(absl::StrCat("container ", id, " does not run"));
}

// Root inside an unprivileged container does not have it.
bool HasSysAdmin() {
  __user_cap_header_struct header = {_LINUX_CAPABILITY_VERSION_3, 0};
  __user_cap_data_struct sets[_LINUX_CAPABILITY_U32S_3] = {};
  return syscall(SYS_capget, &header, sets) == 0 &&
         (sets[0].effective & CAP_TO_MASK(CAP_SYS_ADMIN)) != 0;
}

// Adds the last message in a runtime's log to the error of its launch.
absl::Status WithRuntimeMessage(const absl::Status& status,
                                const Command& command) {
  if (command.isolation == nullptr) return status;
  const auto log = ReadSmallFile(command.isolation->runtime_log);
  if (!log.ok() || log->empty()) return status;
  if (absl::StrContains(*log, " msg=")) return WithLoggedMessage(status, *log);
  // crun writes plain lines.
  const absl::string_view lines = absl::StripAsciiWhitespace(*log);
  return {status.code(),
          lines.substr(lines.rfind('\n') + 1, kMaxRuntimeMessageBytes)};
}

Command CommandOf(const io::ContainerSpec& spec) {
  return {.program = spec.program,
          .arguments = spec.arguments,
          .environment = spec.environment,
          .directory = spec.directory,
          .stdout_path = spec.stdout_path,
          .stderr_path = spec.stderr_path,
          .user = spec.user,
          .nested = spec.nested,
          .stdin_path = spec.stdin_path,
          .isolation = spec.isolation};
}

// Returns 0 if the process was killed before it could report the pid.
pid_t MainPid(const Command& command, const Child& child) {
  if (command.supervisor.empty()) return child.pid;
  std::string text;
  if (command.isolation != nullptr && !command.isolation->pid_file.empty()) {
    text = ReadSmallFile(command.isolation->pid_file).value_or("");
  } else {
    text.resize(16);
    const ssize_t n = read(child.main_pid.get(), text.data(), text.size());
    text.resize(std::max<ssize_t>(n, 0));
  }
  pid_t pid = 0;
  return absl::SimpleAtoi(text, &pid) ? pid : 0;
}

}  // namespace

std::string FindSupervisor(const std::string& directory) {
  const std::string self = PosixDisk().ReadLink("/proc/self/exe").value_or("");
  for (const std::string& place :
       {directory, self.substr(0, self.rfind('/'))}) {
    std::string path = absl::StrCat(place, "/", kSupervisorName);
    if (!place.empty() && access(path.c_str(), X_OK) == 0) return path;
  }
  return "";
}

// The inode number stays out, so that the owner survives a wiped directory. The
// device tells apart equal paths of different mount namespaces.
absl::StatusOr<std::string> OwnerOfDirectory(const std::string& path) {
  ASSIGN_OR_RETURN(const auto real, PosixDisk().RealPath(path));
  struct stat info;
  if (stat(real.c_str(), &info) != 0) return ErrnoStatus(errno, real);
  // FNV-1a, whose values no library version can change.
  uint64_t hash = 0xcbf29ce484222325;
  for (const unsigned char c : absl::StrCat(info.st_dev, real)) {
    hash = (hash ^ c) * 0x100000001b3;
  }
  return absl::StrCat(absl::Hex(hash, absl::kZeroPad16));
}

struct ProcessContainers::Container {
  bool has_cgroup() const { return !record.cgroup.empty(); }
  Cgroup cgroup() const { return Cgroup(record.cgroup); }
  // Whether its exit stays available until Destroy.
  bool keeps_exit() const { return record.keep_exit || !record.parent.empty(); }
  io::ContainerInfo info() const {
    if (step == Step::kEnded) return {id, 0, record.parent};
    return {id, record.main_pid > 0 ? record.main_pid : record.pid,
            record.parent};
  }

  std::string id;
  ContainerRecord record;
  Step step = Step::kForked;
  bool is_child = false;
  bool may_have_children = true;  // If not, none need to be looked for.
  // No process is left that only its session or its descent would reveal.
  bool tree_is_empty = false;
  bool draining = false;  // After Terminate.
  bool destroyed = false;
  UniqueFd process;
  std::unique_ptr<FdWatch> process_watch;
  std::unique_ptr<OomWatch> oom_watch;
  io::Timer kill_again;
  Backoff kill_backoff{kKillInterval, kMaxKillInterval};
  OnExited waiter;
  io::ContainerExit exit;

  // While it is launched.
  Command command;
  Child child;
  std::unique_ptr<FdWatch> report_watch;
  OnLaunched on_launched;
  absl::Status launch_error;
};

ProcessContainers::ProcessContainers(EventLoop* loop, std::string directory,
                                     ContainerOptions options)
    : loop_(loop),
      options_(std::move(options)),
      records_(directory, options_.owner),
      boot_id_(BootId()),
      scan_(loop) {
  if (!options_.cgroups.has_value()) return;
  CHECK(!options_.owner.empty());
  root_ = std::make_unique<CgroupRoot>(
      loop, *options_.cgroups, options_.owner,
      std::move(directory) + "/" + options_.owner + ".cgroups");
}

ProcessContainers::~ProcessContainers() = default;

io::IsolationSupport ProcessContainers::Support() {
  io::IsolationSupport support;
  const auto explain = [&support](absl::string_view text) {
    absl::StrAppend(&support.explanation,
                    support.explanation.empty() ? "" : "; ", text);
  };
  support.nesting = !options_.supervisor.empty();
  support.namespaces = support.nesting && geteuid() == 0 && HasSysAdmin();
  if (geteuid() != 0) {
    explain("the agent does not run as root");
  } else if (!HasSysAdmin()) {
    explain("the agent lacks CAP_SYS_ADMIN");
  }
  if (!support.nesting) {
    explain(absl::StrCat(kSupervisorName, " is not in --launcher_dir"));
  }
  if (root_ == nullptr) {
    explain("cgroups are turned off");
    return support;
  }
  support.cpu = !root_->paths().cpu.empty();
  support.memory = !root_->paths().memory.empty();
  support.pids = !root_->paths().pids.empty();
  if (!support.cpu || !support.memory || !support.pids)
    explain(root_->problem());
  return support;
}

// ---- Launching ----

void ProcessContainers::Launch(const io::ContainerSpec& spec, OnLaunched done) {
  const absl::Status begun = Begin(spec, &done);
  if (begun.ok()) return;
  Defer([done = std::move(done), begun] { done(begun); });
}

absl::Status ProcessContainers::Begin(const io::ContainerSpec& spec,
                                      OnLaunched* done) {
  if (!io::IsContainerId(spec.id)) {
    return absl::InvalidArgumentError(
        absl::StrCat("'", spec.id, "' is not a container id"));
  }
  if (spec.program.empty() || spec.arguments.empty())
    return absl::InvalidArgumentError("a container without a program");
  RETURN_IF_ERROR(Load());
  if (containers_.contains(spec.id))
    return absl::AlreadyExistsError("container " + spec.id + " exists");
  auto container = std::make_unique<Container>();
  container->id = spec.id;
  container->may_have_children = false;
  container->record = {.nested = spec.nested,
                       .supervised = !options_.supervisor.empty(),
                       .runtime = spec.isolation && spec.isolation->runtime,
                       .parent = spec.parent};
  if (spec.isolation) {
    container->record.stop_signal = spec.isolation->stop_signal;
    container->record.keep_exit = spec.isolation->keep_exit;
    container->record.survives_oom_kill = spec.isolation->survives_oom_kill;
  }
  Command& command = container->command = CommandOf(spec);
  command.supervisor = options_.supervisor;
  command.exit_file = records_.ExitPath(spec.id);
  Container* const parent = Find(spec.parent);
  if (!spec.parent.empty()) {
    if (parent == nullptr || parent->step > Step::kRunning ||
        parent->destroyed) {
      return NotRunning(spec.parent);
    }
    parent->may_have_children = true;
    command.parent = &parent->process;
    // Without the right to create namespaces, the parent has those of this
    // process, which may not even be allowed to look at them.
    command.parent_main_pid =
        HasSysAdmin() ? FindMainPid(parent->record) : getpid();
  }
  const absl::Status created = CreateCgroup(spec, parent, container.get());
  auto child = !created.ok()          ? created
               : options_.fork_server ? ForkThrough(fork_server_, command)
                                      : Fork(command);
  command.parent = nullptr;
  if (!child.ok()) {
    RemoveCgroup(*container);
    return child.status();
  }
  container->child = *std::move(child);
  container->is_child = true;
  container->record.pid = container->child.pid;
  container->process = std::move(container->child.process);
  container->on_launched = std::move(*done);
  container->report_watch = std::make_unique<FdWatch>(
      loop_, container->child.report.get(), EPOLLIN,
      [this, c = container.get()](uint32_t) { OnReport(c); });
  containers_[spec.id] = std::move(container);
  return absl::OkStatus();
}

CgroupPaths ProcessContainers::CgroupFor(const io::ContainerSpec& spec) {
  const Container* parent = Find(spec.parent);
  // A parent without a cgroup may share that of its own parent.
  while (parent && !parent->has_cgroup() && Find(parent->record.parent))
    parent = Find(parent->record.parent);
  if (parent != nullptr) return Cgroup::PathsOf(parent->record.cgroup, spec.id);
  return has_cgroups() ? Cgroup::PathsOf(root_->paths(), spec.id)
                       : CgroupPaths();
}

// A crash before the record is written leaves a cgroup that Load removes.
absl::Status ProcessContainers::CreateCgroup(const io::ContainerSpec& spec,
                                             const Container* parent,
                                             Container* container) {
  const io::ContainerLimits limits =
      spec.isolation ? spec.isolation->limits : io::ContainerLimits();
  if (parent == nullptr && has_cgroups()) RETURN_IF_ERROR(root_->Create());
  // The process of such a runtime moves into the parent's cgroups, so a cgroup
  // of its own would only hold its supervisor.
  const bool shares = parent != nullptr && parent->has_cgroup() &&
                      container->record.runtime && spec.isolation->enter_parent;
  if (has_cgroups() && options_.cgroups->reserve_for_host) {
    const absl::Status reserved =
        shares ? absl::OkStatus() : ReserveForHost(root_->paths());
    LOG_IF_EVERY_N(WARNING, !reserved.ok(), 100)
        << "the host lacks its reserve: " << reserved;
    // A check that cannot fork would count against its task.
    RETURN_IF_ERROR(CheckFreeThreads(root_->paths()));
  }
  if (shares) {
    container->command.cgroup_files = parent->cgroup().JoinFiles();
    return absl::OkStatus();
  }
  container->record.cgroup = CgroupFor(spec);
  const Cgroup cgroup = container->cgroup();
  container->command.cgroup_files = cgroup.JoinFiles();
  const absl::Status created = cgroup.Create();
  return created.ok() ? cgroup.SetLimits(limits) : created;
}

void ProcessContainers::OnReport(Container* container) {
  char buffer[sizeof(LaunchFailure)] = {};
  const size_t wanted =
      container->step == Step::kForked ? 1 : sizeof(LaunchFailure);
  const ssize_t n = Retry(
      [&] { return read(container->child.report.get(), buffer, wanted); });
  if (n < 0 && errno == EAGAIN) return;
  // End of file: the child has executed the program, or the watch will report
  // that it was killed.
  if (n <= 0) return OnStarted(container);
  if (container->step == Step::kForked) return OnForked(container);
  LaunchFailure failure;
  memcpy(&failure, buffer, sizeof(failure));
  absl::Status status = ToStatus(failure, container->command);
  if (failure.step == LaunchFailure::kRuntime) {
    status = WithRuntimeMessage(status, container->command);
  }
  OnLaunchFailed(container, status);
}

void ProcessContainers::OnForked(Container* container) {
  ContainerRecord& record = container->record;
  // The child is waiting for us or is a zombie, so its stat file exists.
  const auto stat = ReadProcessStat(record.pid);
  if (!stat.ok()) return OnLaunchFailed(container, stat.status());
  record.start_time = stat->start_time;
  record.boot_id = boot_id_;
  record.autogroup = AutogroupOf(record.pid);
  if (!record.supervised) record.main_pid = record.pid;
  const auto& isolation = container->command.isolation;
  const Container* const parent = Find(record.parent);
  const absl::Status adjusted = AdjustOomScore(
      record.pid, isolation ? isolation->limits : io::ContainerLimits(),
      parent == nullptr ? 0 : parent->record.pid,
      has_cgroups() && options_.cgroups->reserve_for_host);
  LOG_IF(WARNING, !adjusted.ok()) << "failed to set the OOM score of container "
                                  << container->id << ": " << adjusted;
  const absl::Status written = records_.Write(container->id, record);
  if (!written.ok()) return OnLaunchFailed(container, written);
  container->step = Step::kStarted;
  // This fails if the child was killed; `report` then reaches its end.
  (void)!write(container->child.go.get(), "g", 1);
}

void ProcessContainers::OnStarted(Container* container) {
  ContainerRecord& record = container->record;
  record.main_pid = MainPid(container->command, container->child);
  if (record.supervised && container->step == Step::kStarted) {
    const absl::Status written = records_.AddMainPid(container->id, record);
    if (!written.ok()) return OnLaunchFailed(container, written);
  }
  container->step = Step::kRunning;
  container->report_watch.reset();
  container->child = Child();
  container->command = Command();
  WatchProcess(container);
  const OnLaunched done = std::exchange(container->on_launched, nullptr);
  done(container->info());
}

// The error is reported when nothing of the container is left.
void ProcessContainers::OnLaunchFailed(Container* container,
                                       const absl::Status& status) {
  (void)SignalProcess(container->process, SIGKILL);
  if (has_cgroups() && options_.cgroups->reserve_for_host)
    container->launch_error = CheckFreeThreads(root_->paths());
  container->launch_error.Update(status);
  container->step = Step::kEnding;
  container->report_watch.reset();
  WatchProcess(container);
}

// ---- The end ----

void ProcessContainers::WatchProcess(Container* container) {
  container->process_watch = std::make_unique<FdWatch>(
      loop_, container->process.get(), EPOLLIN,
      [this, container](uint32_t) { OnLeaderEnded(container); });
  if (container->record.cgroup.memory.empty()) return;
  container->oom_watch = std::make_unique<OomWatch>(
      loop_, container->record.cgroup, [this, container] {
        LOG(WARNING) << "the kernel has killed a process of container "
                     << container->id << " for lack of memory";
        if (!container->record.survives_oom_kill) Destroy(container->id);
      });
}

void ProcessContainers::OnLeaderEnded(Container* container) {
  container->process_watch.reset();
  container->oom_watch.reset();
  container->kill_again.Cancel();
  container->kill_backoff.Reset();
  container->step = Step::kEnding;
  CollectExit(container);
  KillRest(container);
}

void ProcessContainers::CollectExit(Container* container) {
  if (container->record.supervised) {
    // A supervisor writes this file after its last descendant has ended.
    const auto exit = records_.ReadExit(container->id);
    container->tree_is_empty |= exit.has_value();
    container->exit = exit.value_or(io::ContainerExit());
  }
  if (container->cgroup().HadOomKill()) {
    io::ContainerUsage usage;
    container->cgroup().Measure(&usage);
    container->exit.out_of_memory = true;
    container->exit.memory_peak_bytes = usage.memory_peak_bytes;
    container->exit.host_out_of_memory = usage.host_out_of_memory;
  }
}

void ProcessContainers::KillRest(Container* container) {
  const auto again = [this, container](io::Duration pause) {
    container->kill_again =
        loop_->RunAfter(pause, [this, container] { KillRest(container); });
  };
  if (container->draining && !container->destroyed &&
      !container->record.supervised && SignalAll(*container, 0).ok()) {
    return again(kDrainInterval);
  }
  bool done = KillProcessTree(*container);
  for (const Container* child : ChildrenOf(container->id)) {
    if (child->step == Step::kEnded) continue;
    done = false;
    if (!child->destroyed) Destroy(child->id);
  }
  // The cgroups of the children are inside, and still hold their OOM counters.
  if (done && RemoveCgroup(*container)) return OnEnded(container);
  if (container->has_cgroup()) container->cgroup().Kill();
  again(container->kill_backoff.Next());
}

// True if no process is left, as far as can be known without the cgroup.
bool ProcessContainers::KillProcessTree(const Container& container) {
  const ContainerRecord& record = container.record;
  // While the leader is our zombie its pid is the container's. Otherwise the
  // number alone proves nothing; a session's autogroup does.
  const bool provable =
      container.is_child || (!record.nested && record.autogroup != "-");
  if (container.tree_is_empty || container.has_cgroup() || !provable)
    return true;
  return absl::IsNotFound(SignalAll(container, SIGKILL));
}

// False while processes are left.
bool ProcessContainers::RemoveCgroup(const Container& container) {
  const absl::Status removed = container.cgroup().Remove();
  if (absl::IsFailedPrecondition(removed)) return false;
  LOG_IF(ERROR, !removed.ok()) << removed << "; the next start tries again";
  if (root_ != nullptr) root_->RemoveIfEmpty();
  return true;
}

void ProcessContainers::OnEnded(Container* container) {
  const std::string id = container->id;
  io::ContainerExit& exit = container->exit;
  const pid_t pid = container->record.pid;
  int status = 0;
  if (container->is_child &&
      Retry([&] { return waitpid(pid, &status, WNOHANG); }) == pid &&
      !exit.wait_status.has_value()) {
    exit.wait_status = status;
  }
  if (container->record.supervised && container->destroyed &&
      !exit.wait_status.has_value()) {
    exit.wait_status = SIGKILL;
  }
  container->step = Step::kEnded;
  container->process.reset();
  for (const Container* child : ChildrenOf(id)) Forget(child->id);

  const OnExited waiter = std::exchange(container->waiter, nullptr);
  if (container->on_launched != nullptr) {
    const OnLaunched done = std::move(container->on_launched);
    const absl::Status error = container->launch_error;
    Forget(id);
    if (waiter) Defer([waiter] { waiter({}); });
    return done(error);
  }
  const io::ContainerExit result = exit;
  if (container->record.keep_exit ||
      containers_.count(container->record.parent) > 0) {
    // The supervisor's file lacks only what the cgroup has recorded.
    const absl::Status kept = container->tree_is_empty && !exit.out_of_memory
                                  ? absl::OkStatus()
                                  : records_.WriteExit(id, exit);
    LOG_IF(WARNING, !kept.ok()) << "failed to record an exit status: " << kept;
  } else {
    records_.Remove(id);
    if (waiter) containers_.erase(id);
  }
  if (waiter) waiter(result);
}

void ProcessContainers::Forget(const std::string& id) {
  records_.Remove(id);
  containers_.erase(containers_.find(id));
}

void ProcessContainers::Wait(const std::string& id, OnExited done) {
  Container* const container = Find(id);
  if (container == nullptr || container->step == Step::kEnded) {
    const io::ContainerExit exit =
        container == nullptr ? io::ContainerExit{} : container->exit;
    if (container != nullptr && !container->keeps_exit()) {
      containers_.erase(id);
    }
    return Defer([done = std::move(done), exit] { done(exit); });
  }
  CHECK(!container->waiter) << "two waiters for container " << id;
  container->waiter = std::move(done);
}

// ---- Signals ----

absl::Status ProcessContainers::SignalAll(const Container& container,
                                          int signal) {
  const ContainerRecord* outermost = &container.record;
  while (containers_.contains(outermost->parent))
    outermost = &containers_.at(outermost->parent)->record;
  // After the leader's end, the result must prove that no process is left.
  if (container.step == Step::kEnding) scan_.Discard();
  return SignalMembers(container.record, outermost->cgroup, scan_, signal);
}

absl::Status ProcessContainers::Signal(const std::string& id, int signal) {
  const Container* const container = FindRunning(id);
  if (container == nullptr) return NotRunning(id);
  const ContainerRecord& record = container->record;
  return record.stop_signal != 0 ? SignalMain(record, signal)
                                 : SignalAll(*container, signal);
}

absl::Status ProcessContainers::Terminate(const std::string& id) {
  Container* const container = FindRunning(id);
  if (container == nullptr) return NotRunning(id);
  if (container->record.stop_signal != 0) {
    return SignalMain(container->record, container->record.stop_signal);
  }
  container->draining = true;
  if (container->record.supervised) {
    // First, so that it does not kill the rest when the main process ends.
    RETURN_IF_ERROR(SignalProcess(container->process, SIGTERM));
  }
  return SignalAll(*container, SIGTERM);
}

void ProcessContainers::Destroy(const std::string& id) {
  Container* const container = Find(id);
  if (container == nullptr) return;
  if (container->step == Step::kEnded) {
    if (container->keeps_exit()) Forget(id);
    return;
  }
  // At first the supervisor is spared, so that it can write the last output.
  const bool gently =
      !std::exchange(container->destroyed, true) && container->record.keep_exit;
  if (container->step == Step::kEnding) return;
  for (const Container* child : ChildrenOf(id)) {
    if (child->step != Step::kEnded && !child->destroyed) Destroy(child->id);
  }
  if (container->step != Step::kRunning) {
    // Its launch succeeds, and then it is found dead.
    (void)SignalProcess(container->process, SIGKILL);
    return;
  }
  if (gently || !container->has_cgroup() || container->record.runtime) {
    // The supervisor stays, to adopt and kill what forks meanwhile. A task of
    // the same user may have stopped it.
    (void)SignalAll(*container, SIGKILL);
    (void)SignalProcess(container->process, SIGCONT);
  }
  if (container->has_cgroup() && !gently) container->cgroup().Kill();
  // Until the leader is found dead, it is all done again.
  container->kill_again =
      loop_->RunAfter(gently ? kFlushTime : container->kill_backoff.Next(),
                      [this, id] { Destroy(id); });
}

std::string ProcessContainers::FreezerOf(const std::string& id) {
  const Container* const container = Find(id);
  return container ? container->cgroup().Freezer() : "";
}

bool ProcessContainers::IsFrozen(const std::string& id) {
  const Container* const container = Find(id);
  return container && container->cgroup().IsFrozen();
}

absl::Status ProcessContainers::Thaw(const std::string& id) {
  const Container* const container = Find(id);
  return container ? container->cgroup().Thaw() : NotRunning(id);
}

// ---- Limits and usage ----

absl::Status ProcessContainers::Update(const std::string& id,
                                       const io::ContainerLimits& limits) {
  const Container* const container = FindRunning(id);
  if (container == nullptr) return NotRunning(id);
  return container->cgroup().UpdateLimits(limits);
}

absl::StatusOr<io::ContainerUsage> ProcessContainers::Usage(
    const std::string& id) {
  const Container* const container = Find(id);
  if (container == nullptr || container->step < Step::kRunning ||
      container->step == Step::kEnded) {
    return NotRunning(id);
  }
  io::ContainerUsage usage;
  if (container->has_cgroup()) {
    AddUsage(StatsOf(container->cgroup().Processes(true)), &usage);
    container->cgroup().Measure(&usage);
    return usage;
  }
  RETURN_IF_ERROR(AddTreeUsage(*container, &usage));
  return usage;
}

absl::Status ProcessContainers::AddTreeUsage(const Container& container,
                                             io::ContainerUsage* usage) {
  ASSIGN_OR_RETURN(const auto tree, scan_.TreeOf(container.record));
  AddUsage(tree, usage);
  for (const Container* child : ChildrenOf(container.id)) {
    if (child->step != Step::kRunning) continue;
    RETURN_IF_ERROR(AddTreeUsage(*child, usage));
  }
  return absl::OkStatus();
}

void ProcessContainers::MeasureDirectory(const std::string& path,
                                         OnMeasured done) {
  Measure([path] { return DiskUsage(path); }, std::move(done));
}

void ProcessContainers::CountInodes(const std::string& path, OnMeasured done) {
  Measure([path] { return InodeUsage(path); }, std::move(done));
}

void ProcessContainers::Measure(std::function<absl::StatusOr<uint64_t>()> count,
                                OnMeasured done) {
  if (du_queue_ == nullptr) du_queue_ = NewThreadWorkQueue(loop_, "du");
  auto amount = std::make_shared<absl::StatusOr<uint64_t>>();
  du_queue_->Run([amount, count = std::move(count)] { *amount = count(); },
                 [amount, done = std::move(done)] { done(*amount); });
}

void ProcessContainers::Sockets(const std::string& id, const OnSockets& done) {
  const Container* const container = FindRunning(id);
  if (container == nullptr) return done(NotRunning(id));
  std::vector<pid_t> processes = {FindMainPid(container->record)};
  if (container->has_cgroup()) {
    for (const pid_t pid : container->cgroup().Processes(true))
      processes.push_back(pid);
  }
  if (!socket_queue_) socket_queue_ = NewThreadWorkQueue(loop_, "sockets");
  auto sockets = std::make_shared<absl::StatusOr<io::ContainerSockets>>();
  socket_queue_->Run(
      [sockets, processes] { *sockets = ReadSockets(processes); },
      [sockets, done] { done(*sockets); });
}

// ---- Records ----

void ProcessContainers::List(OnListed done) {
  const absl::Status loaded = Load();
  if (!loaded.ok()) {
    return Defer([done = std::move(done), loaded] { done(loaded); });
  }
  std::vector<io::ContainerInfo> running;
  for (const auto& [id, container] : containers_) {
    if (container->on_launched != nullptr ||
        (container->step == Step::kEnded && !container->record.keep_exit)) {
      continue;
    }
    running.push_back(container->info());
  }
  Defer([done = std::move(done), running = std::move(running)] {
    done(running);
  });
}

ProcessContainers::Container* ProcessContainers::Find(const std::string& id) {
  const absl::Status loaded = Load();
  if (!loaded.ok()) {
    LOG(ERROR) << "containers: " << loaded;
    return nullptr;
  }
  const auto it = containers_.find(id);
  return it == containers_.end() ? nullptr : it->second.get();
}

ProcessContainers::Container* ProcessContainers::FindRunning(
    const std::string& id) {
  Container* const container = Find(id);
  return container && container->step == Step::kRunning ? container : nullptr;
}

std::vector<ProcessContainers::Container*> ProcessContainers::ChildrenOf(
    const std::string& id) const {
  std::vector<Container*> children;
  if (!containers_.at(id)->may_have_children) return children;
  for (const auto& [other, container] : containers_) {
    if (container->record.parent == id) children.push_back(container.get());
  }
  return children;
}

absl::Status ProcessContainers::Load() {
  if (loaded_) return absl::OkStatus();
  ASSIGN_OR_RETURN(auto records, records_.Load(boot_id_));
  std::set<std::string> cgroups;
  std::vector<std::string> ended;
  for (auto& [id, record] : records) {
    for (std::string& path : record.cgroup.Directories()) {
      cgroups.insert(std::move(path));
    }
    const absl::Status adopted = Adopt(id, std::move(record));
    if (!adopted.ok()) {
      containers_.clear();
      return adopted;
    }
    if (containers_[id]->step == Step::kEnding) ended.push_back(id);
  }
  loaded_ = true;
  if (root_ != nullptr) root_->RemoveOrphans(cgroups);
  // Backwards, so that children usually precede their parents.
  for (auto id = ended.rbegin(); id != ended.rend(); ++id) {
    OnLeaderEnded(containers_.at(*id).get());
  }
  return absl::OkStatus();
}

absl::Status ProcessContainers::Adopt(const std::string& id,
                                      ContainerRecord record) {
  const auto stat = ReadProcessStat(record.pid);
  const bool is_hidden = absl::IsPermissionDenied(stat.status());
  if (!stat.ok() && !absl::IsNotFound(stat.status()) && !is_hidden) {
    return stat.status();
  }
  auto& container = containers_[id] = std::make_unique<Container>();
  container->id = id;
  container->record = std::move(record);
  container->step = Step::kEnding;
  if (!stat.ok() || stat->start_time != container->record.start_time) {
    // If the pid is another process's, the session has ended too.
    container->tree_is_empty = stat.ok() || is_hidden;
    return absl::OkStatus();
  }
  container->is_child = stat->parent == getpid();
  auto process = OpenProcess(stat->pid, stat->start_time);
  if (absl::IsNotFound(process.status())) return absl::OkStatus();
  if (!process.ok()) return process.status();
  container->process = *std::move(process);
  container->step = Step::kRunning;
  WatchProcess(container.get());
  return absl::OkStatus();
}

void ProcessContainers::Defer(std::function<void()> call) {
  const uint64_t number = next_deferred_++;
  deferred_[number] = loop_->RunAfter(io::Duration::zero(),
                                      [this, number, call = std::move(call)] {
                                        deferred_.erase(number);
                                        call();
                                      });
}

}  // namespace quorate::prod
