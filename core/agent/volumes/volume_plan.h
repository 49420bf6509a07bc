// Validates ContainerInfo.volumes and the Docker parameter `volume`.

#ifndef QUORATE_CORE_AGENT_VOLUMES_VOLUME_PLAN_H_
#define QUORATE_CORE_AGENT_VOLUMES_VOLUME_PLAN_H_

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "core/agent/containerizer/launch_step.h"

namespace quorate::agent {

struct VolumePlan {
  enum class Source {
    kHost,           // Must exist.
    kHostOrCreate,   // A missing one becomes a directory, as with Docker.
    kSandbox,        // A missing one becomes a directory.
    kParentSandbox,  // Likewise.
    kSecret,
  };

  Source kind = Source::kHost;
  std::string source;  // A normalized path, or the content of the secret.
  std::string target;  // Normalized. A relative one is in the sandbox.
  bool read_only = false;
};

absl::StatusOr<std::vector<VolumePlan>> PlanVolumes(
    const ContainerConfig& config);

}  // namespace quorate::agent

#endif  // QUORATE_CORE_AGENT_VOLUMES_VOLUME_PLAN_H_
