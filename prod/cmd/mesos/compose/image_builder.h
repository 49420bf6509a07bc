// Builds and pushes an image with the user's buildah or docker.

#ifndef QUORATE_PROD_CMD_MESOS_COMPOSE_IMAGE_BUILDER_H_
#define QUORATE_PROD_CMD_MESOS_COMPOSE_IMAGE_BUILDER_H_

#include <set>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "core/cli/commands/shell.h"
#include "core/definitions/compose/build_sources.h"
#include "core/definitions/compose/translate.h"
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

// The content of that file in /etc/mesos-agent, or "" if it cannot be read.
std::string AgentFlagOfHost(const std::string& name);

// See BuildSources::LocalImages.
std::vector<cli::compose::BuildSources::LocalImage> ListLocalImages(
    EventLoop& loop, const std::string& builder,
    const cli::compose::Build& build);
// The names, without tags, of those that surely are in no registry.
std::set<std::string> ListUnpublishedImages(EventLoop& loop,
                                            const std::string& builder);

}  // namespace quorate::prod

#endif  // QUORATE_PROD_CMD_MESOS_COMPOSE_IMAGE_BUILDER_H_
