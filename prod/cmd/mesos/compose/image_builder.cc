#include "prod/cmd/mesos/compose/image_builder.h"

#include <fcntl.h>
#include <unistd.h>

#include <cerrno>
#include <cstdlib>
#include <filesystem>
#include <iostream>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "core/cli/compose/names.h"
#include "io/status_macros.h"
#include "prod/containers/tools/files.h"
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

struct Builder {
  std::vector<std::string> With(std::vector<std::string> words) const {
    words.insert(words.begin(), command.begin(), command.end());
    return words;
  }

  std::vector<std::string> command;
  bool is_buildah = false;  // Podman counts too.
};

// The two variables give a follower's builds their own store and their limits.
absl::StatusOr<Builder> BuildImage(EventLoop& loop, const std::string& name,
                                   const std::string& repository,
                                   const cli::compose::Build& build) {
  absl::StatusOr<std::string> tool = FindTool(name.empty() ? "buildah" : name);
  const char* store = std::getenv("QUORATE_BUILDAH_STORE");
  if (!tool.ok() && store != nullptr)
    return absl::NotFoundError("install the package buildah on all hosts");
  if (!tool.ok() && name.empty()) tool = FindTool("docker");
  if (!tool.ok())
    return absl::NotFoundError(
        "no builder was found; install buildah or docker, or correct "
        "--builder");
  Builder builder = {{*tool},
                     cli::compose::IsOneOf(cli::compose::BaseName(*tool),
                                           {"buildah", "podman"})};
  if (store != nullptr)
    builder.command = builder.With({absl::StrCat("--root=", store),
                                    absl::StrCat("--runroot=", store, "/run")});
  std::vector<std::string> command =
      builder.With({"build", "--tag=" + repository});
  // The cache keeps the digest, and Docker's format keeps the HEALTHCHECK.
  if (builder.is_buildah)
    command.insert(command.end(), {"--layers", "--format=docker"});
  if (const char* flags = std::getenv("QUORATE_BUILD_FLAGS")) {
    for (const absl::string_view flag : absl::StrSplit(flags, ' '))
      command.emplace_back(flag);
  }
  command.insert(command.end(), build.flags.begin(), build.flags.end());
  command.insert(command.end(), {"--", build.context});
  RETURN_IF_ERROR(RunBuilder(loop, command, build.input).status());
  return builder;
}

// An uncompressed layer has the same digest wherever it was exported.
absl::Status ExportImage(EventLoop& loop, const Builder& builder,
                         const std::string& repository,
                         const std::string& directory) {
  const std::string target = "dir:" + directory + "/image";
  if (builder.is_buildah) {
    std::vector<std::string> push = builder.With({"push", "--quiet"});
    if (cli::compose::BaseName(push[0]) == "buildah")
      push.emplace_back("--disable-compression");
    push.insert(push.end(), {repository, target});
    return RunBuilder(loop, push).status();
  }
  const auto skopeo = FindTool("skopeo");
  if (!skopeo.ok())
    return absl::NotFoundError(
        "an image from docker reaches the masters through skopeo; install it, "
        "or add --registry=HOST[/PATH]");
  const std::string archive = directory + "/image.tar";
  RETURN_IF_ERROR(RunBuilder(loop, builder.With({"save", "--output=" + archive,
                                                 repository + ":latest"}))
                      .status());
  return RunBuilder(loop, {*skopeo, "copy", "--quiet",
                           "docker-archive:" + archive, target})
      .status();
}

absl::StatusOr<cli::commands::ExportedImage> OpenImage(
    const std::string& directory) {
  const auto files = std::make_shared<std::map<std::string, UniqueFd>>();
  std::error_code error;
  for (std::filesystem::directory_iterator each(directory, error), end;
       !error && each != end; each.increment(error)) {
    (*files)[each->path().filename()].reset(
        open(each->path().c_str(), O_RDONLY | O_CLOEXEC));
  }
  if (error) return ErrnoStatus(error.value(), directory);
  ASSIGN_OR_RETURN(std::string manifest,
                   ReadAll((*files)["manifest.json"].get(), 4 << 20));
  return cli::commands::ExportedImage{
      std::move(manifest),
      [files](const std::string& digest, uint64_t offset,
              size_t length) -> absl::StatusOr<std::string> {
        const int file = (*files)[digest.substr(digest.find(':') + 1)].get();
        std::string bytes(length, '\0');
        if (pread(file, bytes.data(), length, static_cast<off_t>(offset)) ==
            static_cast<ssize_t>(length))
          return bytes;
        return absl::DataLossError("cannot read the exported layer " + digest);
      }};
}

}  // namespace

absl::StatusOr<cli::commands::ExportedImage> BuildAndExport(
    EventLoop& loop, const std::string& builder, const std::string& repository,
    const cli::compose::Build& build) {
  ASSIGN_OR_RETURN(const Builder tool,
                   BuildImage(loop, builder, repository, build));
  const char* parent = std::getenv("TMPDIR");
  std::string directory =
      absl::StrCat(parent != nullptr && *parent != '\0' ? parent : "/var/tmp",
                   "/mesos-image.XXXXXX");
  if (mkdtemp(directory.data()) == nullptr)
    return ErrnoStatus(errno, directory);
  const absl::Status exported = ExportImage(loop, tool, repository, directory);
  auto image = exported.ok() ? OpenImage(directory + "/image") : exported;
  std::error_code error;
  std::filesystem::remove_all(directory, error);
  if (error && image.ok()) return ErrnoStatus(error.value(), directory);
  return image;
}

absl::StatusOr<std::string> BuildAndPush(EventLoop& loop,
                                         const std::string& builder,
                                         const std::string& repository,
                                         const cli::compose::Build& build) {
  ASSIGN_OR_RETURN(const Builder tool,
                   BuildImage(loop, builder, repository, build));
  std::vector<std::string> push = tool.With({"push"});
  if (tool.is_buildah) {
    push.insert(push.end(), {"--quiet", "--digestfile=/dev/stdout"});
    // Docker and the agents need no TLS on loopback either.
    if (cli::compose::IsOneOf(
            repository.substr(0, repository.find_first_of(":/")),
            {"localhost", "127.0.0.1"}))
      push.emplace_back("--tls-verify=false");
  }
  push.push_back(repository);
  const auto output = RunBuilder(loop, push);
  RETURN_IF_ERROR(output.status());
  constexpr size_t kDigestBytes = 71;
  const size_t at = output->rfind("sha256:");
  if (at == output->npos || output->size() - at < kDigestBytes)
    return absl::UnknownError(push[0] +
                              " has not printed the digest that it pushed");
  return absl::StrCat(repository, "@", output->substr(at, kDigestBytes));
}

}  // namespace quorate::prod
