#include "core/agent/volumes/copy_files.h"

#include <glog/logging.h>

#include <cstdint>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "core/agent/launch_steps/disk_queue.h"
#include "core/protocol/volumes/name.h"
#include "io/status_macros.h"

namespace quorate::agent {
namespace {

using volumes::Copy;

std::string DirectoryOf(const std::string& work_dir, const std::string& id) {
  return absl::StrCat(volumes::CopiesDirectory(work_dir), "/", id);
}

std::string StateFileOf(const std::string& work_dir, const Copy& copy) {
  return absl::StrCat(DirectoryOf(work_dir, copy.id()), "/", copy.revision(),
                      ".", Copy::State_Name(copy.state()));
}

std::string IdentityOf(const Copy& copy) {
  Copy identity;
  identity.set_name(copy.name());
  identity.set_framework_id(copy.framework_id());
  identity.set_sender(copy.sender());
  return identity.SerializeAsString();
}

absl::StatusOr<Copy> ReadCopy(io::Disk& disk, const std::string& work_dir,
                              const std::string& id) {
  const std::string directory = DirectoryOf(work_dir, id);
  ASSIGN_OR_RETURN(const auto files, disk.List(directory));
  for (const std::string& file : files) {
    const std::vector<std::string> parts = absl::StrSplit(file, '.');
    int64_t revision = 0;
    Copy::State state = Copy::SPARE;
    if (parts.size() != 2 || !absl::SimpleAtoi(parts[0], &revision) ||
        !Copy::State_Parse(parts[1], &state)) {
      continue;
    }
    const std::string path = absl::StrCat(directory, "/", file);
    ASSIGN_OR_RETURN(const std::string bytes, disk.ReadFile(path));
    Copy copy;
    if (!copy.ParseFromString(bytes) || !copy.has_sender())
      return absl::DataLossError(path + " is damaged");
    copy.set_id(id);
    copy.set_revision(revision);
    copy.set_state(state);
    return copy;
  }
  return absl::NotFoundError(directory + " has no state file");
}

}  // namespace

absl::StatusOr<std::vector<Copy>> ReadCopies(io::Disk& disk,
                                             const std::string& work_dir,
                                             std::vector<std::string>* unread) {
  ASSIGN_OR_RETURN(const auto ids,
                   ListIfPresent(disk, volumes::CopiesDirectory(work_dir)));
  std::vector<Copy> copies;
  for (const std::string& id : ids) {
    if (!volumes::IsCopyId(id)) continue;  // Such as lost+found.
    absl::StatusOr<Copy> copy = ReadCopy(disk, work_dir, id);
    if (copy.ok()) {
      copies.push_back(*std::move(copy));
    } else {
      // Its owner learns that it is missing, and the other volumes still work.
      LOG(ERROR) << "ignoring a named volume: " << copy.status().message();
      if (unread != nullptr && !absl::IsNotFound(copy.status()) &&
          !absl::IsDataLoss(copy.status()))
        unread->push_back(id);
    }
  }
  return copies;
}

absl::Status WriteCopy(io::Disk& disk, const std::string& work_dir,
                       const Copy& copy) {
  const std::string directory = DirectoryOf(work_dir, copy.id());
  const std::string file = StateFileOf(work_dir, copy);
  const absl::StatusOr<Copy> old = ReadCopy(disk, work_dir, copy.id());
  if (old.ok()) {
    const std::string old_file = StateFileOf(work_dir, *old);
    if (IdentityOf(*old) != IdentityOf(copy))
      RETURN_IF_ERROR(disk.WriteFileDurably(old_file, IdentityOf(copy)));
    if (old_file != file) RETURN_IF_ERROR(disk.Rename(old_file, file));
    return disk.SyncDirectory(directory);
  }
  if (!absl::IsNotFound(old.status())) return old.status();
  if (copy.state() == Copy::DESTROYED) return absl::OkStatus();
  if (!copy.create()) return old.status();
  RETURN_IF_ERROR(
      disk.MakeDirectories(volumes::DataDirectory(work_dir, copy.id())));
  for (const std::string& path : {directory, volumes::CopiesDirectory(work_dir),
                                  work_dir + "/volumes", work_dir}) {
    RETURN_IF_ERROR(disk.SyncDirectory(path));
  }
  return disk.WriteFileDurably(file, IdentityOf(copy));
}

absl::Status RemoveCopy(io::Disk& disk, const std::string& work_dir,
                        const std::string& id) {
  // The state file goes last, so that an interrupted removal is continued.
  RETURN_IF_ERROR(RemoveIfPresent(disk, volumes::DataDirectory(work_dir, id)));
  RETURN_IF_ERROR(RemoveIfPresent(disk, DirectoryOf(work_dir, id)));
  return disk.SyncDirectory(volumes::CopiesDirectory(work_dir));
}

}  // namespace quorate::agent
