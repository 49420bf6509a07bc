// An operator that drains agents and reserves their resources.

#ifndef QUORATE_SIM_SWARMS_STORAGE_OPERATOR_CLIENT_H_
#define QUORATE_SIM_SWARMS_STORAGE_OPERATOR_CLIENT_H_

#include <memory>
#include <string>

#include "sim/cluster.h"
#include "sim/world/machine.h"

namespace quorate::sim {

class OperatorClient {
 public:
  // The HTTP status; 0 until a leader has answered. The call is repeated until
  // then, so it may take effect more than once.
  using Answer = std::shared_ptr<const int>;

  // Both outlive the client.
  OperatorClient(World& world, Cluster& cluster);

  Answer Drain(AgentNode& agent, io::Duration max_grace_period);
  Answer Deactivate(AgentNode& agent);
  Answer Reactivate(AgentNode& agent);
  // For the role "ops".
  Answer ReserveCpus(AgentNode& agent, double cpus);
  Answer UnreserveCpus(AgentNode& agent, double cpus);

  // Whether every call has been answered.
  bool idle() const;

 private:
  // `fields` follow agent_id in the call's message.
  Answer Send(const std::string& type, AgentNode& agent,
              const std::string& fields);

  Cluster& cluster_;
  Host host_;
};

}  // namespace quorate::sim

#endif  // QUORATE_SIM_SWARMS_STORAGE_OPERATOR_CLIENT_H_
