// The VOLUMEs of an image whose files would end with the container.

#ifndef QUORATE_CORE_AGENT_OCI_IMAGE_VOLUMES_H_
#define QUORATE_CORE_AGENT_OCI_IMAGE_VOLUMES_H_

#include <string>

#include "absl/status/statusor.h"
#include "core/agent/oci/container_plan.h"

namespace quorate::agent {

// Whether one of the task's mounts provides `path`.
bool IsMounted(const OciContainer& oci, const std::string& path);

// Returns the VOLUMEs that nothing mounts, as a printable list. Places for
// scratch files, such as /tmp, do not count.
//
// Fails if the task's app has the label QUORATE_IMAGE_VOLUMES=require-mount,
// and keeps nothing in any VOLUME. One mount is enough, because many images
// declare further VOLUMEs that most users never write to.
absl::StatusOr<std::string> CheckImageVolumes(const StoredImage& image,
                                              const OciContainer& oci);

}  // namespace quorate::agent

#endif  // QUORATE_CORE_AGENT_OCI_IMAGE_VOLUMES_H_
