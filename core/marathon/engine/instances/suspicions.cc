#include "core/marathon/engine/instances/suspicions.h"

#include <algorithm>
#include <chrono>

#include "core/base/mutation.h"
#include "core/definitions/spec/lost_hosts.h"
#include "core/marathon/state/suspects.h"

namespace quorate::marathon {
namespace {

// A master's default for its pings. Without a failover, a silent agent would be
// unreachable by then; a new master waits for ten minutes instead.
constexpr io::Duration kAgentsOverdueAfter = std::chrono::seconds(75);
constexpr io::Duration kProbation = std::chrono::seconds(1);

}  // namespace

bool AllowsSurplus(const Instance& instance) {
  return EarlyReplacementOf(instance) != EarlyReplacement::kNone;
}

Suspicions::Suspicions(io::Clock& clock, const AgentTable& agents,
                       std::function<void()> reassess)
    : clock_(clock), agents_(agents), reassess_(std::move(reassess)) {}

void Suspicions::OnSubscribed() {
  agents_wait_.Start(clock_, kAgentsOverdueAfter, [this] {
    agents_overdue_ = true;
    reassess_();
  });
}

void Suspicions::OnDisconnected() {
  agents_overdue_ = false;
  agents_wait_.Cancel();
}

void Suspicions::OnReported(const Instance& instance) {
  const Agent& agent = *instance.agent;
  if (instance.unreachable_since) {
    agent_at_.try_emplace({agent.ip, agent.port}, agent.id);
    return;
  }
  if (agent_at_.empty() || IsTerminal(instance.condition())) return;
  const auto known = agent_at_.find({agent.ip, agent.port});
  if (known != agent_at_.end() &&
      std::exchange(known->second, agent.id) != agent.id)
    ReassessSoon();
}

Suspicions::Assessment Suspicions::Assess(const Instance& instance) const {
  if (instance.unreachable_since) {
    const Agent& agent = *instance.agent;
    const auto known = agent_at_.find({agent.ip, agent.port});
    return {.inactive = instance.inactive,
            .address_reused =
                known != agent_at_.end() && known->second != agent.id};
  }
  if (!IsSuspected(instance)) return {};
  if (agents_overdue_ && !instance.confirmed &&
      IsReplacedWhenUnreachable(*instance.spec)) {
    return {.suspicion = Suspicion::kLost, .inactive = true};
  }
  return {.suspicion = Suspicion::kSuspected,
          .inactive = instance.inactive || AllowsSurplus(instance)};
}

bool Suspicions::IsOnProbation(const Instance& instance) {
  if (Mutated(NamedBug("marathon.trusts_returned_instance"))) return false;
  const auto [entry, is_new] = probations_.try_emplace(instance.id, true);
  if (!is_new) return entry->second;
  probation_end_ = clock_.RunAfter(kProbation, [this] {
    for (auto& [id, lasts] : probations_) lasts = false;
    reassess_();
    std::erase_if(probations_, [](const auto& each) { return !each.second; });
  });
  return true;
}

bool Suspicions::IsListed(const Instance& instance) const {
  return agents_.IsSuspected(instance.agent->id);
}

bool Suspicions::IsSuspected(const Instance& instance) const {
  if (instance.expired || IsListed(instance)) return true;
  // It has failed its health check, and the kill cannot be delivered.
  if (agents_overdue_ && !instance.confirmed && instance.decommissioned &&
      instance.healthy() == false) {
    return true;
  }
  if (instance.suspicion == Suspicion::kNone) return false;
  // A suspicion outlasts a failover: it ends only on evidence.
  const bool answers = instance.condition() != Condition::kRunning ||
                       (instance.probed && instance.unanswered_probes == 0);
  return !agents_.knows_suspects() || !instance.confirmed || !answers;
}

void Suspicions::ReassessSoon() {
  reassessment_ = clock_.RunAfter(io::Duration::zero(), reassess_);
}

}  // namespace quorate::marathon
