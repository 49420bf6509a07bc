// How a task asks for the HEALTHCHECK of its image.

#ifndef QUORATE_CORE_PROTOCOL_LAUNCH_SPEC_IMAGE_HEALTH_H_
#define QUORATE_CORE_PROTOCOL_LAUNCH_SPEC_IMAGE_HEALTH_H_

#include "core/protocol/api/mesos.pb.h"

namespace quorate::launch_spec {

// The agent replaces a COMMAND health check that has this command with the
// image's. Other fields that are set override those of the image. Where that is
// not supported, the command runs and fails.
inline constexpr char kImageHealthCommand[] =
    "exit 1 # The image's HEALTHCHECK";

inline bool UsesImageHealth(const mesos::v1::TaskInfo& task) {
  return task.health_check().command().value() == kImageHealthCommand;
}

}  // namespace quorate::launch_spec

#endif  // QUORATE_CORE_PROTOCOL_LAUNCH_SPEC_IMAGE_HEALTH_H_
