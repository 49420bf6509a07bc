#include "sim/cluster/stack/operator.h"

#include "absl/strings/ascii.h"
#include "absl/strings/substitute.h"

namespace quorate::sim::stack {

std::string Operator::AgentCall(const std::string& type, AgentNode& agent) {
  return absl::Substitute(R"({"type":"$0","$1":{"agent_id":{"value":"$2"}}})",
                          type, absl::AsciiStrToLower(type), agent.id());
}

void Operator::Drain(AgentNode& agent) {
  Post("/api/v1", AgentCall("DRAIN_AGENT", agent));
}

void Operator::Reactivate(AgentNode& agent) {
  Post("/api/v1", AgentCall("REACTIVATE_AGENT", agent));
}

void Operator::ScheduleMaintenance(const AgentNode& agent, io::WallTime start) {
  Post("/maintenance/schedule",
       absl::Substitute(
           R"({"windows":[{"machine_ids":[{"hostname":"$0","ip":"$0"}],)"
           R"("unavailability":{"start":{"nanoseconds":$1}}}]})",
           agent.ip(), start.time_since_epoch().count()));
}

void Operator::CancelMaintenance() { Post("/maintenance/schedule", "{}"); }

void Operator::Post(const std::string& path, const std::string& body) {
  if (const MasterNode* leader = bed_.cluster.Leader()) {
    client.Send(leader->address(), "POST", path, body,
                [](const http::Response&) {});
  }
}

http::Response Operator::AskMarathon(const std::string& method,
                                     const std::string& target,
                                     const std::string& body) {
  return client.Call(bed_.marathon.AwaitLeader().address(), method, target,
                     body);
}

http::Response Operator::AskMaster(const std::string& method,
                                   const std::string& target,
                                   const std::string& body) {
  return client.Call(bed_.cluster.AwaitLeader(Cluster::kLeaderBound).address(),
                     method, target, body);
}

json::Value Operator::Get(const std::string& path) {
  return json::Parse(AskMaster("GET", path).body).value_or(json::Value());
}

std::string Operator::MaintenanceAnswer() {
  const json::Value status = Get("/maintenance/status");
  const json::Value& machine = status["draining_machines"][size_t{0}];
  return std::string(machine["statuses"][size_t{0}]["status"].AsString());
}

std::set<std::string> Operator::ReservedInstances() {
  std::set<std::string> ids;
  const json::Value agents = Get("/slaves");
  for (const json::Value& agent : agents["slaves"].items()) {
    for (const json::Value& resource :
         agent["reserved_resources_full"]["db"].items()) {
      const json::Value& labels = resource["reservations"][size_t{0}]["labels"];
      for (const json::Value& label : labels["labels"].items()) {
        if (label["key"].AsString() == "marathon_task_id")
          ids.emplace(label["value"].AsString());
      }
    }
  }
  return ids;
}

double Operator::Reserved(const std::string& name) {
  double sum = 0;
  const json::Value agents = Get("/slaves");
  for (const json::Value& agent : agents["slaves"].items()) {
    sum += agent["reserved_resources"]["db"][name].AsDouble();
  }
  return sum;
}

}  // namespace quorate::sim::stack
