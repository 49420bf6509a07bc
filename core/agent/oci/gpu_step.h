// Gives each container as many GPUs as its resource `gpus` says, and hides the
// others from it. A nested container gets some of its parent's.
//
// The assignments are files in the runtime directory, one for each container,
// which are written before it starts and so survive a restart of the agent.

#ifndef QUORATE_CORE_AGENT_OCI_GPU_STEP_H_
#define QUORATE_CORE_AGENT_OCI_GPU_STEP_H_

#include <map>
#include <string>
#include <utility>
#include <vector>

#include "core/agent/containerizer/launch_step.h"
#include "core/agent/launch_steps/disk_queue.h"
#include "core/agent/oci/cdi.h"

namespace quorate::agent {

class GpuStep final : public LaunchStep {
 public:
  struct Options {
    CdiFiles files;      // They are read at each launch.
    size_t offered = 0;  // Only this many of the first GPUs are assigned.
    std::string state_dir;
  };

  GpuStep(io::Environment& environment, Options options);

  Stage stage() const override { return Stage::kVolumes; }
  void Prepare(Launch& launch, Done done) override;
  void Cancel(const Launch& launch) override;
  void Cleanup(const Launch& launch, Done done) override;
  void Recover(const std::vector<Launch*>& live, Done done) override;

 private:
  // The master offers a task's GPUs again a moment before its executor's
  // container is gone, so a launch may have to wait for them.
  struct Wait {
    io::Instant deadline;
    io::Timer retry;
  };

  void TryToAssign(Launch& launch, size_t count, const Done& done);

  io::Clock& clock_;
  const Options options_;
  const bool can_mount_;
  std::map<std::string, Wait> waits_;  // By container id.
  std::vector<Gpu> known_;  // From the last valid files. Only queue_ uses it.
  DiskQueue queue_;
};

// FailedPrecondition, with the remedy, if fewer GPUs were found than offered.
absl::Status CheckGpuCount(size_t found, const GpuStep::Options& options);

}  // namespace quorate::agent

#endif  // QUORATE_CORE_AGENT_OCI_GPU_STEP_H_
