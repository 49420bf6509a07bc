// C10: the registry decides which agents belong to the cluster, and masters act
// only on what is committed there.
//
// * Every agent that a leader counts as registered is admitted in the registry.
//   An agent that was ever gone never registers again with any leader.
// * No leader drops an agent that is admitted in its registry.
// * A master or a framework sees a task as unreachable only if the registry has
//   had its agent as unreachable.
// * A framework receives TASK_GONE_BY_OPERATOR only if the registry has the
//   task's agent as gone.

#ifndef QUORATE_SIM_CHECKERS_CLUSTER_ADMISSION_H_
#define QUORATE_SIM_CHECKERS_CLUSTER_ADMISSION_H_

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "sim/world/world.h"

namespace quorate::master {
class Cluster;
}
namespace quorate::registry {
class RegistryState;
}

namespace quorate::sim {

class Admission {
 public:
  // `world` outlives the checker; a violation fails its run.
  explicit Admission(World& world) : world_(world) {}

  // Records the committed registry state of any master, leading or not.
  void Committed(const registry::RegistryState& registry);
  // The leader `subject`, whose registry is `registry`, has this agent
  // registered.
  void Registered(absl::string_view subject, const std::string& agent_id,
                  const registry::RegistryState& registry);
  // `subject` considers a task of this agent unreachable.
  void Unreachable(absl::string_view subject, const std::string& agent_id);

  // `subject` was notified that an operator has marked this agent gone.
  void GoneByOperator(absl::string_view subject, const std::string& agent_id);

  // Agents that were ever gone.
  const std::set<std::string>& gone() const { return gone_; }

  // Runs all of the above for the master that leads in `epoch`.
  void Check(const std::string& subject, uint64_t epoch,
             const master::Cluster& cluster,
             const registry::RegistryState& registry);

 private:
  // The agents that a leader had at the previous check.
  struct LeaderTerm {
    uint64_t epoch = 0;
    std::vector<std::string> agents;
  };

  void CheckDropped(const std::string& subject, LeaderTerm& term,
                    const master::Cluster& cluster,
                    const registry::RegistryState& registry);

  World& world_;
  std::map<std::string, LeaderTerm> terms_;  // The latest, by master.
  std::set<std::string> unreachable_;  // Agents that were ever unreachable.
  std::set<std::string> gone_;
};

}  // namespace quorate::sim

#endif  // QUORATE_SIM_CHECKERS_CLUSTER_ADMISSION_H_
