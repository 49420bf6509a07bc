// How a task asks for a named volume: as a Docker volume of the driver kDriver.

#ifndef QUORATE_CORE_PROTOCOL_VOLUMES_MOUNT_H_
#define QUORATE_CORE_PROTOCOL_VOLUMES_MOUNT_H_

#include <optional>
#include <string>

#include "core/protocol/api/mesos.pb.h"
#include "core/protocol/volumes/name.h"

namespace quorate::volumes {

struct Mount {
  std::string name;
  // Mounts this copy in any state, and does not count as a user. If it is
  // empty, the task gets the open copy.
  std::string copy;
  // The task waits until no other container has mounted the volume with the
  // same lock. Empty for none.
  std::string lock;
  // The task waits for the volume to open. Otherwise it is refused.
  bool wait = false;
  // An empty volume gets the image's files, or else the task's user as owner.
  bool initialize = false;
  bool nocopy = false;  // It gets only the owner.
  // The id of the copy that is mounted. The agent sets it.
  std::string resolved;
  // The file or directory in the volume that is mounted. Empty for all of it.
  std::string subpath = {};
};

void SetSource(const Mount& mount, mesos::v1::Volume::Source* source);
// No value for a volume of any other kind.
std::optional<Mount> MountOf(const mesos::v1::Volume& volume);

}  // namespace quorate::volumes

#endif  // QUORATE_CORE_PROTOCOL_VOLUMES_MOUNT_H_
