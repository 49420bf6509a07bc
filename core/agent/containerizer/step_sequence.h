// Runs the launch steps of each container. A step begins when the earlier ones
// are over, except for those that it may overlap.

#ifndef QUORATE_CORE_AGENT_CONTAINERIZER_STEP_SEQUENCE_H_
#define QUORATE_CORE_AGENT_CONTAINERIZER_STEP_SEQUENCE_H_

#include <bitset>
#include <cstddef>
#include <functional>
#include <memory>
#include <set>
#include <vector>

#include "absl/status/status.h"
#include "core/agent/containerizer/launch_step.h"

namespace quorate::agent {

// Callbacks may run before the call returns. Destruction drops them.
class StepSequence {
 public:
  static constexpr size_t kMaxSteps = 256;

  // How far one container has come. It must stay in place, like its Launch,
  // until the pending call has called back.
  struct Progress {
    // The steps before this one need a Cleanup, unless they are `waiting`.
    size_t entered = 0;
    bool preparing = false;
    bool cancelled = false;
    std::bitset<kMaxSteps> waiting = {};      // Prepare has not been called.
    std::bitset<kMaxSteps> pending = {};      // Prepare has not called back.
    std::bitset<kMaxSteps> interrupted = {};  // Cancel has been called.
    bool advancing = false;                   // Advance is on the stack.
    Launch* launch = nullptr;
    absl::Status status = {};
    LaunchStep::Done done = nullptr;
  };

  explicit StepSequence(std::vector<std::unique_ptr<LaunchStep>> steps);

  size_t size() const { return steps_.size(); }

  absl::Status Check(const ContainerConfig& config) const;

  // Stops at the first error, or after Cancel. Calls back when no step is
  // pending.
  void Prepare(Launch& launch, Progress& progress, LaunchStep::Done done);
  void Cancel(const Launch& launch, Progress& progress);
  void OnStarted(const Launch& launch);
  // Runs the steps from `first` on, one at a time, until one fails.
  void PrepareRestart(Launch& launch, LaunchStep::Done done, size_t first = 0);
  void SetServing(const Launch& launch, bool serving);
  // Reports the first error.
  void UpdateVolumes(const Launch& launch,
                     const std::vector<mesos::v1::Resource>& before,
                     const LaunchStep::Done& done);
  void AddMetrics(metrics::Metrics& metrics);
  uint64_t cleanup_errors() const { return cleanup_errors_; }
  // Undoes the entered steps, last first.
  void Cleanup(const Launch& launch, Progress& progress,
               std::function<void()> done);
  void Recover(std::vector<Launch*> live, std::function<void()> done);

 private:
  void Advance(Progress& progress);
  // These return false if there is no such step.
  bool BeginReadyStep(Progress& progress);
  bool InterruptPendingStep(Progress& progress);
  bool IsReady(size_t step, const Progress& progress) const;
  void RecoverBefore(size_t end, std::shared_ptr<std::vector<Launch*>> live,
                     std::function<void()> done);

  std::vector<std::unique_ptr<LaunchStep>> steps_;
  std::set<Feature> features_;
  uint64_t cleanup_errors_ = 0;
};

}  // namespace quorate::agent

#endif  // QUORATE_CORE_AGENT_CONTAINERIZER_STEP_SEQUENCE_H_
