// The master: one process of the cluster's control plane. It contends for
// leadership; the one that leads hands out the agents' resources as offers.

#ifndef QUORATE_CORE_MASTER_MASTER_H_
#define QUORATE_CORE_MASTER_MASTER_H_

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "core/base/queue_size.h"
#include "core/base/version.h"
#include "core/master/state/options.h"
#include "io/environment.h"

namespace quorate::registry {
class RegistryState;
}  // namespace quorate::registry

namespace quorate::master {

class Cluster;

using quorate::kVersion;

class Master {
 public:
  // Counts and facts for tests and for the simulator's checkers.
  struct View {
    // True if this master leads and has finished recovery.
    bool elected = false;
    uint64_t epoch = 0;
    std::string id;
    std::string election_problem;  // See LeadershipState.
    // Maps the id of each registered agent to whether it is connected.
    std::map<std::string, bool> agents;
  };

  // `environment` outlives the master. Nothing happens before Start.
  Master(io::Environment& environment, MasterOptions options);
  ~Master();

  // Opens the port and begins to contend for leadership. The message of an
  // error is meant for the operator.
  absl::Status Start();

  View view() const;
  // Cheap accessors for `elected`, `epoch` and `id`; view() also builds the map
  // of all agents.
  bool leads() const;
  uint64_t epoch() const;
  const std::string& id() const;
  // The in-memory state of this master, and the registry as far as this master
  // has applied the log.
  const Cluster& cluster() const;
  const registry::RegistryState& registry() const;
  // The gauges and counters of its replica, such as "log/voting".
  std::map<std::string, double> log_metrics() const;
  // The size and the limit of each queue in this master.
  std::vector<QueueSize> queues() const;

  // Ends the process if the master's accounting is inconsistent, for example if
  // resources are held twice or a task has no agent. Simulations call this.
  void CheckInvariants() const;

 private:
  class Core;
  std::unique_ptr<Core> core_;
};

}  // namespace quorate::master

#endif  // QUORATE_CORE_MASTER_MASTER_H_
