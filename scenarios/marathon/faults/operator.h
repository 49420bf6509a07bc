// An operator's requests to the leading Mesos master.

#ifndef QUORATE_SCENARIOS_MARATHON_FAULTS_OPERATOR_H_
#define QUORATE_SCENARIOS_MARATHON_FAULTS_OPERATOR_H_

#include <set>
#include <string>

#include "core/base/json/value.h"
#include "sim/cluster.h"
#include "sim/cluster/frameworks/api_client.h"

namespace quorate::scenarios {

class Operator {
 public:
  Operator(sim::Cluster& cluster, sim::ApiClient& client)
      : cluster_(cluster), client_(client) {}

  // These send one request, if a master leads, and ignore the answer.
  void Drain(sim::AgentNode& agent);
  void Reactivate(sim::AgentNode& agent);
  // Replaces the schedule with one endless window.
  void ScheduleMaintenance(const sim::AgentNode& agent, io::WallTime start);
  void CancelMaintenance();

  // These run the world until the answer has arrived.
  // Marathon's answer to the inverse offer for the one draining machine.
  std::string MaintenanceAnswer();
  // The instances for which agents have resources reserved.
  std::set<std::string> ReservedInstances();
  // The sum of a scalar resource that is reserved for them.
  double Reserved(const std::string& name);

 private:
  json::Value Get(const std::string& path);
  void Post(const std::string& path, const std::string& body);

  sim::Cluster& cluster_;
  sim::ApiClient& client_;
};

}  // namespace quorate::scenarios

#endif  // QUORATE_SCENARIOS_MARATHON_FAULTS_OPERATOR_H_
