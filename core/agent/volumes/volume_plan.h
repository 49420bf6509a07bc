// Validates ContainerInfo.volumes, the Docker parameter `volume`, and the paths
// of persistent volumes.

#ifndef QUORATE_CORE_AGENT_VOLUMES_VOLUME_PLAN_H_
#define QUORATE_CORE_AGENT_VOLUMES_VOLUME_PLAN_H_

#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "core/agent/containerizer/launch_step.h"
#include "core/protocol/volumes/file_options.h"
#include "io/sandbox_path.h"

namespace quorate::agent {

struct VolumePlan {
  enum class Source {
    kHost,           // Must exist.
    kHostOrCreate,   // A missing one becomes a directory, as with Docker.
    kSandbox,        // A missing one becomes a directory.
    kParentSandbox,  // A missing one becomes a directory.
    kSecret,
    kNamed,  // The source is the id of a copy.
    kFiles,  // The source is a key of Launch::archives.
  };

  Source kind = Source::kHost;
  std::string source;  // A normalized path, or the content of the secret.
  std::string target;  // Normalized. A relative one is in the sandbox.
  bool read_only = false;
  bool initialize = false;  // These two are as in volumes::Mount.
  bool nocopy = false;
  // Set for kFiles, and for a secret that has a mode or an owner.
  std::optional<volumes::FileOptions> access = std::nullopt;
  std::string subpath = {};  // As in volumes::Mount.
};

absl::StatusOr<std::vector<VolumePlan>> PlanVolumes(
    const ContainerConfig& config);

// One plan of kind kHost for each persistent volume among `resources`. Their
// targets are relative, and none lies inside another.
absl::StatusOr<std::vector<VolumePlan>> PlanPersistentVolumes(
    const std::string& work_dir,
    const std::vector<mesos::v1::Resource>& resources);

// Where `path`, which is relative to the sandbox of a container with
// `resources`, lies in one of its persistent volumes. Absent if it does not.
std::optional<io::SandboxPath> FindInPersistentVolume(
    const std::string& work_dir,
    const std::vector<mesos::v1::Resource>& resources, const std::string& path);

}  // namespace quorate::agent

#endif  // QUORATE_CORE_AGENT_VOLUMES_VOLUME_PLAN_H_
