// The launch step that puts persistent volumes into a container's sandbox: as
// bind mounts if the container has an image, and otherwise as symbolic links,
// which need no privileges and can be added to a running executor.

#ifndef QUORATE_CORE_AGENT_VOLUMES_PERSISTENT_VOLUME_STEP_H_
#define QUORATE_CORE_AGENT_VOLUMES_PERSISTENT_VOLUME_STEP_H_

#include <memory>
#include <set>
#include <string>
#include <vector>

#include "core/agent/containerizer/launch_step.h"
#include "core/agent/launch_steps/disk_queue.h"
#include "io/environment.h"
#include "io/volume_links.h"

namespace quorate::agent {

class PersistentVolumeStep final : public LaunchStep {
 public:
  PersistentVolumeStep(io::Environment& environment, std::string work_dir,
                       std::unique_ptr<io::VolumeLinks> links);

  Stage stage() const override { return Stage::kVolumes; }
  std::set<Feature> features() const override {
    return {Feature::kPersistentVolumes};
  }
  absl::Status Check(const ContainerConfig& config) const override;
  void Prepare(Launch& launch, Done done) override;
  void UpdateVolumes(const Launch& launch,
                     const std::vector<mesos::v1::Resource>& before,
                     Done done) override;

 private:
  // Sets the owners of `config.volumes`, and updates the links.
  void Provide(const Launch& launch,
               const std::vector<mesos::v1::Resource>& before, Done done);

  const std::string work_dir_;
  const std::unique_ptr<io::VolumeLinks> links_;
  DiskQueue queue_;
};

}  // namespace quorate::agent

#endif  // QUORATE_CORE_AGENT_VOLUMES_PERSISTENT_VOLUME_STEP_H_
