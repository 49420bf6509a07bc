// Launches, watches and cleans up the agent's containers: executors and the
// containers nested in them.
//
// A container passes through the values of Containerizer::Phase in order,
// except that a restart leads back to kRunning. It can be destroyed in any of
// them, and the agent can crash in any of them.

#ifndef QUORATE_CORE_AGENT_CONTAINERIZER_CONTAINERIZER_H_
#define QUORATE_CORE_AGENT_CONTAINERIZER_CONTAINERIZER_H_

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "core/agent/containerizer/disk_watcher.h"
#include "core/agent/containerizer/isolation_options.h"
#include "core/agent/containerizer/launch_step.h"
#include "core/agent/containerizer/nested_files.h"
#include "core/agent/containerizer/step_sequence.h"
#include "core/agent/containerizer/termination.h"
#include "core/protocol/api/statistics.pb.h"
#include "io/environment.h"

namespace quorate::agent {

class Orphans;

class Containerizer {
 public:
  // Ended children of one container that Wait still knows.
  static constexpr size_t kMaxEndedChildren = 256;
  // Children of one container that have not ended.
  static constexpr size_t kMaxLiveChildren = 1024;

  using OnLaunched = std::function<void(const absl::Status&)>;
  using OnEnded = std::function<void(const Termination&)>;

  // `environment` outlives the containerizer. Nested containers are recorded in
  // `record_directory`. `work_dir` locates persistent volumes.
  Containerizer(io::Environment& environment, IsolationOptions options,
                const std::string& record_directory,
                const std::vector<LaunchStepFactory>& steps,
                std::string work_dir = "");
  ~Containerizer();

  // `metrics` outlives the containerizer.
  void AddMetrics(metrics::Metrics& metrics);

  // Receives what steps pass to Launch::report_progress.
  using OnProgress =
      std::function<void(const std::string& id, const std::string& message)>;
  void set_on_progress(OnProgress callback) {
    on_progress_ = std::move(callback);
  }

  // Call once, before anything else. Adopts `executors`, which must be among
  // `running`, and their nested containers. Destroys all other containers and
  // lets the steps release what those held. Launches wait until that is done.
  void Recover(std::vector<ContainerConfig> executors,
               const std::vector<io::ContainerInfo>& running);
  // Nested containers are not known until this returns false.
  bool recovering() const { return recovering_; }

  // OK if this agent can provide everything that `config` asks for. Otherwise
  // the message names what is missing.
  absl::Status Check(const ContainerConfig& config) const;

  // Runs Check and the steps, then starts the process. An executor's sandbox
  // must exist; that of a nested container is created. After an error all is
  // cleaned up and the id is unknown. AlreadyExists for a known id, or Aborted
  // if that container has ended without an exit status; NotFound if the parent
  // is not running; Cancelled after Destroy. `done` may run before Launch
  // returns.
  void Launch(ContainerConfig config, OnLaunched done);

  // Calls back when the container has ended and is cleaned up; at once if it
  // has. False for an unknown id. An executor's container is forgotten when it
  // ends, a nested one with its parent or by Remove.
  bool Wait(const std::string& id, OnEnded done);

  // Starts the process of a container that has stayed after its exit. If that
  // fails, the container ends, and `on_started` is not called.
  void Restart(const std::string& id, std::function<void()> on_started);
  // See LaunchStep::SetServing.
  void SetServing(const std::string& id, bool serving);

  // SIGKILL destroys the container. After SIGTERM it lasts until all of its
  // processes have ended. Before the process has started, both abort the
  // launch. NotFound for an unknown id; OK for a container that has ended.
  absl::Status Kill(const std::string& id, int signal);
  // Destroys the container and its children. Does nothing for an unknown id.
  void Destroy(const std::string& id);
  // Forgets a nested container. FailedPrecondition if it has not ended.
  absl::Status Remove(const std::string& id);

  // Changes the resources of a container. Its hard memory limit only rises,
  // because memory in use cannot be taken back. The container is destroyed if
  // the new limits cannot be applied.
  void Update(const std::string& id, std::vector<mesos::v1::Resource> resources,
              std::map<std::string, double> limits);

  // Replaces the persistent volumes in the sandbox of a running container.
  // `done` may run before the call returns.
  void SetVolumes(const std::string& id,
                  std::vector<mesos::v1::Resource> volumes,
                  const LaunchStep::Done& done);

  // The limit that a container has exceeded, if any; it is then being
  // destroyed. Asks the kernel, so the answer is never late.
  std::optional<Termination> Limitation(const std::string& id);

  // Null for an unknown id. Valid until the next callback.
  const agent::Launch* Find(const std::string& id) const;
  // Whether the container is known and has not ended.
  bool IsLive(const std::string& id) const;
  // Sorted, so that a parent precedes its children.
  std::vector<std::string> Running() const;
  // NotFound if the container is not running. Also stores the number of its OOM
  // kills in `oom_kills`, unless that is null.
  absl::StatusOr<mesos::v1::ResourceStatistics> Statistics(
      const std::string& id, uint64_t* oom_kills = nullptr) const;

  // True if the launch of this top-level container, or of one within it, has
  // recently failed with launch_spec::UnfitHostError.
  bool WasUnfitFor(const std::string& id) const;

 private:
  enum class Phase {
    kQueued,     // Waits for the end of recovery.
    kPreparing,  // Sandbox, steps, record.
    kStarting,   // io::Containers::Launch is pending.
    kRunning,
    kExited,  // Has no process, but keeps all that the steps have prepared.
    kRestarting,
    kDraining,  // Has no process; waits for its children and for recovery.
    kCleaning,  // The steps are undone.
    kEnded,     // A nested container whose Termination is kept.
  };
  struct Container;

  Container* Lookup(const std::string& id) const;
  // Direct children only.
  std::vector<std::string> ChildrenOf(const std::string& id) const;
  Container& Add(ContainerConfig config);
  absl::Status CheckPlace(const ContainerConfig& config) const;

  void Adopt(ContainerConfig config, int64_t pid);
  void OnRecordsLoaded(std::vector<ContainerConfig> nested,
                       const std::vector<io::ContainerInfo>& running);
  void RecoverSteps();
  void OnRecovered();

  // The launch, in order. Each hands over to Fail if `status` is an error or
  // the container was destroyed meanwhile.
  void MakeSandbox(Container& container);
  void Prepare(Container& container, const absl::Status& status);
  void Record(Container& container, const absl::Status& status);
  void Start(Container& container, const absl::Status& status);
  void OnStarted(Container& container,
                 const absl::StatusOr<io::ContainerInfo>& info);
  // True if the launch is over.
  bool Fail(Container& container, const absl::Status& status);

  // The end, in order.
  void Watch(Container& container);
  void OnExited(Container& container, const io::ContainerExit& exit);
  void KeepOrDrain(Container& container);
  void OnRestarted(Container& container,
                   const absl::StatusOr<io::ContainerInfo>& info);
  void Drain(Container& container);
  void CleanUpIfDrained(const std::string& id);
  void Finish(Container& container);
  void Forget(const std::string& id);

  void DestroyFor(Container& container, Termination cause);
  void WatchVolumes(const Container& container);
  // Absent before the first measurement.
  std::optional<uint64_t> VolumeUsage(const std::string& id,
                                      const mesos::v1::Resource& volume) const;
  // The sandbox, and the root_changes of the container and its descendants.
  std::optional<uint64_t> DiskUsage(const std::string& id) const;
  void OnDiskMeasured(const std::string& key);

  io::Environment& environment_;
  const IsolationOptions options_;
  const std::string work_dir_;
  std::map<std::string, std::unique_ptr<Container>> containers_;
  OnProgress on_progress_;
  std::vector<std::string> unfit_;
  bool recovering_ = true;
  uint64_t ends_ = 0;  // Orders the ended containers.
  std::unique_ptr<Orphans> orphans_;
  // Declared after containers_, into which their pending work points.
  StepSequence steps_;
  NestedFiles files_;
  DiskWatcher disk_;
  // io::Containers may outlive this object; its callbacks check this.
  const std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
};

}  // namespace quorate::agent

#endif  // QUORATE_CORE_AGENT_CONTAINERIZER_CONTAINERIZER_H_
