#include "core/agent/containerizer/containerizer.h"

#include <glog/logging.h>

#include <algorithm>
#include <csignal>
#include <set>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/agent/containerizer/initial_launch.h"
#include "core/agent/containerizer/limits.h"
#include "core/agent/containerizer/memory_shortage.h"
#include "core/agent/containerizer/orphans.h"
#include "core/agent/containerizer/requirements.h"
#include "core/base/metrics/metrics.h"
#include "core/base/mutation.h"
#include "core/framework/executor/task_runner.h"
#include "core/protocol/launch_spec/unfit_host.h"
#include "core/protocol/work_dir/persistent_volumes.h"
#include "io/status_macros.h"

namespace quorate::agent {
namespace {

using mesos::v1::TaskStatus;
using Kind = ContainerConfig::Kind;

std::vector<std::unique_ptr<LaunchStep>> MakeSteps(
    io::Environment& environment,
    const std::vector<LaunchStepFactory>& factories) {
  std::vector<std::unique_ptr<LaunchStep>> steps;
  steps.reserve(factories.size());
  for (const auto& factory : factories) steps.push_back(factory(environment));
  return steps;
}

absl::Status NotRunning(const std::string& id) {
  return absl::NotFoundError(absl::StrCat("container ", id, " is not running"));
}

}  // namespace

struct Containerizer::Container {
  const std::string& id() const { return launch.config.id; }

  agent::Launch launch;
  // Encoded before the steps run, because they add secrets to the config.
  std::string record;
  Phase phase = Phase::kQueued;
  StepSequence::Progress progress;
  bool destroyed = false;
  absl::Status launch_error;
  OnLaunched on_launched;  // Null once the launch has succeeded.
  std::function<void()> on_restarted;
  Termination termination;
  std::vector<OnEnded> waiters;
  uint64_t end_order = 0;
};

Containerizer::Containerizer(io::Environment& environment,
                             IsolationOptions options,
                             const std::string& record_directory,
                             const std::vector<LaunchStepFactory>& steps,
                             std::string work_dir)
    : environment_(environment),
      options_(options),
      work_dir_(std::move(work_dir)),
      orphans_(std::make_unique<Orphans>(environment)),
      steps_(MakeSteps(environment, steps)),
      files_(environment, record_directory),
      disk_(environment, options_.disk_watch_interval,
            [this](const std::string& key, uint64_t) { OnDiskMeasured(key); }) {
}

Containerizer::~Containerizer() = default;

void Containerizer::AddMetrics(metrics::Metrics& metrics) {
  metrics.AddFamily("containerizer/mesos/container_destroy_errors",
                    metrics::Kind::kCounter,
                    "Failures to release what an ended container held.",
                    [this](const metrics::Metrics::Emit& emit) {
                      emit({}, static_cast<double>(steps_.cleanup_errors()));
                    });
  steps_.AddMetrics(metrics);
}

Containerizer::Container* Containerizer::Lookup(const std::string& id) const {
  const auto it = containers_.find(id);
  return it == containers_.end() ? nullptr : it->second.get();
}

std::vector<std::string> Containerizer::ChildrenOf(
    const std::string& id) const {
  const std::string prefix = id + ".";
  std::vector<std::string> children;
  for (auto it = containers_.lower_bound(prefix);
       it != containers_.end() && absl::StartsWith(it->first, prefix); ++it) {
    if (ParentId(it->first) == id) children.push_back(it->first);
  }
  return children;
}

Containerizer::Container& Containerizer::Add(ContainerConfig config) {
  const agent::Launch* parent = Find(ParentId(config.id));
  auto& container = containers_[config.id] = std::make_unique<Container>();
  container->launch = InitialLaunch(std::move(config), parent, options_);
  container->launch.report_progress =
      [this, id = container->id()](const std::string& message) {
        if (on_progress_ != nullptr) on_progress_(id, message);
      };
  return *container;
}

// -----------------------------------------------------------------------------
// Recovery

void Containerizer::Recover(std::vector<ContainerConfig> executors,
                            const std::vector<io::ContainerInfo>& running) {
  std::set<std::string> ids;
  for (ContainerConfig& config : executors) {
    const auto info =
        std::find_if(running.begin(), running.end(),
                     [&](const auto& each) { return each.id == config.id; });
    CHECK(info != running.end()) << config.id;
    ids.insert(config.id);
    Adopt(std::move(config), info->pid);
  }
  files_.Load(std::move(ids),
              [this, running](std::vector<ContainerConfig> nested) {
                OnRecordsLoaded(std::move(nested), running);
              });
}

void Containerizer::Adopt(ContainerConfig config, int64_t pid) {
  Container& container = Add(std::move(config));
  container.progress.entered = steps_.size();
  container.launch.status.set_executor_pid(static_cast<uint32_t>(pid));
  Watch(container);
}

void Containerizer::OnRecordsLoaded(
    std::vector<ContainerConfig> nested,
    const std::vector<io::ContainerInfo>& running) {
  std::map<std::string, int64_t> pids;
  for (const io::ContainerInfo& info : running) pids[info.id] = info.pid;
  for (ContainerConfig& config : nested) {
    if (Lookup(ParentId(config.id)) == nullptr) {
      files_.Remove(config.id);
      continue;
    }
    // One that is not running has ended unseen; Wait reports its status.
    const int64_t pid = pids[config.id];
    Adopt(std::move(config), pid);
  }
  std::set<std::string> known;
  for (const auto& [id, container] : containers_) known.insert(id);
  orphans_->Destroy(running, known, [this] { RecoverSteps(); });
  // Without steps, there is nothing to release after the orphans have ended.
  if (steps_.size() == 0) OnRecovered();
}

void Containerizer::RecoverSteps() {
  if (Mutated(Bug::kLaunchStepsNotRecovered)) return OnRecovered();
  std::vector<agent::Launch*> live;
  for (const auto& [id, container] : containers_) {
    if (container->phase != Phase::kQueued) live.push_back(&container->launch);
  }
  steps_.Recover(std::move(live), [this] { OnRecovered(); });
}

void Containerizer::OnRecovered() {
  if (!std::exchange(recovering_, false)) return;
  std::vector<std::string> ids;
  for (const auto& [id, container] : containers_) ids.push_back(id);
  for (const std::string& id : ids) {
    Container* const container = Lookup(id);
    if (container == nullptr) continue;
    if (container->phase == Phase::kRunning) {
      steps_.OnStarted(container->launch);
      WatchVolumes(*container);  // The steps have restored root_changes.
      const auto& on_recovered = container->launch.config.on_recovered;
      if (on_recovered != nullptr) on_recovered();
    } else if (container->phase == Phase::kQueued) {
      MakeSandbox(*container);
    } else if (container->phase == Phase::kExited) {
      KeepOrDrain(*container);
    } else {
      CleanUpIfDrained(id);
    }
  }
}

// -----------------------------------------------------------------------------
// Launch

absl::Status Containerizer::Check(const ContainerConfig& config) const {
  RETURN_IF_ERROR(steps_.Check(config));
  return CheckIsolation(config, options_, environment_.containers().Support());
}

absl::Status Containerizer::CheckPlace(const ContainerConfig& config) const {
  if (const Container* const known = Lookup(config.id)) {
    // An executor repeats a launch that an agent restart has interrupted. If
    // the container may never have started, it must not report TASK_RUNNING.
    if (known->phase > Phase::kRunning && known->on_launched == nullptr &&
        !known->termination.wait_status.has_value()) {
      return absl::AbortedError(known->termination.message);
    }
    return absl::AlreadyExistsError(
        absl::StrCat("container ", config.id, " exists"));
  }
  const std::string parent_id = ParentId(config.id);
  if (!io::IsContainerId(config.id) || parent_id.empty() == IsChild(config)) {
    return absl::InvalidArgumentError(absl::StrCat(
        "'", config.id, "' is not a container id: use letters, digits, '_' ",
        "and '-', at most ", io::kMaxContainerIdBytes, " with its parents'"));
  }
  if (parent_id.empty()) return absl::OkStatus();
  if (recovering_) return absl::UnavailableError("the agent is recovering");
  // An executor can be quicker than the report that its process has started.
  const Container* const parent = Lookup(parent_id);
  if (parent == nullptr || parent->destroyed ||
      (parent->phase != Phase::kRunning && parent->phase != Phase::kStarting)) {
    return NotRunning(parent_id);
  }
  size_t live = 0;
  for (const std::string& child : ChildrenOf(parent_id)) {
    live += Lookup(child)->phase != Phase::kEnded;
  }
  if (live < kMaxLiveChildren) return absl::OkStatus();
  return absl::ResourceExhaustedError(absl::StrCat(
      "container ", parent_id, " has ", live, " nested containers already"));
}

void Containerizer::Launch(ContainerConfig config, OnLaunched done) {
  absl::Status status = CheckPlace(config);
  if (status.ok()) status = Check(config);
  if (!status.ok()) return done(status);
  Container& container = Add(std::move(config));
  container.on_launched = std::move(done);
  if (container.launch.config.kind == Kind::kNested) {
    container.record = NestedFiles::Encode(container.launch.config);
  }
  if (!recovering_) MakeSandbox(container);
}

void Containerizer::MakeSandbox(Container& container) {
  container.phase = Phase::kPreparing;
  const agent::Launch& launch = container.launch;
  if (launch.parent == nullptr ||
      launch.parent->config.sandbox == launch.config.sandbox) {
    return Prepare(container, absl::OkStatus());
  }
  files_.MakeSandbox(launch.parent->config.sandbox, launch.config.sandbox,
                     [this, &container](const absl::Status& status) {
                       Prepare(container, status);
                     });
}

void Containerizer::Prepare(Container& container, const absl::Status& status) {
  if (Fail(container, status)) return;
  steps_.Prepare(container.launch, container.progress,
                 [this, &container](const absl::Status& prepared) {
                   Record(container, prepared);
                 });
}

// The record follows the steps, so that after a crash during a long pull the
// container is unknown and its executor can launch it again.
void Containerizer::Record(Container& container, const absl::Status& status) {
  if (Fail(container, status)) return;
  if (container.launch.config.kind != Kind::kNested) {
    return Start(container, absl::OkStatus());
  }
  files_.Write(container.id(), std::move(container.record),
               [this, &container](const absl::Status& written) {
                 Start(container, written);
               });
}

void Containerizer::Start(Container& container, const absl::Status& status) {
  if (Fail(container, status)) return;
  container.phase = Phase::kStarting;
  agent::Launch& launch = container.launch;
  launch.spec.isolation = std::make_shared<io::Isolation>(launch.isolation);
  environment_.containers().Launch(
      launch.spec, [this, &container, alive = std::weak_ptr<bool>(alive_)](
                       const absl::StatusOr<io::ContainerInfo>& info) {
        if (!alive.expired()) OnStarted(container, info);
      });
}

void Containerizer::OnStarted(Container& container,
                              const absl::StatusOr<io::ContainerInfo>& info) {
  if (!info.ok()) {
    Fail(container, info.status());
    return;
  }
  agent::Launch& launch = container.launch;
  launch.status.set_executor_pid(static_cast<uint32_t>(info->pid));
  Watch(container);
  steps_.OnStarted(launch);
  const OnLaunched done = std::exchange(container.on_launched, nullptr);
  if (container.destroyed) {
    environment_.containers().Destroy(container.id());
  } else if (launch.isolation.limits != launch.spec.isolation->limits) {
    Update(container.id(), launch.config.resources, launch.config.limits);
  }
  done(absl::OkStatus());
}

bool Containerizer::WasUnfitFor(const std::string& id) const {
  return std::ranges::count(unfit_, id) > 0;
}

bool Containerizer::Fail(Container& container, const absl::Status& status) {
  if (status.ok() && !container.destroyed) return false;
  if (container.destroyed) {
    container.launch_error =
        absl::CancelledError("the container was destroyed during its launch");
    container.termination.wait_status = SIGKILL;
  } else {
    container.launch_error = status;
    if (status.GetPayload(launch_spec::kUnfitHostLabel)) {
      constexpr size_t kMaxRemembered = 1000;
      if (unfit_.size() >= kMaxRemembered) unfit_.erase(unfit_.begin());
      unfit_.push_back(container.id().substr(0, container.id().find('.')));
    }
    container.termination.reason = TaskStatus::REASON_CONTAINER_LAUNCH_FAILED;
  }
  container.termination.message = std::string(container.launch_error.message());
  if (Mutated(Bug::kFailedLaunchNotUndone)) container.progress.entered = 0;
  Drain(container);
  return true;
}

// -----------------------------------------------------------------------------
// The end

void Containerizer::Watch(Container& container) {
  container.phase = Phase::kRunning;
  if (options_.disk && container.launch.parent == nullptr) {
    disk_.Add(container.id(), container.launch.config.sandbox);
  }
  WatchVolumes(container);
  environment_.containers().Wait(
      container.id(), [this, &container, alive = std::weak_ptr<bool>(alive_)](
                          const io::ContainerExit& exit) {
        if (!alive.expired()) OnExited(container, exit);
      });
}

void Containerizer::OnExited(Container& container,
                             const io::ContainerExit& exit) {
  const bool is_explained = container.termination.reason.has_value();
  if (!is_explained && EndedByOomKill(container.launch, exit)) {
    container.termination =
        exit.host_out_of_memory
            ? HostOutOfMemory(*this, container.launch, exit.memory_peak_bytes)
            : OutOfMemory(container.launch, exit.memory_peak_bytes);
    LOG(WARNING) << "container " << container.id()
                 << " was killed: " << container.termination.message;
  } else if (!is_explained && exit.out_of_memory) {
    container.termination.message =
        executor::ExitText(exit.wait_status) +
        ", after the kernel had killed one of its processes for lack of memory";
  }
  container.termination.wait_status = exit.wait_status;
  if (!exit.wait_status.has_value() && container.termination.message.empty()) {
    container.termination.message =
        "The container's exit status is unknown: the agent restarted just "
        "before starting it, or its supervisor was killed";
  }
  disk_.Remove(container.id());
  if (container.destroyed || !container.launch.config.stays_after_exit)
    return Drain(container);
  container.phase = Phase::kExited;
  if (!recovering_) KeepOrDrain(container);
}

void Containerizer::KeepOrDrain(Container& container) {
  if (!container.launch.config.stays_after_exit(container.termination))
    return Drain(container);
  container.termination = {.wait_status = container.termination.wait_status};
  for (const std::string& child : ChildrenOf(container.id())) Destroy(child);
}

void Containerizer::Restart(const std::string& id,
                            std::function<void()> on_started) {
  Container* const container = Lookup(id);
  if (container == nullptr || container->phase != Phase::kExited) return;
  container->phase = Phase::kRestarting;
  container->on_restarted = std::move(on_started);
  steps_.PrepareRestart(container->launch, [this, container](
                                               const absl::Status& status) {
    if (container->destroyed) return Drain(*container);
    if (!status.ok()) return OnRestarted(*container, status);
    agent::Launch& launch = container->launch;
    launch.spec.isolation = std::make_shared<io::Isolation>(launch.isolation);
    // Until here, the kept exit status lets the next agent find the container.
    environment_.containers().Destroy(container->id());
    environment_.containers().Launch(
        launch.spec, [this, container,
                      alive = std::weak_ptr<bool>(alive_)](const auto& info) {
          if (!alive.expired()) OnRestarted(*container, info);
        });
  });
}

void Containerizer::OnRestarted(Container& container,
                                const absl::StatusOr<io::ContainerInfo>& info) {
  if (!info.ok()) {
    container.termination = {
        .reason = TaskStatus::REASON_CONTAINER_LAUNCH_FAILED,
        .message = absl::StrCat("Failed to restart the command: ",
                                info.status().message())};
    return Drain(container);
  }
  container.launch.status.set_executor_pid(static_cast<uint32_t>(info->pid));
  Watch(container);
  steps_.OnStarted(container.launch);
  if (container.destroyed) return Destroy(container.id());
  std::exchange(container.on_restarted, nullptr)();
}

void Containerizer::SetServing(const std::string& id, bool serving) {
  if (const agent::Launch* launch = Find(id))
    steps_.SetServing(*launch, serving);
}

void Containerizer::Drain(Container& container) {
  container.phase = Phase::kDraining;
  const std::string id = container.id();
  Destroy(id);
  CleanUpIfDrained(id);
}

void Containerizer::CleanUpIfDrained(const std::string& id) {
  Container* const container = Lookup(id);
  if (container == nullptr || container->phase != Phase::kDraining) return;
  // The steps must have recovered before they can clean up.
  if (recovering_ && container->on_launched == nullptr) return;
  for (const std::string& child : ChildrenOf(id)) {
    if (Lookup(child)->phase != Phase::kEnded) return;
  }
  container->phase = Phase::kCleaning;
  steps_.Cleanup(container->launch, container->progress,
                 [this, container] { Finish(*container); });
}

void Containerizer::Finish(Container& container) {
  const std::string id = container.id();
  const Termination termination = container.termination;
  const absl::Status launch_error = container.launch_error;
  const OnLaunched on_launched = std::exchange(container.on_launched, nullptr);
  const std::vector<OnEnded> waiters = std::exchange(container.waiters, {});
  container.phase = Phase::kEnded;
  container.end_order = ++ends_;
  for (const std::string& child : ChildrenOf(id)) Forget(child);

  const std::string parent_id = ParentId(id);
  if (parent_id.empty() || on_launched != nullptr) {
    Forget(id);
  } else {
    std::map<uint64_t, std::string> ended;
    for (const std::string& sibling : ChildrenOf(parent_id)) {
      const uint64_t order = Lookup(sibling)->end_order;
      if (order > 0) ended[order] = sibling;
    }
    if (ended.size() > kMaxEndedChildren) Forget(ended.begin()->second);
  }
  if (on_launched != nullptr) on_launched(launch_error);
  for (const OnEnded& waiter : waiters) waiter(termination);
  CleanUpIfDrained(parent_id);
}

void Containerizer::Forget(const std::string& id) {
  const auto node = containers_.extract(id);
  const ContainerConfig& config = node.mapped()->launch.config;
  if (config.kind == Kind::kNested) files_.Remove(config.id);
  // Drops the exit status that is kept for a container with a parent.
  if (IsChild(config)) environment_.containers().Destroy(config.id);
}

bool Containerizer::Wait(const std::string& id, OnEnded done) {
  Container* const container = Lookup(id);
  if (container == nullptr) return false;
  if (container->phase == Phase::kEnded) {
    done(Termination(container->termination));
  } else {
    container->waiters.push_back(std::move(done));
  }
  return true;
}

absl::Status Containerizer::Kill(const std::string& id, int signal) {
  const Container* const container = Lookup(id);
  if (container == nullptr) return NotRunning(id);
  if (container->phase >= Phase::kDraining) return absl::OkStatus();
  const bool running = container->phase == Phase::kRunning;
  if (signal == SIGKILL || (signal == SIGTERM && !running)) {
    Destroy(id);
    return absl::OkStatus();
  }
  if (!running) {
    return absl::FailedPreconditionError(
        absl::StrCat("container ", id, " has not started yet"));
  }
  io::Containers& backend = environment_.containers();
  const absl::Status sent =
      signal == SIGTERM ? backend.Terminate(id) : backend.Signal(id, signal);
  // NotFound: it has just ended by itself.
  return absl::IsNotFound(sent) ? absl::OkStatus() : sent;
}

void Containerizer::Destroy(const std::string& id_argument) {
  // The argument may belong to a container that this call removes.
  // NOLINTNEXTLINE(performance-unnecessary-copy-initialization)
  const std::string id = id_argument;
  Container* container = Lookup(id);
  if (container == nullptr) return;
  container->destroyed = true;
  for (const std::string& child : ChildrenOf(id)) Destroy(child);
  container = Lookup(id);
  if (container == nullptr) return;
  if (container->phase == Phase::kQueued) {
    Fail(*container, absl::OkStatus());
  } else if (container->phase == Phase::kPreparing) {
    steps_.Cancel(container->launch, container->progress);
  } else if (container->phase == Phase::kExited) {
    Drain(*container);
  } else if (container->phase <= Phase::kRunning) {
    environment_.containers().Destroy(id);
  }
}

absl::Status Containerizer::Remove(const std::string& id) {
  const Container* const container = Lookup(id);
  if (container == nullptr) return absl::OkStatus();
  if (container->phase != Phase::kEnded) {
    return absl::FailedPreconditionError(
        absl::StrCat("container ", id, " has not ended"));
  }
  Forget(id);
  return absl::OkStatus();
}

// -----------------------------------------------------------------------------
// Limits and usage

void Containerizer::DestroyFor(Container& container, Termination cause) {
  if (container.termination.reason.has_value()) return;
  LOG(INFO) << "destroying container " << container.id() << ": "
            << cause.message;
  container.termination = std::move(cause);
  Destroy(container.id());
}

void Containerizer::Update(const std::string& id,
                           std::vector<mesos::v1::Resource> resources,
                           std::map<std::string, double> limits) {
  Container* const container = Lookup(id);
  if (container == nullptr || container->phase > Phase::kRunning) return;
  agent::Launch& launch = container->launch;
  launch.config.resources = std::move(resources);
  launch.config.limits = std::move(limits);
  const std::optional<uint64_t> before = launch.isolation.limits.memory_bytes;
  io::ContainerLimits& now = launch.isolation.limits;
  now = LimitsOf(launch.config, options_);
  if (before.has_value() && now.memory_bytes.has_value()) {
    now.memory_bytes = std::max(before, now.memory_bytes);
  }
  WatchVolumes(*container);
  if (container->phase != Phase::kRunning || now == io::ContainerLimits()) {
    return;
  }
  const absl::Status updated = environment_.containers().Update(id, now);
  if (updated.ok() || absl::IsNotFound(updated)) return;
  DestroyFor(*container,
             {.reason = TaskStatus::REASON_CONTAINER_UPDATE_FAILED,
              .message = absl::StrCat("Failed to update the container's "
                                      "limits: ",
                                      updated.message())});
}

void Containerizer::SetVolumes(const std::string& id,
                               std::vector<mesos::v1::Resource> volumes,
                               const LaunchStep::Done& done) {
  Container* const container = Lookup(id);
  // An executor can be quicker than the report that its process has started.
  if (container == nullptr || container->phase < Phase::kStarting ||
      container->phase > Phase::kRunning) {
    return done(NotRunning(id));
  }
  container->launch.config.volumes.swap(volumes);
  steps_.UpdateVolumes(container->launch, volumes, done);
}

std::optional<Termination> Containerizer::Limitation(const std::string& id) {
  Container* const container = Lookup(id);
  if (container == nullptr) return std::nullopt;
  if (EnforcesMemory(container->launch.config, options_) &&
      !container->launch.isolation.survives_oom_kill &&
      container->phase == Phase::kRunning) {
    const auto usage = environment_.containers().Usage(id);
    if (usage.ok() && usage->out_of_memory) {
      DestroyFor(*container, usage->host_out_of_memory
                                 ? HostOutOfMemory(*this, container->launch,
                                                   usage->memory_peak_bytes)
                                 : OutOfMemory(container->launch,
                                               usage->memory_peak_bytes));
    }
  }
  if (!container->termination.limitation.has_value()) return std::nullopt;
  return container->termination;
}

void Containerizer::WatchVolumes(const Container& container) {
  if (!options_.disk || container.phase != Phase::kRunning) return;
  const agent::Launch& launch = container.launch;
  std::set<std::string> directories;
  if (!launch.root_changes.empty()) directories.insert(launch.root_changes);
  for (const mesos::v1::Resource& volume : launch.config.resources) {
    if (launch.parent != nullptr || !IsPersistentVolume(volume)) continue;
    directories.insert(VolumeDirectory(work_dir_, volume));
  }
  disk_.SetVolumes(container.id(), directories);
}

std::optional<uint64_t> Containerizer::VolumeUsage(
    const std::string& id, const mesos::v1::Resource& volume) const {
  return disk_.Used(
      DiskWatcher::VolumeKey(id, VolumeDirectory(work_dir_, volume)));
}

std::optional<uint64_t> Containerizer::DiskUsage(const std::string& id) const {
  std::optional<uint64_t> sum = disk_.Used(id);
  const auto add = [&sum](std::optional<uint64_t> bytes) {
    if (bytes.has_value()) sum = sum.value_or(0) + *bytes;
  };
  if (const std::string& root = Find(id)->root_changes; !root.empty()) {
    add(disk_.Used(DiskWatcher::VolumeKey(id, root)));
  }
  for (const std::string& child : ChildrenOf(id)) add(DiskUsage(child));
  return sum;
}

void Containerizer::OnDiskMeasured(const std::string& key) {
  if (!options_.enforce_disk_quota) return;
  // The quota is the executor's, which includes that of its tasks.
  const std::string id = key.substr(0, key.find_first_of("./"));
  const uint64_t bytes = DiskUsage(id).value_or(0);
  Container& container = *Lookup(id);
  const ContainerConfig& config = container.launch.config;
  const std::optional<uint64_t> quota = DiskQuota(config);
  if (quota.has_value() && bytes > *quota) {
    return DestroyFor(container, OverDiskQuota(config, bytes));
  }
  for (const mesos::v1::Resource& volume : config.resources) {
    // The file system of a MOUNT disk enforces its size.
    if (!IsPersistentVolume(volume) || IsMountDisk(volume)) continue;
    const uint64_t used = VolumeUsage(id, volume).value_or(0);
    if (used > VolumeQuota(volume)) {
      return DestroyFor(container, OverVolumeQuota(volume, used));
    }
  }
}

const Launch* Containerizer::Find(const std::string& id) const {
  const Container* const container = Lookup(id);
  return container == nullptr ? nullptr : &container->launch;
}

bool Containerizer::IsLive(const std::string& id) const {
  const Container* const container = Lookup(id);
  return container != nullptr && container->phase != Phase::kEnded;
}

std::vector<std::string> Containerizer::Running() const {
  std::vector<std::string> ids;
  for (const auto& [id, container] : containers_) {
    if (container->phase == Phase::kRunning) ids.push_back(id);
  }
  return ids;
}

absl::StatusOr<mesos::v1::ResourceStatistics> Containerizer::Statistics(
    const std::string& id, uint64_t* oom_kills) const {
  const Container* const container = Lookup(id);
  if (container == nullptr || container->phase != Phase::kRunning) {
    return NotRunning(id);
  }
  ASSIGN_OR_RETURN(const auto usage, environment_.containers().Usage(id));
  if (oom_kills != nullptr) *oom_kills = usage.oom_kills;
  const ContainerConfig& config = container->launch.config;
  mesos::v1::ResourceStatistics statistics = ToStatistics(
      config, usage, DiskUsage(id), environment_.clock().WallNow());
  for (const mesos::v1::Resource& volume : config.resources) {
    if (!IsPersistentVolume(volume)) continue;
    mesos::v1::DiskStatistics& disk = *statistics.add_disk_statistics();
    if (volume.disk().has_source())
      *disk.mutable_source() = volume.disk().source();
    *disk.mutable_persistence() = volume.disk().persistence();
    disk.set_limit_bytes(VolumeQuota(volume));
    if (const auto used = VolumeUsage(id, volume)) disk.set_used_bytes(*used);
  }
  return statistics;
}

}  // namespace quorate::agent
