// Plain HTTP requests to the leaders of a testbed without logins.

#ifndef QUORATE_SIM_CLUSTER_STACK_OPERATOR_H_
#define QUORATE_SIM_CLUSTER_STACK_OPERATOR_H_

#include <set>
#include <string>

#include "core/base/json/value.h"
#include "sim/cluster/frameworks/api_client.h"
#include "sim/cluster/stack/testbed.h"

namespace quorate::sim::stack {

class Operator {
 public:
  // `bed` outlives this object.
  explicit Operator(Testbed& bed)
      : client(bed.world, bed.cluster.network()), bed_(bed) {}

  // The body of a call of the master's operator API that names only an agent.
  static std::string AgentCall(const std::string& type, AgentNode& agent);

  // These send one request, if a master leads, and ignore the answer.
  void Drain(AgentNode& agent);
  void Reactivate(AgentNode& agent);
  // Replaces the schedule with one endless window.
  void ScheduleMaintenance(const AgentNode& agent, io::WallTime start);
  void CancelMaintenance();

  // These run the world until there is a leader, and it has answered.
  http::Response AskMarathon(const std::string& method,
                             const std::string& target,
                             const std::string& body = "");
  http::Response AskMaster(const std::string& method, const std::string& target,
                           const std::string& body = "");
  // Marathon's answer to the inverse offer for the one draining machine.
  std::string MaintenanceAnswer();
  // The instances for which agents have resources reserved.
  std::set<std::string> ReservedInstances();
  // The sum of a scalar resource that is reserved for them.
  double Reserved(const std::string& name);

  ApiClient client;

 private:
  json::Value Get(const std::string& path);
  void Post(const std::string& path, const std::string& body);

  Testbed& bed_;
};

}  // namespace quorate::sim::stack

#endif  // QUORATE_SIM_CLUSTER_STACK_OPERATOR_H_
