#include "scenarios/marathon/faults/operator.h"

#include <utility>

#include "absl/strings/substitute.h"

namespace quorate::scenarios {

void Operator::Drain(sim::AgentNode& agent) {
  Post(
      "/api/v1",
      absl::Substitute(
          R"({"type":"DRAIN_AGENT","drain_agent":{"agent_id":{"value":"$0"}}})",
          agent.id()));
}

void Operator::Reactivate(sim::AgentNode& agent) {
  Post("/api/v1",
       absl::Substitute(R"({"type":"REACTIVATE_AGENT",)"
                        R"("reactivate_agent":{"agent_id":{"value":"$0"}}})",
                        agent.id()));
}

void Operator::ScheduleMaintenance(const sim::AgentNode& agent,
                                   io::WallTime start) {
  Post("/maintenance/schedule",
       absl::Substitute(
           R"({"windows":[{"machine_ids":[{"hostname":"$0","ip":"$0"}],)"
           R"("unavailability":{"start":{"nanoseconds":$1}}}]})",
           agent.ip(), start.time_since_epoch().count()));
}

void Operator::CancelMaintenance() { Post("/maintenance/schedule", "{}"); }

void Operator::Post(const std::string& path, const std::string& body) {
  if (const sim::MasterNode* leader = cluster_.Leader()) {
    client_.Send(leader->address(), "POST", path, body,
                 [](const http::Response&) {});
  }
}

json::Value Operator::Get(const std::string& path) {
  const sim::MasterNode& leader =
      cluster_.AwaitLeader(sim::Cluster::kLeaderBound);
  auto body = json::Parse(client_.Call(leader.address(), "GET", path).body);
  if (!body.ok()) return {};
  return *std::move(body);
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

}  // namespace quorate::scenarios
