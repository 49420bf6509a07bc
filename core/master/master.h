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
#include "core/master/options.h"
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
    bool elected = false;  // leads and has finished recovery
    uint64_t epoch = 0;
    std::string id;
    std::string election_problem;  // as in Standing
    // Agent id -> registered and connected.
    std::map<std::string, bool> agents;
  };

  // `environment` outlives the master. Nothing happens before Start.
  Master(io::Environment& environment, MasterOptions options);
  ~Master();

  // Opens the port and begins to contend. An error is for the operator.
  absl::Status Start();

  View view() const;
  // The view's first facts, for little.
  bool leads() const;
  uint64_t epoch() const;
  const std::string& id() const;
  // What this master knows, and the registry as far as it has folded it.
  const Cluster& cluster() const;
  const registry::RegistryState& registry() const;
  // What waits in this master, each with its limit.
  std::vector<QueueSize> queues() const;

  // Ends the process when the master's books do not agree with each other:
  // resources held twice, tasks without an agent. For simulations.
  void CheckInvariants() const;

 private:
  class Core;
  std::unique_ptr<Core> core_;
};

}  // namespace quorate::master

#endif  // QUORATE_CORE_MASTER_MASTER_H_
