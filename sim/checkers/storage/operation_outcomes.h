// Checks offer operations against what their frameworks are told:
//  * An agent's resources are always the result of the operations that it has
//    reported as finished, whatever crashes it has had since.
//  * A framework that asked for feedback receives the status of each operation
//    that an agent has carried out.
//  * A framework that also reconciles learns an outcome of every operation.
//  * An operation that is reported as refused, dropped or unknown has no
//  effect.

#ifndef QUORATE_SIM_CHECKERS_STORAGE_OPERATION_OUTCOMES_H_
#define QUORATE_SIM_CHECKERS_STORAGE_OPERATION_OUTCOMES_H_

#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "core/protocol/api/mesos.pb.h"
#include "core/resources/resources.h"
#include "sim/cluster/nodes/node.h"
#include "sim/world/world.h"

namespace quorate::sim {

// False for the states after which a framework keeps waiting.
bool IsOutcome(mesos::v1::OperationState state);

class OperationOutcomes {
 public:
  explicit OperationOutcomes(World& world) : world_(world) {}

  // A framework that reconciles has sent the operation with that id.
  void OnRequested(const std::string& framework_id, const std::string& id);
  // A framework has received `status`.
  void OnStatus(const std::string& framework_id,
                const mesos::v1::OperationStatus& status);

  // Call after each event.
  void Observe(AgentNode& node);
  // Call from time to time, after Observe.
  void CheckResources(AgentNode& node);

  // Lists the operations whose feedback the framework still lacks.
  std::string Unsettled(const std::string& framework_id) const;

 private:
  // A framework id and an operation id.
  using Key = std::pair<std::string, std::string>;
  struct Outcome {
    // What the agent has decided.
    std::optional<mesos::v1::OperationState> actual;
    // What the agent tells a master when it asks to be registered again.
    std::optional<mesos::v1::OperationState> stored;
    // The first outcome that the framework has received.
    std::optional<mesos::v1::OperationState> first;
    bool has_actual = false;  // The framework has received `actual`.
  };
  struct Ledger {
    std::string agent_id;
    Resources total;
    std::set<std::string> seen;  // The UUIDs of its operations.
  };

  void OnReported(const mesos::v1::Operation& operation, Ledger& ledger);
  void Compare(const Key& key, const Outcome& outcome);

  World& world_;
  std::map<Key, Outcome> outcomes_;
  std::map<std::string, Ledger> ledgers_;  // By host.
};

}  // namespace quorate::sim

#endif  // QUORATE_SIM_CHECKERS_STORAGE_OPERATION_OUTCOMES_H_
