// Refuses an image whose programs this host cannot execute.

#ifndef QUORATE_CORE_AGENT_OCI_ARCHITECTURE_H_
#define QUORATE_CORE_AGENT_OCI_ARCHITECTURE_H_

#include <string>

#include "core/agent/oci/oci_spec.h"
#include "io/disk.h"

namespace quorate::agent {

bool HasEmulator(io::Disk& disk);  // Blocks.

// `platform` is the image's, such as "linux/arm64", and `own` is the host's
// architecture. An image for another one passes if the host has an emulator, or
// if the container's program in `rootfs` was cross-compiled for the host.
// Blocks.
absl::Status CheckArchitecture(io::Disk& disk, const std::string& platform,
                               const std::string& own,
                               const std::string& rootfs,
                               const OciContainer& oci);

}  // namespace quorate::agent

#endif  // QUORATE_CORE_AGENT_OCI_ARCHITECTURE_H_
