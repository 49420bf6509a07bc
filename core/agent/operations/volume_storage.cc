#include "core/agent/operations/volume_storage.h"

#include <glog/logging.h>

#include <algorithm>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/protocol/launch_spec/annotate.h"
#include "core/protocol/work_dir/persistent_volumes.h"
#include "io/status_macros.h"

namespace quorate::agent {
namespace {

using mesos::v1::Resource;

constexpr io::Duration kInUseRetry = std::chrono::milliseconds(200);
constexpr io::Duration kErrorRetry = std::chrono::seconds(10);
// It belongs to the file system, and only root may remove it.
constexpr char kLostAndFound[] = "lost+found";

std::string ParentOf(const std::string& path) {
  return path.substr(0, std::max<size_t>(path.rfind('/'), 1));
}

// DESTROY empties a MOUNT disk, so it must hold nothing else that matters.
// `roots` are those of the work directory and of all disks, this one included.
absl::Status CheckExclusive(io::Disk& disk, const std::string& real_root,
                            const std::vector<std::string>& roots) {
  const std::string prefix = real_root == "/" ? real_root : real_root + "/";
  const auto inside =
      std::ranges::count_if(roots, [&](const std::string& root) {
        return absl::StartsWith(disk.RealPath(root).value_or(root) + "/",
                                prefix);
      });
  if (inside <= 1) return absl::OkStatus();
  return absl::FailedPreconditionError(absl::StrCat(
      "the MOUNT disk ", real_root,
      " contains the work directory or another disk; correct --resources"));
}

// Files on a MOUNT disk would be handed to the new volume's role, and deleted
// with the volume.
absl::Status CheckEmpty(io::Disk& disk, const std::string& root) {
  ASSIGN_OR_RETURN(const auto names, disk.List(root));
  for (const std::string& name : names) {
    if (name == kLostAndFound) continue;
    return absl::FailedPreconditionError(
        absl::StrCat("the MOUNT disk ", root,
                     " is not empty; move its files away, or delete them"));
  }
  return absl::OkStatus();
}

absl::Status CreateVolume(io::Disk& disk, const std::string& work_dir,
                          const Resource& volume,
                          const std::vector<std::string>& roots) {
  const std::string root = DiskRoot(work_dir, volume);
  // A missing root is not created: its file system may not be mounted.
  ASSIGN_OR_RETURN(const std::string real_root, disk.RealPath(root));
  if (IsMountDisk(volume)) {
    const absl::Status exclusive = CheckExclusive(disk, real_root, roots);
    return exclusive.ok() ? CheckEmpty(disk, real_root) : exclusive;
  }
  std::string path = VolumeDirectory(work_dir, volume);
  absl::Status status = disk.MakeDirectories(path);
  while (status.ok() && path.size() > root.size()) {
    path = ParentOf(path);
    status = disk.SyncDirectory(path);
  }
  return status;
}

absl::Status DeleteVolume(io::Disk& disk, const std::string& work_dir,
                          const Resource& volume) {
  const std::string directory = VolumeDirectory(work_dir, volume);
  if (!IsMountDisk(volume)) {
    absl::Status status = RemoveIfPresent(disk, directory);
    if (status.ok()) status = disk.SyncDirectory(ParentOf(directory));
    return absl::IsNotFound(status) ? absl::OkStatus() : status;
  }
  ASSIGN_OR_RETURN(const auto names, disk.List(directory));
  absl::Status status;
  for (const std::string& name : names) {
    const std::string path = absl::StrCat(directory, "/", name);
    if (name == kLostAndFound) continue;
    status.Update(RemoveIfPresent(disk, path));
  }
  return status.ok() ? disk.SyncDirectory(directory) : status;
}

std::string Describe(const Resource& volume) {
  return absl::StrCat("persistent volume '", volume.disk().persistence().id(),
                      "'");
}

}  // namespace

VolumeStorage::VolumeStorage(io::Environment& environment, std::string work_dir,
                             Callbacks callbacks)
    : clock_(environment.clock()),
      work_dir_(std::move(work_dir)),
      callbacks_(std::move(callbacks)),
      creation_queue_(environment, "volume-create"),
      deletion_queue_(environment, "volume-delete") {}

void VolumeStorage::Create(std::vector<Resource> volumes,
                           const Resources& total, Done done) {
  CHECK(on_created_ == nullptr && !volumes.empty());
  to_create_ = std::move(volumes);
  on_created_ = std::move(done);
  other_roots_ = {work_dir_};
  Resources::Protos all;
  total.ToProto(&all);
  for (const Resource& resource : all) {
    if (!resource.disk().has_source()) continue;
    other_roots_.push_back(DiskRoot(work_dir_, resource));
  }
  CreateIfPossible();
}

void VolumeStorage::CancelCreate() {
  ++creation_;
  to_create_.clear();
  on_created_ = nullptr;
}

bool VolumeStorage::Blocks(const Resource& volume) const {
  return std::ranges::any_of(to_create_, [&volume](const Resource& wanted) {
    return IsSameVolume(wanted, volume);
  });
}

void VolumeStorage::CreateIfPossible() {
  const auto blocks = [this](const Resource& volume) { return Blocks(volume); };
  if (to_create_.empty() || std::ranges::any_of(destroyed_, blocks)) return;
  creation_queue_.Run(
      [this, volumes = std::exchange(to_create_, {}),
       roots = other_roots_](io::Disk& disk) {
        for (const Resource& volume : volumes) {
          const absl::Status status =
              CreateVolume(disk, work_dir_, volume, roots);
          if (!status.ok())
            return launch_spec::Annotate("Cannot create " + Describe(volume),
                                         status);
        }
        return absl::OkStatus();
      },
      [this, creation = creation_](const absl::Status& status) {
        if (creation == creation_) FinishCreate(status);
      });
}

void VolumeStorage::FinishCreate(const absl::Status& status) {
  const Done done = std::move(on_created_);
  CancelCreate();
  done(status);
}

void VolumeStorage::Delete(Resource volume) {
  destroyed_.push_back(std::move(volume));
  DeleteNext();
}

void VolumeStorage::DeleteNext() {
  if (deleting_ || destroyed_.empty()) return;
  const auto next = std::ranges::find_if_not(destroyed_, callbacks_.is_in_use);
  if (next == destroyed_.end()) {
    retry_ = clock_.RunAfter(kInUseRetry, [this] { DeleteNext(); });
    return;
  }
  deleting_ = true;
  deletion_queue_.Run(
      [this, volume = *next](io::Disk& disk) {
        return DeleteVolume(disk, work_dir_, volume);
      },
      [this, next](const absl::Status& status) { OnDeleted(next, status); });
}

void VolumeStorage::OnDeleted(std::list<Resource>::iterator volume,
                              const absl::Status& status) {
  deleting_ = false;
  if (status.ok()) {
    LOG(INFO) << "deleted the data of " << Describe(*volume);
    destroyed_.erase(volume);
    callbacks_.on_deleted();
    CreateIfPossible();
    return DeleteNext();
  }
  const absl::Status error = launch_spec::Annotate(
      "Cannot delete the data of the destroyed " + Describe(*volume), status);
  LOG(ERROR) << error.message() << "; retrying";
  destroyed_.splice(destroyed_.end(), destroyed_, volume);
  retry_ = clock_.RunAfter(kErrorRetry, [this] { DeleteNext(); });
  if (Blocks(*volume)) FinishCreate(error);
}

}  // namespace quorate::agent
