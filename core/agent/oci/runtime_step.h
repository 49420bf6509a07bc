// The launch step that hands a container with an image to the OCI runtime, and
// starts debug containers inside such a container.

#ifndef QUORATE_CORE_AGENT_OCI_RUNTIME_STEP_H_
#define QUORATE_CORE_AGENT_OCI_RUNTIME_STEP_H_

#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "core/agent/containerizer/launch_step.h"
#include "core/agent/launch_steps/disk_queue.h"
#include "core/agent/launch_steps/options.h"
#include "io/container_runtime.h"
#include "io/environment.h"

namespace quorate::agent {

class RuntimeStep final : public LaunchStep {
 public:
  RuntimeStep(io::Environment& environment, ProvisioningOptions options,
              std::unique_ptr<io::ContainerRuntime> runtime);

  Stage stage() const override { return Stage::kRuntime; }
  std::set<Feature> features() const override {
    return {Feature::kSeccompProfile};
  }
  absl::Status Check(const ContainerConfig& config) const override;
  void Prepare(Launch& launch, Done done) override;
  void PrepareRestart(Launch& launch, Done done) override;
  void Cleanup(const Launch& launch, Done done) override;
  void Recover(const std::vector<Launch*>& live, Done done) override;

 private:
  struct Deletion {
    std::unique_ptr<io::Job> job;
    io::Timer deadline;
  };

  void Run(Launch& launch, Done done);
  void Join(Launch& launch, const Launch& container, Done done);
  // Holds the files of a debug container, below --runtime_dir.
  std::string ProcessDir(const Launch& launch, const Launch& container) const;
  void DeleteState(const std::string& id, Done done);
  void Delete(const std::string& id, Done done);
  void DeleteAll(std::vector<std::string> ids, absl::Status status, Done done);

  io::Clock& clock_;
  const ProvisioningOptions options_;
  const std::unique_ptr<io::ContainerRuntime> runtime_;
  std::map<std::string, Deletion> deletions_;
  DiskQueue queue_;
};

}  // namespace quorate::agent

#endif  // QUORATE_CORE_AGENT_OCI_RUNTIME_STEP_H_
