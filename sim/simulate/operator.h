// Carries out events with the requests that the `mesos` command would send.

#ifndef QUORATE_SIM_SIMULATE_OPERATOR_H_
#define QUORATE_SIM_SIMULATE_OPERATOR_H_

#include <list>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "core/cli/drain/drain_client.h"
#include "core/cli/drain/service_mover.h"  // Released programs rely on it.
#include "core/protocol/client/framework_client.h"
#include "sim/simulate/cluster/simulated_cluster.h"
#include "sim/simulate/events.h"

namespace quorate::whatif {

class Operator {
 public:
  using Agents = std::vector<SimulatedCluster::Agent*>;
  // The number of agents that an event concerns, or zero.
  using Result = absl::StatusOr<int>;

  // `cluster` outlives the operator.
  explicit Operator(SimulatedCluster& cluster) : cluster_(cluster) {}

  // An event that matches nothing or is refused is an error.
  Result Do(const Event::Lose& event);
  Result Do(const Event::Drain& event);
  Result Do(const Event::LoseMasters& event);
  Result Do(const Event::Add& event);
  Result Do(const Event::Deploy& event);
  Result Do(const Event::Scale& event);
  Result Do(const Event::Quota& event);

  // One sentence for each drain that still waits or has failed.
  std::vector<std::string> UnfinishedDrains() const;
  // When the services of the latest drain had left their agent.
  std::optional<io::Instant> drained_at() const { return drained_at_; }

 private:
  struct RunningDrain {
    SimulatedCluster::Agent& agent;
    std::unique_ptr<cli::LeaderClient> master;
    std::string id = {};  // The id of the masters' stored operation.
    std::string obstacle = "it has not begun";  // Empty when it is done.
    io::Timer retry = {};
  };

  // Lost agents match only if `with_lost` is set.
  absl::StatusOr<Agents> Select(const std::vector<Selector>& selectors,
                                bool with_lost = false);
  absl::Status NoMatch(const Selector& selector);
  void Follow(RunningDrain& drain);
  absl::Status DeployProject(const Event::Deploy& event);

  SimulatedCluster& cluster_;
  std::list<RunningDrain> drains_;
  std::optional<io::Instant> drained_at_;
};

}  // namespace quorate::whatif

#endif  // QUORATE_SIM_SIMULATE_OPERATOR_H_
