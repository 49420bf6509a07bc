// C7: no resource is allocated twice.
//
// * After every event, the resources that a master counts for an agent's tasks,
//   executors and offers fit into the agent's total, and no two holders share a
//   port or an item of a set.
// * Every holder and its resources are known.
// * What an agent runs fits into its total. This excludes the command
//   executors' own share, and tasks of a removed framework that the agent is
//   ending, whose resources the master reallocates at once.
// * Conservation: in a quiescent cluster, master and agent have the same
//   holders with the same resources.
//
//   accounts.Check("master0", AccountsOf(cluster, agent));

#ifndef QUORATE_SIM_CHECKERS_CLUSTER_RESOURCE_ACCOUNTING_H_
#define QUORATE_SIM_CHECKERS_CLUSTER_RESOURCE_ACCOUNTING_H_

#include <cstdint>
#include <map>
#include <string>

#include "absl/strings/string_view.h"
#include "core/resources/resources.h"
#include "sim/world/world.h"

namespace quorate::master {
class Cluster;
struct Agent;
}  // namespace quorate::master
namespace quorate::agent {
class Workload;
}

namespace quorate::sim {

// The holders of one agent's resources, without allocation info.
struct Accounts {
  std::string agent;
  Resources total;
  // Keyed by "task <framework> <id>", "executor ..." or "offer <id>".
  std::map<std::string, Resources> held;
  // Like `held`, for frameworks that were removed.
  std::map<std::string, Resources> ending;
  // Describes a holder that is missing or unreadable. Empty if there is none.
  std::string wrong;
};

// Returns a master's view of an agent, computed from the tasks, executors and
// offers and not from the master's own sums.
Accounts AccountsOf(const master::Cluster& cluster, const master::Agent& agent);
// Returns an agent's view of itself.
Accounts AccountsOf(const std::string& agent, const Resources& total,
                    const agent::Workload& workload);

class ResourceAccounting {
 public:
  // `world` outlives the checker; a violation fails its run.
  explicit ResourceAccounting(World& world) : world_(world) {}

  // Checks a master's or an agent's view. May be called at any time.
  void Check(absl::string_view subject, const Accounts& accounts);

  // Describes how the two views differ, or returns "" if they agree. Call it
  // only in a quiescent cluster, because messages in flight cause differences.
  static std::string Differences(const Accounts& master, const Accounts& agent);

  // The number of views that were checked.
  uint64_t checked() const { return checked_; }

 private:
  World& world_;
  uint64_t checked_ = 0;
};

}  // namespace quorate::sim

#endif  // QUORATE_SIM_CHECKERS_CLUSTER_RESOURCE_ACCOUNTING_H_
