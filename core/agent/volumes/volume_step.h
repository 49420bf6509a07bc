// The launch step that creates the sources and mount points of volumes, and
// adds the mounts to the launch.

#ifndef QUORATE_CORE_AGENT_VOLUMES_VOLUME_STEP_H_
#define QUORATE_CORE_AGENT_VOLUMES_VOLUME_STEP_H_

#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "core/agent/containerizer/launch_step.h"
#include "core/agent/launch_steps/disk_queue.h"
#include "io/environment.h"
#include "io/volumes.h"

namespace quorate::agent {

class VolumeStep final : public LaunchStep {
 public:
  // Secrets are kept below `runtime_dir`, which is normally in memory.
  // `work_dir` locates persistent volumes.
  VolumeStep(io::Environment& environment, const std::string& runtime_dir,
             std::unique_ptr<io::Volumes> volumes, std::string work_dir = "");

  Stage stage() const override { return Stage::kVolumes; }
  std::set<Feature> features() const override { return {Feature::kVolumes}; }
  absl::Status Check(const ContainerConfig& config) const override;
  void Prepare(Launch& launch, Done done) override;
  void Cleanup(const Launch& launch, Done done) override;
  void Recover(const std::vector<Launch*>& live, Done done) override;

 private:
  void MakeMounts(Launch& launch, Done done);
  void SweepWritten();

  io::Clock& clock_;
  const std::string secrets_dir_;
  // For uploaded files. The runtime directory may not allow programs.
  const std::string files_dir_;
  const std::string written_dir_;
  const std::string work_dir_;
  const std::unique_ptr<io::Volumes> volumes_;
  // The deadlines of checks, by container.
  std::map<std::string, io::Timer> deadlines_;
  // The names of the directories in `written_dir_`, by container.
  std::map<std::string, std::vector<std::string>> written_;
  DiskQueue queue_;
  // A file server that is down must not block the launches that do not need it.
  DiskQueue shared_paths_queue_;
};

}  // namespace quorate::agent

#endif  // QUORATE_CORE_AGENT_VOLUMES_VOLUME_STEP_H_
