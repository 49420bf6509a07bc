#include "core/agent/volumes/written_files.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "core/agent/containerizer/launch_step.h"
#include "core/agent/launch_steps/disk_queue.h"
#include "core/launch_spec/service.pb.h"
#include "core/volume_protocol/files/archive.h"
#include "io/status_macros.h"

namespace quorate::agent {
namespace {

constexpr char kOriginalSuffix[] = ".original";
constexpr char kLastTaskFile[] = "/task";
constexpr char kUnusedMarker[] = "/unused";
constexpr io::Duration kWrittenRetention = std::chrono::days(7);

absl::Status SweepWrittenDirectory(io::Disk& disk, const std::string& directory,
                                   io::WallTime now) {
  if (const auto marker = disk.Stat(directory + kUnusedMarker); marker.ok()) {
    return now - marker->modified < kWrittenRetention
               ? absl::OkStatus()
               : disk.RemoveTree(directory);
  }
  ASSIGN_OR_RETURN(const auto written, FindWrittenFiles(disk, directory));
  return written.empty() ? disk.RemoveTree(directory)
                         : WriteFile(disk, directory + kUnusedMarker, "");
}

}  // namespace

std::string WrittenDirectoryOf(const ContainerConfig& config) {
  constexpr size_t kMaxReadableBytes = 100;
  constexpr size_t kDigestDigits = 32;
  if (!config.service || config.service->replica().empty()) return "";
  const std::string& replica = config.service->replica();
  const std::string digest = volumes::DigestOfArchive(
      absl::StrCat(config.environment.at("MESOS_FRAMEWORK_ID"), "\n", replica,
                   "\n", config.service->definition()));
  return absl::StrCat(
      absl::StrReplaceAll(
          absl::StripPrefix(replica, "/").substr(0, kMaxReadableBytes),
          {{"/", "_"}, {" ", "-"}}),
      ".", digest.substr(digest.size() - kDigestDigits));
}

absl::Status ProvideWritableFile(
    io::Disk& disk, const WritableFile& file,
    const std::function<absl::Status(const std::string&)>& set_access) {
  const std::string path = absl::StrCat(file.directory, "/", file.name);
  RETURN_IF_ERROR(RemoveIfPresent(disk, file.directory + kUnusedMarker));
  RETURN_IF_ERROR(disk.WriteFileDurably(
      file.directory + kLastTaskFile,
      absl::StrCat(file.framework_id, " ", file.task_id)));
  absl::Status found = disk.Stat(path + kOriginalSuffix).status();
  found.Update(disk.Stat(path).status());
  if (!absl::IsNotFound(found)) return found;
  // A task cannot sync the names of the directories around its file.
  const std::string root = file.directory.substr(0, file.directory.rfind('/'));
  RETURN_IF_ERROR(disk.SyncDirectory(root.substr(0, root.rfind('/'))));
  RETURN_IF_ERROR(disk.SyncDirectory(root));
  // The record comes last, so that half a copy never passes for a change.
  RETURN_IF_ERROR(disk.WriteFileDurably(path, file.content));
  RETURN_IF_ERROR(set_access(path));
  return disk.WriteFileDurably(
      path + kOriginalSuffix,
      absl::StrCat(volumes::DigestOfArchive(file.content), " ", file.target));
}

absl::StatusOr<std::vector<std::string>> FindWrittenFiles(
    io::Disk& disk, const std::string& directory) {
  ASSIGN_OR_RETURN(const auto names, ListIfPresent(disk, directory));
  std::vector<std::string> targets;
  for (const std::string& name : names) {
    if (std::ranges::count(names, name + kOriginalSuffix) == 0) continue;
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

absl::StatusOr<std::vector<std::string>> FindFilesLeftBy(
    io::Disk& disk, const std::string& root, const std::string& framework_id,
    const std::string& task_id) {
  ASSIGN_OR_RETURN(const auto names, ListIfPresent(disk, root));
  for (const std::string& name : names) {
    const std::string directory = absl::StrCat(root, "/", name);
    ASSIGN_OR_RETURN(const auto last,
                     ReadIfPresent(disk, directory + kLastTaskFile));
    if (last == absl::StrCat(framework_id, " ", task_id))
      return FindWrittenFiles(disk, directory);
  }
  return std::vector<std::string>();
}

absl::Status SweepWrittenFiles(io::Disk& disk, const std::string& root,
                               const std::set<std::string>& in_use,
                               io::WallTime now) {
  ASSIGN_OR_RETURN(const auto names, ListIfPresent(disk, root));
  absl::Status status;
  for (const std::string& name : names) {
    if (in_use.contains(name)) continue;
    status.Update(
        SweepWrittenDirectory(disk, absl::StrCat(root, "/", name), now));
  }
  return status;
}

}  // namespace quorate::agent
