#include "prod/cmd/mesos/compose/local_sources.h"

#include <fcntl.h>

#include <cerrno>
#include <filesystem>

#include "core/base/crypto/secret.h"
#include "io/status_macros.h"
#include "prod/cmd/mesos/compose/image_builder.h"
#include "prod/containers/tools/files.h"

namespace quorate::prod {

absl::StatusOr<std::vector<LocalSources::Entry>> LocalSources::List(
    const std::string& directory) {
  namespace fs = std::filesystem;
  std::vector<Entry> entries;
  std::error_code error;
  for (fs::directory_iterator each(directory, error), end;
       !error && each != end; each.increment(error)) {
    const fs::file_status status = each->symlink_status(error);
    entries.push_back({each->path().filename(),
                       fs::is_regular_file(status) ? Entry::Type::kFile
                       : fs::is_directory(status)  ? Entry::Type::kDirectory
                       : fs::is_symlink(status)    ? Entry::Type::kLink
                                                   : Entry::Type::kOther,
                       static_cast<uint32_t>(status.permissions())});
    if (fs::is_symlink(status))
      entries.back().target = fs::read_symlink(*each, error);
    if (error) break;
  }
  if (error) return ErrnoStatus(error.value(), directory);
  return entries;
}

absl::StatusOr<std::string> LocalSources::HashOf(const std::string& file) {
  const UniqueFd input(open(file.c_str(), O_RDONLY | O_CLOEXEC | O_NOFOLLOW));
  if (!input) return ErrnoStatus(errno, file);
  for (std::string hashes;;) {
    ASSIGN_OR_RETURN(const std::string part, ReadAll(input.get(), 1 << 20));
    if (part.empty()) return hashes;
    hashes += crypto::Sha256(part);
  }
}

std::vector<LocalSources::LocalImage> LocalSources::LocalImages(
    const std::string& builder, const cli::compose::Build& build) {
  return ListLocalImages(loop_, builder, build);
}

std::map<std::string, std::string> LocalSources::PullSettingsOfHost() {
  std::map<std::string, std::string> settings = {
      {"registry", AgentFlagOfHost("docker_registry")},
      {"insecure", AgentFlagOfHost("insecure_registries")}};
  std::erase_if(settings, [](const auto& each) { return each.second.empty(); });
  return settings;
}

}  // namespace quorate::prod
