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
#include "core/protocol/launch_spec/service.pb.h"
#include "core/protocol/volumes/archive.h"
#include "io/status_macros.h"

namespace quorate::agent {
namespace {

constexpr char kCopyFile[] = "/0";
constexpr char kOriginalSuffix[] = ".original";
constexpr char kAccessFile[] = "/access";
constexpr char kLastTaskFile[] = "/task";
// Only a private copy has this file, with the digest of its first content.
constexpr char kBaseFile[] = "/base";
constexpr char kPrivateSeparator[] = "+";
// A changed copy that no container uses has this file. Its content is kReplaced
// once the replica has run without the copy.
constexpr char kUnusedMarker[] = "/unused";
constexpr char kReplaced[] = "replaced";
constexpr io::Duration kWrittenRetention = std::chrono::days(7);
constexpr size_t kMaxReadableReplicaBytes = 100;

std::string ReadableReplica(const std::string& replica) {
  return absl::StrReplaceAll(absl::StripPrefix(replica, "/")
                                 .substr(0, kMaxReadableReplicaBytes),
                             {{"/", "_"}, {" ", "-"}}) +
         ".";
}

std::string ShortDigest(const std::string& text) {
  constexpr size_t kDigestDigits = 32;
  const std::string digest = volumes::DigestOfArchive(text);
  return digest.substr(digest.size() - kDigestDigits);
}

std::string NameOfCopies(const FileWriter& writer, const std::string& key) {
  return ReadableReplica(writer.replica) +
         ShortDigest(absl::StrCat(writer.framework_id, "\n", writer.replica,
                                  "\n", key));
}

std::string PrivateName(const FileWriter& writer, const std::string& shared) {
  return absl::StrCat(shared, kPrivateSeparator,
                      ShortDigest(writer.definition));
}

absl::StatusOr<bool> Exists(io::Disk& disk, const std::string& path) {
  const absl::Status found = disk.Stat(path).status();
  if (!found.ok() && !absl::IsNotFound(found)) return found;
  return found.ok();
}

// The content of a file that has outgrown an upload is cut after one more byte.
absl::StatusOr<std::string> ReadCopy(io::Disk& disk, const std::string& path) {
  ASSIGN_OR_RETURN(const auto file, disk.Open(path, io::Disk::Mode::kRead));
  ASSIGN_OR_RETURN(const uint64_t size, file->Size());
  std::string content;
  RETURN_IF_ERROR(file->ReadAt(
      0, std::min<uint64_t>(size, volumes::kMaxFileBytes + 1), &content));
  return content;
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
  const std::string directory = path.substr(0, path.rfind('/'));
  ASSIGN_OR_RETURN(
      const auto task,
      disk.ReadFile(former.substr(0, former.rfind('/')) + kLastTaskFile));
  RETURN_IF_ERROR(disk.WriteFileDurably(directory + kLastTaskFile, task));
  RETURN_IF_ERROR(disk.WriteFileDurably(path + kOriginalSuffix, record));
  RETURN_IF_ERROR(disk.Rename(former, path));
  RETURN_IF_ERROR(disk.SyncDirectory(directory));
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

// Whether a container of another definition than that of the directory `own`
// has the replica's copy. One that has no private copy does.
absl::StatusOr<bool> IsHeldByOther(io::Disk& disk, const std::string& root,
                                   const std::set<std::string>& in_use,
                                   const std::string& own) {
  const std::string prefix = own.substr(0, own.rfind(kPrivateSeparator) + 1);
  for (auto name = in_use.lower_bound(prefix);
       name != in_use.end() && name->starts_with(prefix); ++name) {
    if (*name == own) continue;
    ASSIGN_OR_RETURN(const bool is_private,
                     Exists(disk, absl::StrCat(root, "/", *name, kBaseFile)));
    if (!is_private) return true;
  }
  return false;
}

// No container gets the copy again, and the sweep keeps it if it has changed.
absl::Status LeaveBehind(io::Disk& disk, const std::string& directory) {
  ASSIGN_OR_RETURN(const auto task,
                   ReadIfPresent(disk, directory + kLastTaskFile));
  return disk.Rename(directory,
                     absl::StrCat(directory, "-", ShortDigest(task)));
}

// Whether the copy in `directory` has the content that the private copy in
// `own` began with. A missing copy counts, since it has nothing to lose.
absl::StatusOr<bool> HasBaseOf(io::Disk& disk, const std::string& own,
                               const std::string& directory) {
  ASSIGN_OR_RETURN(const auto base, disk.ReadFile(own + kBaseFile));
  const auto content = ReadCopy(disk, directory + kCopyFile);
  if (absl::IsNotFound(content.status())) return true;
  RETURN_IF_ERROR(content.status());
  return volumes::DigestOfArchive(*content) == base;
}

absl::Status CreatePrivateCopy(io::Disk& disk, const WritableFile& file,
                               const std::string& shared,
                               const std::string& own) {
  ASSIGN_OR_RETURN(const auto content, ReadCopy(disk, shared + kCopyFile));
  if (content.size() > volumes::kMaxFileBytes)
    return absl::FailedPreconditionError(
        "the previous instance still writes to this file, which is too large "
        "to copy; deploy again, which will stop that instance first");
  ASSIGN_OR_RETURN(const auto record,
                   disk.ReadFile(shared + kCopyFile + kOriginalSuffix));
  RETURN_IF_ERROR(RemoveIfPresent(disk, own));
  RETURN_IF_ERROR(file.make_directory(own));
  RETURN_IF_ERROR(disk.SyncDirectory(own.substr(0, own.rfind('/'))));
  RETURN_IF_ERROR(disk.WriteFileDurably(own + kCopyFile, content));
  RETURN_IF_ERROR(
      disk.WriteFileDurably(own + kCopyFile + kOriginalSuffix, record));
  return disk.WriteFileDurably(own + kBaseFile,
                               volumes::DigestOfArchive(content));
}

// Returns whether the private copy now has all changes of the replica's copy.
absl::StatusOr<bool> PassOnChanges(io::Disk& disk, const std::string& shared,
                                   const std::string& own) {
  ASSIGN_OR_RETURN(const bool has_none, HasBaseOf(disk, own, shared));
  if (has_none) return true;
  ASSIGN_OR_RETURN(const auto content, ReadCopy(disk, shared + kCopyFile));
  ASSIGN_OR_RETURN(const bool is_unchanged, HasBaseOf(disk, own, own));
  if (!is_unchanged || content.size() > volumes::kMaxFileBytes) return false;
  // A container has mounted the inode, so a new file would not reach it.
  ASSIGN_OR_RETURN(const auto file,
                   disk.Open(own + kCopyFile, io::Disk::Mode::kReadWrite));
  RETURN_IF_ERROR(file->WriteAt(0, content));
  RETURN_IF_ERROR(file->Truncate(content.size()));
  RETURN_IF_ERROR(file->Sync());
  return true;
}

// Makes the private copy in `own` the replica's. Its container mounts the
// former path again in a restart.
absl::Status Promote(io::Disk& disk, const std::string& own) {
  const std::string shared = own.substr(0, own.rfind(kPrivateSeparator));
  ASSIGN_OR_RETURN(const bool has_all, PassOnChanges(disk, shared, own));
  RETURN_IF_ERROR(has_all ? RemoveIfPresent(disk, shared)
                          : LeaveBehind(disk, shared));
  RETURN_IF_ERROR(disk.Rename(own, shared));
  RETURN_IF_ERROR(disk.SyncDirectory(own.substr(0, own.rfind('/'))));
  RETURN_IF_ERROR(disk.Remove(shared + kBaseFile));
  RETURN_IF_ERROR(disk.MakeDirectories(own));
  return disk.Symlink(shared + kCopyFile, own + kCopyFile);
}

absl::Status PromoteIfDue(io::Disk& disk, const std::string& root,
                          const std::set<std::string>& in_use,
                          const std::string& name) {
  if (name.find(kPrivateSeparator) == std::string::npos)
    return absl::OkStatus();
  const std::string own = absl::StrCat(root, "/", name);
  ASSIGN_OR_RETURN(const bool is_private, Exists(disk, own + kBaseFile));
  if (!is_private) return absl::OkStatus();
  ASSIGN_OR_RETURN(const bool is_held, IsHeldByOther(disk, root, in_use, name));
  return is_held ? absl::OkStatus() : Promote(disk, own);
}

// An earlier container of the definition may have left a private copy. It
// counts only while the replica's copy has nothing newer.
absl::Status LeaveBehindIfStale(io::Disk& disk, const std::string& shared,
                                const std::string& own) {
  ASSIGN_OR_RETURN(const bool is_private, Exists(disk, own + kBaseFile));
  if (!is_private) return absl::OkStatus();
  ASSIGN_OR_RETURN(const bool is_current, HasBaseOf(disk, own, shared));
  return is_current ? absl::OkStatus() : LeaveBehind(disk, own);
}

// Returns the directory of the container's copy, which then exists.
absl::StatusOr<std::string> ChooseCopy(io::Disk& disk, const FileWriter& writer,
                                       const WritableFile& file) {
  const std::string name = NameOfCopies(writer, KeyOfUpload(file.upload));
  const std::string own_name = PrivateName(writer, name);
  const std::string shared = absl::StrCat(writer.root, "/", name);
  const std::string own = absl::StrCat(writer.root, "/", own_name);
  if (!writer.in_use.contains(own_name))
    RETURN_IF_ERROR(LeaveBehindIfStale(disk, shared, own));
  RETURN_IF_ERROR(PromoteIfDue(disk, writer.root, writer.in_use, own_name));
  RETURN_IF_ERROR(file.make_directory(shared));
  RETURN_IF_ERROR(RemoveIfPresent(disk, shared + kUnusedMarker));
  const std::string path = shared + kCopyFile;
  absl::Status found = disk.Stat(path + kOriginalSuffix).status();
  found.Update(disk.Stat(path).status());
  if (absl::IsNotFound(found)) {
    RETURN_IF_ERROR(RemoveIfPresent(disk, shared + kAccessFile));
    found = CreateCopy(disk, writer, file, path);
  }
  RETURN_IF_ERROR(found);
  ASSIGN_OR_RETURN(const bool is_held,
                   IsHeldByOther(disk, writer.root, writer.in_use, own_name));
  if (!is_held) return shared;
  ASSIGN_OR_RETURN(const bool is_private, Exists(disk, own + kBaseFile));
  RETURN_IF_ERROR(is_private ? RemoveIfPresent(disk, own + kUnusedMarker)
                             : CreatePrivateCopy(disk, file, shared, own));
  return own;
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
    ASSIGN_OR_RETURN(const auto content, ReadCopy(disk, path));
    if (volumes::DigestOfArchive(content) != original.first)
      targets.push_back(original.second);
  }
  return absl::OkStatus();
}

// Whether the replica that the directory `name` belongs to has a container.
bool RunsItsReplica(const std::set<std::string>& in_use,
                    const std::string& name) {
  const std::string replica = name.substr(0, name.rfind('.') + 1);
  // A shortened name may be that of another replica.
  return replica.size() <= kMaxReadableReplicaBytes &&
         std::ranges::any_of(in_use, [&](const std::string& each) {
           return each.substr(0, each.rfind('.') + 1) == replica;
         });
}

absl::Status SweepWrittenDirectory(io::Disk& disk, const std::string& directory,
                                   bool is_replaced, io::WallTime now) {
  const std::string marker = directory + kUnusedMarker;
  if (const auto found = disk.Stat(marker); !found.ok()) {
    std::vector<std::string> written;
    RETURN_IF_ERROR(AddChangedCopies(disk, directory, written));
    if (written.empty()) return disk.RemoveTree(directory);
  } else if (found->size > 0) {
    return now - found->modified < kWrittenRetention
               ? absl::OkStatus()
               : disk.RemoveTree(directory);
  } else if (!is_replaced) {
    return absl::OkStatus();
  }
  return WriteFile(disk, marker, is_replaced ? kReplaced : "");
}

}  // namespace

FileWriter FileWriter::Of(const ContainerConfig& config,
                          const std::string& root) {
  if (!config.service || config.service->replica().empty()) return {};
  // Such a task has the id of its executor.
  return {.root = root,
          .framework_id = config.environment.at("MESOS_FRAMEWORK_ID"),
          .task_id = config.environment.at("MESOS_EXECUTOR_ID"),
          .replica = config.service->replica(),
          .definition = config.service->definition()};
}

std::vector<std::string> WrittenDirectoriesOf(const ContainerConfig& config) {
  const FileWriter writer = FileWriter::Of(config, "");
  if (writer.replica.empty()) return {};
  // A container that release 3.5 has started uses the first.
  std::vector<std::string> names = {NameOfCopies(writer, writer.definition)};
  // A container whose plan fails has mounted nothing.
  for (const VolumePlan& plan :
       PlanVolumes(config).value_or(std::vector<VolumePlan>())) {
    if (plan.kind != VolumePlan::Source::kFiles || plan.read_only) continue;
    names.push_back(NameOfCopies(writer, KeyOfUpload(plan)));
    names.push_back(PrivateName(writer, names.back()));
  }
  return names;
}

absl::StatusOr<std::string> ProvideWritableFile(io::Disk& disk,
                                                const FileWriter& writer,
                                                const WritableFile& file) {
  ASSIGN_OR_RETURN(const std::string directory, ChooseCopy(disk, writer, file));
  const std::string path = directory + kCopyFile;
  // An owner or a mode that a container has set stays, unless the definition
  // asks for another than before.
  const auto options = file.upload.access.value_or(volumes::FileOptions());
  const std::string access = absl::StrCat(options.mode.value_or(0), " ",
                                          options.uid, " ", options.gid);
  ASSIGN_OR_RETURN(const auto earlier,
                   ReadIfPresent(disk, directory + kAccessFile));
  if (earlier != access) {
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
  absl::Status status;
  for (const std::string& name : in_use)
    status.Update(PromoteIfDue(disk, root, in_use, name));
  ASSIGN_OR_RETURN(const auto names, ListIfPresent(disk, root));
  for (const std::string& name : names) {
    if (in_use.contains(name)) continue;
    status.Update(SweepWrittenDirectory(disk, absl::StrCat(root, "/", name),
                                        RunsItsReplica(in_use, name), now));
  }
  return status;
}

}  // namespace quorate::agent
