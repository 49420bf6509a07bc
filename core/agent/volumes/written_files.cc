#include "core/agent/volumes/written_files.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "core/agent/launch_steps/disk_queue.h"
#include "core/volume_protocol/files/archive.h"
#include "io/status_macros.h"

namespace quorate::agent {
namespace {

constexpr char kOriginalSuffix[] = ".original";

}  // namespace

absl::Status RecordWritableFile(io::Disk& disk, const std::string& path,
                                const std::string& content,
                                const std::string& target) {
  return WriteFile(
      disk, path + kOriginalSuffix,
      absl::StrCat(volumes::DigestOfArchive(content), " ", target));
}

absl::StatusOr<std::vector<std::string>> FindWrittenFiles(
    io::Disk& disk, const std::string& directory) {
  ASSIGN_OR_RETURN(const auto names, ListIfPresent(disk, directory));
  std::vector<std::string> targets;
  for (absl::string_view name : names) {
    if (!absl::ConsumeSuffix(&name, kOriginalSuffix)) continue;
    const std::string path = absl::StrCat(directory, "/", name);
    ASSIGN_OR_RETURN(const auto record, disk.ReadFile(path + kOriginalSuffix));
    const std::pair<std::string, std::string> original =
        absl::StrSplit(record, absl::MaxSplits(' ', 1));
    ASSIGN_OR_RETURN(const auto file, disk.Open(path, io::Disk::Mode::kRead));
    ASSIGN_OR_RETURN(const uint64_t size, file->Size());
    std::string content;
    RETURN_IF_ERROR(file->ReadAt(
        0, std::min<uint64_t>(size, volumes::kMaxFileBytes + 1), &content));
    if (volumes::DigestOfArchive(content) != original.first)
      targets.push_back(original.second);
  }
  return targets;
}

}  // namespace quorate::agent
