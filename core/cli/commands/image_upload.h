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
// Also records the `fingerprint` of the image's sources, unless that is empty.
absl::StatusOr<std::string> UploadImage(Session& session,
                                        const std::string& repository,
                                        const ExportedImage& image,
                                        const std::string& fingerprint);

// Finds an image that was uploaded with this fingerprint. Of several, it
// prefers `deployed`. NotFound if there is none.
absl::StatusOr<std::string> FindUploadedImage(Session& session,
                                              const std::string& repository,
                                              const std::string& fingerprint,
                                              const std::string& deployed);
// Also renews that image, as an upload does.
absl::StatusOr<std::string> ReuseImage(Session& session,
                                       const std::string& repository,
                                       const std::string& fingerprint,
                                       const std::string& deployed);

// Repeats a GET to the masters for a while, if they are unavailable.
absl::StatusOr<std::string> ReadThroughFailover(Session& session,
                                                const std::string& target);

}  // namespace quorate::cli::commands

#endif  // QUORATE_CORE_CLI_COMMANDS_IMAGE_UPLOAD_H_
