// Watches the persistent volumes of resident apps on the hosts' disks:
//
// * each task of an instance gets the very directory that its first task got;
// * two tasks never use one volume at once, as OneWriter judges;
// * a volume that a task has used is destroyed only after a wipe, a purge or
//   its expiry, and not by the deletion of its app;
// * a volume from another cluster is never destroyed;
// * once all is quiet, every other volume that Marathon does not keep is gone.
//
// The apps and pods have the role "db", and one volume that is named "data".

#ifndef QUORATE_SIM_CHECKERS_MARATHON_RESIDENT_VOLUMES_H_
#define QUORATE_SIM_CHECKERS_MARATHON_RESIDENT_VOLUMES_H_

#include <map>
#include <set>
#include <string>

#include "core/marathon/state/state.h"
#include "sim/checkers/cluster/one_writer.h"
#include "sim/world/machine.h"

namespace quorate::sim {

class ResidentVolumes {
 public:
  // Both arguments outlive this object.
  ResidentVolumes(World& world, OneWriter& one_writer)
      : world_(world), one_writer_(one_writer) {}

  // A task of the resident instance has started. `host` outlives this object.
  void OnStarted(const std::string& instance_id, Host& host,
                 const io::ContainerSpec& spec);
  // A client wipes the instance, or its retention is about to end.
  void MayRelease(const std::string& instance_id) {
    releasable_.insert(instance_id);
  }
  // The instance has its volume at `path` from another cluster.
  void Adopt(const std::string& instance_id, Host& host,
             const std::string& path);

  // Call after each event in which the newest leader ran.
  void Check(const marathon::State& state);
  // Names a volume that has leaked. Empty if there is none.
  std::string Unsettled(const marathon::State& state) const;

  // The number of volumes that tasks have used so far.
  size_t used() const { return volumes_.size(); }

 private:
  struct Volume {
    Host* host = nullptr;
    std::string path;
    FileSystem::NodePtr directory;
    bool adopted = false;
  };

  World& world_;
  OneWriter& one_writer_;
  std::map<std::string, Volume> volumes_;  // By instance id.
  std::set<std::string> releasable_;
};

}  // namespace quorate::sim

#endif  // QUORATE_SIM_CHECKERS_MARATHON_RESIDENT_VOLUMES_H_
