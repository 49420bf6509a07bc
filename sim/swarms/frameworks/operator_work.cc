#include "sim/swarms/frameworks/operator_work.h"

#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/substitute.h"
#include "sim/world/containers.h"

namespace quorate::sim {
namespace {

std::string MachineList(const AgentNode& agent) {
  return absl::Substitute(R"([{"hostname":"$0","ip":"$0"}])", agent.ip());
}

}  // namespace

void DrawOperatorWork(io::Random& random, Plan& plan) {
  for (const char* knob : {"acl-change", "machine-down", "agent-restart"}) {
    const uint64_t rate = 1 + random.Below(80);
    plan.Add(
        {knob, Plan::Kind::kWork, random.Below(3) == 0 ? rate : 0, 0, 10000});
  }
}

void RetireAsAdvised(Cluster& cluster, ApiClient& client,
                     const std::string& message) {
  const size_t end = message.find(" --mark_gone --now'");
  const MasterNode* leader = cluster.Leader();
  if (end == std::string::npos || leader == nullptr) return;
  const size_t begin = message.rfind(' ', end - 1) + 1;
  const std::string id = message.substr(begin, end - begin);
  for (AgentNode* agent : cluster.agents()) {
    if (agent->id().empty() || agent->id() == id) return;
  }
  client.Call(leader->address(), "POST", "/api/v1",
              absl::Substitute(R"({"type":"MARK_AGENT_GONE","mark_agent_gone":)"
                               R"({"agent_id":{"value":"$0"}}})",
                               id));
}

OperatorWork::OperatorWork(World& world, FrameworkHostSwarm& swarm)
    : world_(world),
      swarm_(swarm),
      acls_(swarm.cluster(), /*refuses_db=*/true) {
  swarm.Recur("acl-change",
              [this](io::Random& random) { acls_.Change(random); });
  swarm.Recur("machine-down", [this](io::Random& random) {
    AgentNode& agent = AnyAgent(random);
    random.Below(2) == 0 ? TakeDown(agent) : BringUp(agent);
  });
  swarm.Recur("agent-restart", [this](io::Random& random) {
    AgentNode& agent = AnyAgent(random);
    if (!agent.running() || agent.containers().Running().empty()) return;
    agent.Kill();
    agent.Restart();
  });
}

OperatorWork::~OperatorWork() {
  for (AgentNode* agent : swarm_.cluster().agents()) {
    const auto former = taken_down_.find(agent->name());
    if (former != taken_down_.end()) agent->on_ended = former->second;
  }
}

AgentNode& OperatorWork::AnyAgent(io::Random& random) {
  const auto& agents = swarm_.cluster().agents();
  return *agents[random.Below(agents.size())];
}

// The schedule cannot be replaced while another machine is down, so at most one
// is down at a time.
void OperatorWork::TakeDown(AgentNode& agent) {
  if (taken_down_.emplace(agent.name(), agent.on_ended).second) {
    agent.on_ended = [this](Node& node, const Process::Ended& ended) {
      if (!absl::StrContains(ended.message, "is down for maintenance")) {
        return taken_down_.at(node.name())(node, ended);
      }
      world_.Tolerate(
          "a program exited: an operator had taken its machine down");
    };
  }
  Post("/maintenance/schedule",
       absl::StrCat(R"({"windows":[{"machine_ids":)", MachineList(agent),
                    R"(,"unavailability":{"start":{"nanoseconds":0}}}]})"),
       [this, &agent] {
         if (!healing_) Post("/machine/down", MachineList(agent));
       });
}

void OperatorWork::BringUp(const AgentNode& agent) {
  Post("/machine/up", MachineList(agent));
}

void OperatorWork::Post(const std::string& path, const std::string& body,
                        std::function<void()> on_success) {
  const MasterNode* leader = swarm_.cluster().Leader();
  if (leader == nullptr) return;
  swarm_.client().Send(
      leader->address(), "POST", path, body,
      [on_success = std::move(on_success)](const http::Response& response) {
        if (response.status == 200 && on_success) on_success();
      });
}

bool OperatorWork::EndMaintenance() {
  Cluster& cluster = swarm_.cluster();
  const io::Endpoint leader =
      cluster.AwaitLeader(Cluster::kLeaderBound).address();
  for (const AgentNode* agent : cluster.agents()) {
    swarm_.client().Call(leader, "POST", "/machine/up", MachineList(*agent));
  }
  // The master refuses this while a machine is down.
  return swarm_.client()
             .Call(leader, "POST", "/maintenance/schedule", "{}")
             .status == 200;
}

void OperatorWork::Heal() {
  healing_ = true;
  acls_.End();
  swarm_.EndFaults();
  const io::Instant deadline = world_.now() + Cluster::kSettleBound;
  while (!taken_down_.empty() && !world_.failure() && !EndMaintenance()) {
    if (world_.now() > deadline)
      return world_.FailStuck("a machine stays down");
    world_.RunFor(std::chrono::seconds(5));
  }
  swarm_.Heal();
}

}  // namespace quorate::sim
