#include "core/protocol/work_dir/persistent_volumes.h"

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"

namespace quorate::agent {

using mesos::v1::Resource;

bool IsMountDisk(const Resource& disk) {
  return disk.disk().source().type() == Resource::DiskInfo::Source::MOUNT;
}

std::string DiskRoot(const std::string& work_dir, const Resource& disk) {
  const Resource::DiskInfo::Source& source = disk.disk().source();
  const std::string& root =
      IsMountDisk(disk) ? source.mount().root() : source.path().root();
  if (root.empty()) return work_dir;
  return absl::StartsWith(root, "/") ? root : absl::StrCat(work_dir, "/", root);
}

std::string VolumeDirectory(const std::string& work_dir,
                            const Resource& volume) {
  std::string root = DiskRoot(work_dir, volume);
  if (IsMountDisk(volume)) return root;
  const std::string& role = volume.reservations().empty()
                                ? volume.role()
                                : volume.reservations().rbegin()->role();
  return absl::StrCat(root, "/volumes/roles/",
                      absl::StrReplaceAll(role, {{"/", " "}}), "/",
                      volume.disk().persistence().id());
}

bool IsSameVolume(const Resource& a, const Resource& b) {
  return IsPersistentVolume(a) && IsPersistentVolume(b) &&
         VolumeDirectory(".", a) == VolumeDirectory(".", b);
}

}  // namespace quorate::agent
