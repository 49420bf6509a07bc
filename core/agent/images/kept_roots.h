// Hands the files that a Compose service has written outside its volumes to the
// next container of the same replica on this agent.
//
// The bundle of such a container has a file that names its replica and its
// definition. When the replica's last container ends, or is found dead after a
// reboot, its bundle moves to provisioner/kept/REPLICA. It stays there for a
// week, or until the disk runs short.
//
// The calls block. They must all run on one work queue.

#ifndef QUORATE_CORE_AGENT_IMAGES_KEPT_ROOTS_H_
#define QUORATE_CORE_AGENT_IMAGES_KEPT_ROOTS_H_

#include <string>
#include <vector>

#include "core/agent/containerizer/launch_step.h"
#include "core/agent/launch_steps/options.h"
#include "io/disk.h"
#include "io/images.h"

namespace quorate::agent {

// Returns "" for a container whose files end with it.
std::string RootIdentityOf(const ContainerConfig& config,
                           const std::vector<std::string>& layers);

class KeptRoots {
 public:
  KeptRoots(io::Disk& disk, const ProvisioningOptions& options)
      : disk_(disk),
        bundles_(options.BundlesDir()),
        kept_(options.work_dir + "/provisioner/kept") {}

  absl::Status Mount(io::Images& images, const std::vector<std::string>& layers,
                     const std::string& bundle, const std::string& identity);
  // Moves an unmounted bundle away if its files may be needed again.
  absl::Status Keep(const std::string& bundle);
  // Returns whether any bundle is still kept.
  absl::StatusOr<bool> RemoveExpired(io::WallTime now);

 private:
  std::string PlaceOf(const std::string& identity) const;
  // Returns the path of another bundle with the identity, or "".
  absl::StatusOr<std::string> FindTwin(const std::string& bundle,
                                       const std::string& identity);
  bool IsDiskShort();
  absl::Status Discard(const std::string& bundle);

  io::Disk& disk_;
  const std::string bundles_;
  const std::string kept_;
};

}  // namespace quorate::agent

#endif  // QUORATE_CORE_AGENT_IMAGES_KEPT_ROOTS_H_
