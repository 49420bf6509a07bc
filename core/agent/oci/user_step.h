// The launch step for a task whose user exists only in its image.
//
// The task's executor, its downloads and its sandbox need an account on the
// host. They get `nobody`, and the name is then looked up in the image.

#ifndef QUORATE_CORE_AGENT_OCI_USER_STEP_H_
#define QUORATE_CORE_AGENT_OCI_USER_STEP_H_

#include <memory>

#include "core/agent/containerizer/launch_step.h"
#include "core/agent/launch_steps/disk_queue.h"
#include "io/container_runtime.h"
#include "io/environment.h"

namespace quorate::agent {

class UserStep final : public LaunchStep {
 public:
  UserStep(io::Environment& environment,
           std::unique_ptr<io::ContainerRuntime> runtime);

  Stage stage() const override { return Stage::kUser; }
  void Prepare(Launch& launch, Done done) override;

 private:
  const std::unique_ptr<io::ContainerRuntime> runtime_;
  DiskQueue queue_;
};

}  // namespace quorate::agent

#endif  // QUORATE_CORE_AGENT_OCI_USER_STEP_H_
