// Builds and pushes an image with the user's buildah or docker.

#ifndef QUORATE_PROD_CMD_MESOS_COMPOSE_IMAGE_BUILDER_H_
#define QUORATE_PROD_CMD_MESOS_COMPOSE_IMAGE_BUILDER_H_

#include <set>
#include <string>

#include "absl/status/statusor.h"
#include "core/cli/commands/shell.h"
#include "core/cli/compose/translate.h"
#include "prod/event_loop.h"

namespace quorate::prod {

// Returns "REPOSITORY@sha256:...". `builder` is a program's name or path; if it
// is empty, the Dockerfile decides between buildah and docker.
absl::StatusOr<std::string> BuildAndPush(EventLoop& loop,
                                         const std::string& builder,
                                         const std::string& repository,
                                         const cli::compose::Build& build);

// The layers are in files without names, which end with the result.
absl::StatusOr<cli::commands::ExportedImage> BuildAndExport(
    EventLoop& loop, const std::string& builder, const std::string& repository,
    const cli::compose::Build& build);

// See BuildSources::UnpublishedImages.
std::set<std::string> ListUnpublishedImages(EventLoop& loop,
                                            const std::string& builder);

}  // namespace quorate::prod

#endif  // QUORATE_PROD_CMD_MESOS_COMPOSE_IMAGE_BUILDER_H_
