// Creates the sandboxes of executors and hands them to the containerizer.

#ifndef QUORATE_CORE_AGENT_EXECUTORS_RUNNER_H_
#define QUORATE_CORE_AGENT_EXECUTORS_RUNNER_H_

#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include "absl/status/status.h"
#include "core/agent/checkpoint/store.h"
#include "core/agent/containerizer/containerizer.h"

namespace quorate::agent {

class Runner {
 public:
  class Listener {
   public:
    virtual ~Listener() = default;
    // Called once the sandbox exists. Returns Cancelled if the run is no longer
    // wanted.
    virtual absl::StatusOr<ContainerConfig> ConfigOf(const Run& run) = 0;
    virtual void OnLaunched(const Run& run, int64_t pid) = 0;
    virtual void OnLaunchFailed(const Run& run, const absl::Status& why) = 0;
    // Called once, after OnLaunched or Watch.
    virtual void OnExited(const Run& run, const Termination& termination) = 0;
    // The launch has failed because there is no space for a sandbox.
    virtual void OnNoSpace(const Run& run, const absl::Status& why) {
      OnLaunchFailed(run, why);
    }
  };

  // All arguments outlive the runner.
  Runner(Containerizer& containerizer, Store& store, Listener* listener);

  // Makes the sandbox, then starts the container.
  void Launch(std::shared_ptr<const Run> run);
  // With `takes_last_space`, the run is launched even on a disk that counts as
  // full.
  void Launch(std::shared_ptr<const Run> run, bool takes_last_space);
  // Watches a container that the containerizer has recovered.
  void Watch(std::shared_ptr<const Run> run);

 private:
  void Start(const std::shared_ptr<const Run>& run);

  Containerizer& containerizer_;
  Store& store_;
  Listener* const listener_;
};

}  // namespace quorate::agent

#endif  // QUORATE_CORE_AGENT_EXECUTORS_RUNNER_H_
