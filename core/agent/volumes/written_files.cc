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

constexpr char kCopyFile[] = "/0";
constexpr char kOriginalSuffix[] = ".original";
constexpr char kAccessFile[] = "/access";
constexpr char kLastTaskFile[] = "/task";
constexpr char kUnusedMarker[] = "/unused";
constexpr io::Duration kWrittenRetention = std::chrono::days(7);
constexpr size_t kMaxReadableReplicaBytes = 100;

std::string ReadableReplica(const std::string& replica) {
  return absl::StrReplaceAll(absl::StripPrefix(replica, "/")
                                 .substr(0, kMaxReadableReplicaBytes),
                             {{"/", "_"}, {" ", "-"}}) +
         ".";
}

std::string NameOfCopies(const FileWriter& writer, const std::string& key) {
  constexpr size_t kDigestDigits = 32;
  const std::string digest = volumes::DigestOfArchive(
      absl::StrCat(writer.framework_id, "\n", writer.replica, "\n", key));
  return ReadableReplica(writer.replica) +
         digest.substr(digest.size() - kDigestDigits);
}

std::string KeyOfUpload(const VolumePlan& upload) {
  return absl::StrCat(upload.target, "\n", upload.source);
}

// Up to release 3.5, all copies of one definition shared a directory, which has
// no kAccessFile. Returns the path of the copy with this record that the
// replica has used last, or "".
absl::StatusOr<std::string> FindCopyOfDefinition(io::Disk& disk,
                                                 const FileWriter& writer,
                                                 const std::string& record) {
  ASSIGN_OR_RETURN(const auto names, ListIfPresent(disk, writer.root));
  std::pair<io::WallTime, std::string> latest = {io::WallTime::min(), ""};
  for (const std::string& name : names) {
    // A shortened name may be that of another replica.
    if (writer.replica.size() > kMaxReadableReplicaBytes ||
        name.substr(0, name.rfind('.') + 1) != ReadableReplica(writer.replica))
      continue;
    const std::string directory = absl::StrCat(writer.root, "/", name);
    ASSIGN_OR_RETURN(const auto task,
                     ReadIfPresent(disk, directory + kLastTaskFile));
    ASSIGN_OR_RETURN(const auto files, disk.List(directory));
    if (!task.starts_with(writer.framework_id + " ") ||
        std::ranges::count(files, absl::StripPrefix(kAccessFile, "/")) > 0)
      continue;
    ASSIGN_OR_RETURN(const auto used, disk.Stat(directory + kLastTaskFile));
    for (const std::string& file : files) {
      const std::string path = absl::StrCat(directory, "/", file);
      ASSIGN_OR_RETURN(const auto own,
                       ReadIfPresent(disk, path + kOriginalSuffix));
      if (own == record) latest = std::max(latest, {used.modified, path});
    }
  }
  return latest.second;
}

// The former container may still run, and mount its path again in a restart.
absl::Status TakeOverCopy(io::Disk& disk, const std::string& former,
                          const std::string& path, const std::string& record) {
  RETURN_IF_ERROR(disk.WriteFileDurably(path + kOriginalSuffix, record));
  RETURN_IF_ERROR(disk.Rename(former, path));
  RETURN_IF_ERROR(disk.SyncDirectory(path.substr(0, path.rfind('/'))));
  RETURN_IF_ERROR(disk.Remove(former + kOriginalSuffix));
  RETURN_IF_ERROR(disk.SyncDirectory(former.substr(0, former.rfind('/'))));
  return disk.Symlink(path, former);
}

absl::Status CreateCopy(io::Disk& disk, const FileWriter& writer,
                        const WritableFile& file, const std::string& path) {
  // A task cannot sync the names of the directories around its file.
  RETURN_IF_ERROR(
      disk.SyncDirectory(writer.root.substr(0, writer.root.rfind('/'))));
  RETURN_IF_ERROR(disk.SyncDirectory(writer.root));
  const std::string record = absl::StrCat(
      volumes::DigestOfArchive(file.content), " ", file.upload.target);
  ASSIGN_OR_RETURN(const std::string former,
                   FindCopyOfDefinition(disk, writer, record));
  if (!former.empty()) return TakeOverCopy(disk, former, path, record);
  // The record comes last, so that half a copy never passes for a change.
  RETURN_IF_ERROR(disk.WriteFileDurably(path, file.content));
  return disk.WriteFileDurably(path + kOriginalSuffix, record);
}

absl::Status AddChangedCopies(io::Disk& disk, const std::string& directory,
                              std::vector<std::string>& targets) {
  ASSIGN_OR_RETURN(const auto names, ListIfPresent(disk, directory));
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
  return absl::OkStatus();
}

absl::Status SweepWrittenDirectory(io::Disk& disk, const std::string& directory,
                                   io::WallTime now) {
  if (const auto marker = disk.Stat(directory + kUnusedMarker); marker.ok()) {
    return now - marker->modified < kWrittenRetention
               ? absl::OkStatus()
               : disk.RemoveTree(directory);
  }
  std::vector<std::string> written;
  RETURN_IF_ERROR(AddChangedCopies(disk, directory, written));
  return written.empty() ? disk.RemoveTree(directory)
                         : WriteFile(disk, directory + kUnusedMarker, "");
}

}  // namespace

FileWriter FileWriter::Of(const ContainerConfig& config,
                          const std::string& root) {
  if (!config.service || config.service->replica().empty()) return {};
  // Such a task has the id of its executor.
  return {.root = root,
          .framework_id = config.environment.at("MESOS_FRAMEWORK_ID"),
          .task_id = config.environment.at("MESOS_EXECUTOR_ID"),
          .replica = config.service->replica()};
}

std::string FileWriter::DirectoryFor(const VolumePlan& upload) const {
  return absl::StrCat(root, "/", NameOfCopies(*this, KeyOfUpload(upload)));
}

std::vector<std::string> WrittenDirectoriesOf(const ContainerConfig& config) {
  const FileWriter writer = FileWriter::Of(config, "");
  if (writer.replica.empty()) return {};
  // A container that release 3.5 has started uses the first.
  std::vector<std::string> names = {
      NameOfCopies(writer, config.service->definition())};
  // A container whose plan fails has mounted nothing.
  for (const VolumePlan& plan :
       PlanVolumes(config).value_or(std::vector<VolumePlan>())) {
    if (plan.kind == VolumePlan::Source::kFiles && !plan.read_only)
      names.push_back(NameOfCopies(writer, KeyOfUpload(plan)));
  }
  return names;
}

absl::StatusOr<std::string> ProvideWritableFile(io::Disk& disk,
                                                const FileWriter& writer,
                                                const WritableFile& file) {
  const std::string directory = writer.DirectoryFor(file.upload);
  const std::string path = directory + kCopyFile;
  RETURN_IF_ERROR(RemoveIfPresent(disk, directory + kUnusedMarker));
  absl::Status found = disk.Stat(path + kOriginalSuffix).status();
  found.Update(disk.Stat(path).status());
  const bool is_new = absl::IsNotFound(found);
  RETURN_IF_ERROR(is_new ? CreateCopy(disk, writer, file, path) : found);
  // An owner or a mode that a container has set stays, unless the definition
  // asks for another than before.
  const auto options = file.upload.access.value_or(volumes::FileOptions());
  const std::string access = absl::StrCat(options.mode.value_or(0), " ",
                                          options.uid, " ", options.gid);
  ASSIGN_OR_RETURN(const auto earlier,
                   ReadIfPresent(disk, directory + kAccessFile));
  if (is_new || earlier != access) {
    RETURN_IF_ERROR(file.set_access(path));
    RETURN_IF_ERROR(disk.WriteFileDurably(directory + kAccessFile, access));
  }
  RETURN_IF_ERROR(disk.WriteFileDurably(
      directory + kLastTaskFile,
      absl::StrCat(writer.framework_id, " ", writer.task_id)));
  return path;
}

absl::StatusOr<std::vector<std::string>> FindWrittenFiles(
    io::Disk& disk, const std::string& root,
    const std::vector<std::string>& names) {
  std::vector<std::string> targets;
  for (const std::string& name : names)
    RETURN_IF_ERROR(
        AddChangedCopies(disk, absl::StrCat(root, "/", name), targets));
  return targets;
}

absl::StatusOr<std::vector<std::string>> FindFilesLeftBy(
    io::Disk& disk, const std::string& root, const std::string& framework_id,
    const std::string& task_id) {
  ASSIGN_OR_RETURN(const auto names, ListIfPresent(disk, root));
  std::vector<std::string> left;
  for (const std::string& name : names) {
    ASSIGN_OR_RETURN(
        const auto last,
        ReadIfPresent(disk, absl::StrCat(root, "/", name, kLastTaskFile)));
    if (last == absl::StrCat(framework_id, " ", task_id)) left.push_back(name);
  }
  return FindWrittenFiles(disk, root, left);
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
