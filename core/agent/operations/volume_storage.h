// Creates and deletes the directories of persistent volumes, off the event
// loop.

#ifndef QUORATE_CORE_AGENT_OPERATIONS_VOLUME_STORAGE_H_
#define QUORATE_CORE_AGENT_OPERATIONS_VOLUME_STORAGE_H_

#include <functional>
#include <list>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "core/agent/launch_steps/disk_queue.h"
#include "core/protocol/api/mesos.pb.h"
#include "core/resources/resources.h"
#include "io/environment.h"

namespace quorate::agent {

class VolumeStorage {
 public:
  using Done = std::function<void(const absl::Status&)>;

  struct Callbacks {
    // Whether a process may still write to the volume. Its deletion waits.
    std::function<bool(const mesos::v1::Resource& volume)> is_in_use;
    // A volume has left destroyed().
    std::function<void()> on_deleted;
  };

  // `environment` outlives the object.
  VolumeStorage(io::Environment& environment, std::string work_dir,
                Callbacks callbacks);

  // Creates the directories durably, after the pending deletions of the same
  // directories. Data that is already there is kept. `total` are the agent's
  // resources, whose other disks a MOUNT volume must not contain. One call at a
  // time; `done` runs later.
  void Create(std::vector<mesos::v1::Resource> volumes, const Resources& total,
              Done done);
  // The pending Create does not call back. It may leave empty directories.
  void CancelCreate();

  // Deletes the data of a volume whose DESTROY is durable. Failures are logged
  // and retried.
  void Delete(mesos::v1::Resource volume);
  // The volumes that have yet to be deleted.
  const std::list<mesos::v1::Resource>& destroyed() const { return destroyed_; }

 private:
  // Whether the pending Create has to wait for the deletion of `volume`.
  bool Blocks(const mesos::v1::Resource& volume) const;
  void CreateIfPossible();
  void FinishCreate(const absl::Status& status);
  void DeleteNext();
  void OnDeleted(std::list<mesos::v1::Resource>::iterator volume,
                 const absl::Status& status);

  io::Clock& clock_;
  const std::string work_dir_;
  const Callbacks callbacks_;

  std::vector<mesos::v1::Resource> to_create_;  // Not yet on the queue.
  std::vector<std::string> other_roots_;
  Done on_created_;
  uint64_t creation_ = 0;  // Identifies the pending Create.

  std::list<mesos::v1::Resource> destroyed_;
  bool deleting_ = false;
  io::Timer retry_;

  DiskQueue creation_queue_;
  DiskQueue deletion_queue_;  // A large volume takes long.
};

}  // namespace quorate::agent

#endif  // QUORATE_CORE_AGENT_OPERATIONS_VOLUME_STORAGE_H_
