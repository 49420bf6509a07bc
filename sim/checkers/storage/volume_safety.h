// Checks persistent volumes:
//  * From the report of its creation until its framework gives it up, a volume
//    is among its agent's resources and keeps its data.
//  * A new volume holds no data of an earlier one.
//  * No two tasks hold a volume, and no other role is offered or given it.
//  * The data of a destroyed volume is eventually deleted.

#ifndef QUORATE_SIM_CHECKERS_STORAGE_VOLUME_SAFETY_H_
#define QUORATE_SIM_CHECKERS_STORAGE_VOLUME_SAFETY_H_

#include <map>
#include <string>

#include "core/protocol/api/mesos.pb.h"
#include "sim/cluster/nodes/node.h"
#include "sim/world/world.h"

namespace quorate::sim {

class VolumeSafety {
 public:
  explicit VolumeSafety(World& world) : world_(world) {}

  // A framework was notified that `volume` exists. Writes a durable file into
  // it. `*wanted` outlives the checker, and is false before any DESTROY is
  // sent.
  void OnCreated(AgentNode& agent, const mesos::v1::Resource& volume,
                 const bool* wanted);
  void OnOffer(const std::string& role, const mesos::v1::Offer& offer);

  // Call when the leader's state has changed.
  void CheckHolders(MasterNode& leader);
  // Call from time to time.
  void CheckAgents();

  // Lists the volumes that were given up and whose data is still there.
  std::string Undeleted() const;

 private:
  struct Known {
    AgentNode* agent;
    std::string directory;
    const bool* wanted;
  };

  bool HasData(const std::string& id, const Known& volume) const;
  void CheckRole(const std::string& role, const mesos::v1::Resource& resource);

  World& world_;
  std::map<std::string, Known> volumes_;  // By id.
};

}  // namespace quorate::sim

#endif  // QUORATE_SIM_CHECKERS_STORAGE_VOLUME_SAFETY_H_
