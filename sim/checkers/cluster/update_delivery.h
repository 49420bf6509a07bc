// C9: frameworks receive the status updates that agents have accepted.
//
// * In order: each new update that a framework receives for a task is the next
//   one that the agent accepted, skipping only updates that a crash may lose.
//   Duplicates may arrive at any time.
// * No invention: a framework receives only updates that an agent has accepted,
//   and a checkpointed update only once it is durable.
// * At least once: a durable update is eventually delivered, across kills and
//   power losses: in a quiescent cluster, Undelivered is empty.
//
// Only updates with a uuid count. The others come from masters and may be lost.

#ifndef QUORATE_SIM_CHECKERS_CLUSTER_UPDATE_DELIVERY_H_
#define QUORATE_SIM_CHECKERS_CLUSTER_UPDATE_DELIVERY_H_

#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "core/agent/agent.h"
#include "sim/world/world.h"

namespace quorate::sim {

class UpdateDelivery {
 public:
  // `world` outlives the checker; a violation fails its run.
  explicit UpdateDelivery(World& world);
  ~UpdateDelivery();

  // Returns the observer for every incarnation of this agent, such as "agent0".
  agent::UpdateObserver* Observe(const std::string& agent);

  // See UpdateObserver::OnTaken.
  void Taken(const std::string& agent, const std::string& framework_id,
             const std::string& task_id, const std::string& uuid, bool durable);
  // The framework has received this update from `agent`.
  void Delivered(const std::string& agent, const std::string& framework_id,
                 const std::string& task_id, const std::string& uuid);

  // The agent's checkpoints were lost or replaced, so it may have forgotten the
  // updates that it has accepted so far.
  void Forgotten(const std::string& agent);
  // From now on, the updates of this framework's tasks need not be delivered.
  void FrameworkRemoved(const std::string& framework_id);

  // Describes the durable updates that were not delivered, or returns "". With
  // `judged`, only the frameworks for whose id it returns true count.
  std::string Undelivered(
      const std::function<bool(const std::string&)>& judged = nullptr) const;
  uint64_t taken() const { return taken_; }
  uint64_t delivered() const { return delivered_; }

 private:
  class Observer;
  struct Stream {
    std::vector<std::string> uuids;
    std::vector<bool> durable;
    size_t delivered = 0;  // The length of the delivered prefix.
    bool exempt = false;
  };
  using Streams = std::map<std::string, Stream>;

  // Exempts these streams from all further checks.
  static void Exempt(Streams* streams);

  World& world_;
  std::map<std::string, std::unique_ptr<Observer>> observers_;
  // By agent, framework and task.
  std::map<std::string, std::map<std::string, Streams>> streams_;
  std::set<std::string> removed_frameworks_;
  uint64_t taken_ = 0;
  uint64_t delivered_ = 0;
};

}  // namespace quorate::sim

#endif  // QUORATE_SIM_CHECKERS_CLUSTER_UPDATE_DELIVERY_H_
