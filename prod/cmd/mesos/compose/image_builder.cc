#include "prod/cmd/mesos/compose/image_builder.h"

#include <unistd.h>

#include <iostream>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "core/cli/compose/names.h"
#include "io/status_macros.h"
#include "prod/containers/tools/tool_runner.h"

namespace quorate::prod {
namespace {

// The builder has the user's variables, and so their logins and their daemon.
absl::StatusOr<std::string> RunBuilder(EventLoop& loop,
                                       std::vector<std::string> arguments,
                                       const std::string& input = "") {
  // An attestation has the time, so that each build would have a new digest.
  ToolCall call = {.arguments = std::move(arguments),
                   .environment = {"BUILDX_NO_DEFAULT_ATTESTATIONS=1"},
                   .input = input,
                   .directory = "."};
  for (char** entry = environ; *entry != nullptr; ++entry)
    call.environment.emplace_back(*entry);
  ToolRunner runner(&loop);
  std::optional<ToolResult> result;
  const std::unique_ptr<io::Job> job =
      runner.Run(call, [&](ToolResult ended) { result = std::move(ended); });
  while (!result) loop.RunOnce();
  if (result->status.ok()) return result->output;
  std::cerr << result->output << result->errors;
  return result->status;
}

}  // namespace

absl::StatusOr<std::string> BuildAndPush(EventLoop& loop,
                                         const std::string& builder,
                                         const std::string& repository,
                                         const cli::compose::Build& build) {
  using cli::compose::IsOneOf;
  absl::StatusOr<std::string> tool =
      FindTool(builder.empty() ? "buildah" : builder);
  if (!tool.ok() && builder.empty()) tool = FindTool("docker");
  if (!tool.ok())
    return absl::NotFoundError(
        "no builder was found; install buildah or docker, or correct "
        "--builder");
  std::vector<std::string> command = {*tool, "build", "--tag=" + repository};
  std::vector<std::string> push = {*tool, "push"};
  if (IsOneOf(cli::compose::BaseName(*tool), {"buildah", "podman"})) {
    // The cache keeps the digest, and Docker's format keeps the HEALTHCHECK.
    command.insert(command.end(), {"--layers", "--format=docker"});
    push.insert(push.end(), {"--quiet", "--digestfile=/dev/stdout"});
    // Docker and the agents need no TLS on loopback either.
    if (IsOneOf(repository.substr(0, repository.find_first_of(":/")),
                {"localhost", "127.0.0.1"}))
      push.emplace_back("--tls-verify=false");
  }
  command.insert(command.end(), build.flags.begin(), build.flags.end());
  command.insert(command.end(), {"--", build.context});
  RETURN_IF_ERROR(RunBuilder(loop, command, build.input).status());
  push.push_back(repository);
  const auto output = RunBuilder(loop, push);
  RETURN_IF_ERROR(output.status());
  constexpr size_t kDigestBytes = 71;
  const size_t at = output->rfind("sha256:");
  if (at == output->npos || output->size() - at < kDigestBytes)
    return absl::UnknownError(*tool +
                              " has not printed the digest that it pushed");
  return absl::StrCat(repository, "@", output->substr(at, kDigestBytes));
}

}  // namespace quorate::prod
