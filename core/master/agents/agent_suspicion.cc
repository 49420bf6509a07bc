#include "core/master/agents/agent_suspicion.h"

#include <glog/logging.h>

#include <chrono>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_join.h"
#include "core/base/mutation.h"
#include "core/master/state/events.h"
#include "core/protocol/wire/suspected_agents.h"

namespace quorate::master {
namespace {

// A ping may stay unanswered for 8 s. After an outage of 5 s, TCP's next
// retransmission comes at about 6.4 s.
constexpr io::Duration kSuspicionRound = std::chrono::seconds(2);
constexpr int kSilentRounds = 4;

}  // namespace

AgentSuspicion::AgentSuspicion(Context& context, Offers& offers)
    : context_(context), offers_(offers) {
  context_.metrics.AddGauge("master/slaves_suspected",
                            "Agents that have been silent for 8 s, if a "
                            "Marathon has --replace_on_suspicion.",
                            [this] { return static_cast<double>(suspected_); });
}

void AgentSuspicion::Start() {
  recovered_ = context_.cluster.recovered_agents().size();
  ScheduleRound();
}

void AgentSuspicion::ScheduleRound() {
  timer_ = context_.clock().RunAfter(kSuspicionRound, [this] {
    RunRound();
    ScheduleRound();
  });
}

void AgentSuspicion::RunRound() {
  CountRecoveryRound();
  // A disconnected framework counts: its leader may have died with an agent.
  std::vector<Framework*> listeners;
  for (const auto& [id, framework] : context_.cluster.frameworks()) {
    if (wire::AsksForSuspects(framework->info))
      listeners.push_back(framework.get());
  }
  if (!std::exchange(probing_, !listeners.empty()) && !probing_) return;
  std::vector<absl::string_view> ids;
  for (const auto& [id, agent] : context_.cluster.agents()) {
    SetSuspected(*agent, probing_ && Probe(*agent));
    if (agent->suspected) ids.push_back(id);
  }
  if (probing_ && recovery_rounds_ == kSilentRounds) {
    for (const auto& [id, agent] : context_.cluster.recovered_agents())
      ids.push_back(id);
  }
  suspected_ = ids.size();
  const std::string list = absl::StrJoin(ids, " ");
  for (Framework* framework : listeners) {
    SendMessage(*framework, "", wire::kSuspectedAgents, list);
  }
}

// In a large cluster the agents take longer to reregister, so the last round
// must be one in which none has.
void AgentSuspicion::CountRecoveryRound() {
  const size_t missing = context_.cluster.recovered_agents().size();
  const bool returning = missing < std::exchange(recovered_, missing);
  if (missing == 0) {
    recovery_rounds_ = 0;
  } else if (recovery_rounds_ < kSilentRounds - (returning ? 1 : 0)) {
    ++recovery_rounds_;
  }
}

bool AgentSuspicion::Probe(Agent& agent) {
  if (agent.connected()) {
    wire::AgentMessage message;
    *message.mutable_ping()->mutable_term() = context_.term;
    message.mutable_ping()->set_connected(true);
    agent.peer->Send(message);
  }
  if (agent.suspected && Mutated(NamedBug("master.suspicion_never_ends")))
    return true;
  return agent.silent_rounds++ >= kSilentRounds;
}

void AgentSuspicion::SetSuspected(Agent& agent, bool suspected) {
  if (std::exchange(agent.suspected, suspected) == suspected) return;
  LOG(WARNING) << "agent " << agent.id << " on " << agent.info.hostname()
               << (suspected ? " is silent, and is suspected to have failed"
                             : " is no longer suspected");
  offers_.Reconsider(agent);
}

}  // namespace quorate::master
