// Where persistent volumes are stored. Pure functions.

#ifndef QUORATE_CORE_PROTOCOL_WORK_DIR_PERSISTENT_VOLUMES_H_
#define QUORATE_CORE_PROTOCOL_WORK_DIR_PERSISTENT_VOLUMES_H_

#include <string>
#include <vector>

#include "core/protocol/api/mesos.pb.h"

namespace quorate::agent {

inline bool IsPersistentVolume(const mesos::v1::Resource& resource) {
  return resource.disk().has_persistence();
}

// Appends the persistent volumes among `resources`.
template <typename Range>
void AppendVolumes(const Range& resources,
                   std::vector<mesos::v1::Resource>* volumes) {
  for (const mesos::v1::Resource& resource : resources) {
    if (IsPersistentVolume(resource)) volumes->push_back(resource);
  }
}

bool IsMountDisk(const mesos::v1::Resource& disk);

// The root of a PATH or MOUNT disk, or `work_dir` for the root disk. A relative
// root is below `work_dir`.
std::string DiskRoot(const std::string& work_dir,
                     const mesos::v1::Resource& disk);

// As in Mesos: the root of a MOUNT disk, and otherwise
// <root>/volumes/roles/<role>/<persistence id>, with a space for each '/' in
// the role. Both forms of reservations are understood.
std::string VolumeDirectory(const std::string& work_dir,
                            const mesos::v1::Resource& volume);

// Whether both have the same directory.
bool IsSameVolume(const mesos::v1::Resource& a, const mesos::v1::Resource& b);

}  // namespace quorate::agent

#endif  // QUORATE_CORE_PROTOCOL_WORK_DIR_PERSISTENT_VOLUMES_H_
