// Sends a built image to the masters.

#ifndef QUORATE_CORE_CLI_COMMANDS_IMAGE_UPLOAD_H_
#define QUORATE_CORE_CLI_COMMANDS_IMAGE_UPLOAD_H_

#include <string>

#include "core/cli/commands/session.h"

namespace quorate::cli::commands {

// Sends the layers that the project lacks, and waits until a majority of the
// masters has the image. Goes on through a failover. `repository` is
// "built.internal/PROJECT/SERVICE", and the result adds the digest.
absl::StatusOr<std::string> UploadImage(Session& session,
                                        const std::string& repository,
                                        const ExportedImage& image);

}  // namespace quorate::cli::commands

#endif  // QUORATE_CORE_CLI_COMMANDS_IMAGE_UPLOAD_H_
