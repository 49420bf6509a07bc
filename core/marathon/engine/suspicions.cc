#include "core/marathon/engine/suspicions.h"

#include <algorithm>
#include <chrono>

#include "absl/strings/str_split.h"
#include "core/base/mutation.h"
#include "core/marathon/spec/file_mounts.h"
#include "core/marathon/spec/named_mounts.h"

namespace quorate::marathon {
namespace {

// A master that has sent no list by then does not have the extension.
constexpr io::Duration kTimeForSuspectList = std::chrono::seconds(15);
// A master's default for its pings. Without a failover, a silent agent would be
// unreachable by then; a new master waits for ten minutes instead.
constexpr io::Duration kAgentsOverdueAfter = std::chrono::seconds(75);
constexpr io::Duration kProbation = std::chrono::seconds(1);

bool IsReplacedWhenUnreachable(const RunSpec& spec) {
  return !spec.unreachable.disabled &&
         spec.unreachable.inactive_after_seconds == 0 && !HasLocalData(spec);
}

// A directory of the host may be on a shared file system.
bool MayHoldData(const VolumeSpec& volume) {
  return (volume.kind == VolumeSpec::Kind::kExternal && !IsFiles(volume)) ||
         (volume.kind == VolumeSpec::Kind::kHost && !volume.read_only &&
          volume.host_path.starts_with('/'));
}

}  // namespace

bool AllowsSurplus(const RunSpec& spec) {
  return IsReplacedWhenUnreachable(spec) &&
         spec.upgrade.maximum_over_capacity > 0 &&
         std::ranges::none_of(VolumesOf(spec), MayHoldData);
}

Suspicions::Suspicions(io::Clock& clock, bool asks_master,
                       std::function<void()> reassess)
    : clock_(clock),
      asks_master_(asks_master),
      reassess_(std::move(reassess)) {}

void Suspicions::OnSubscribed() {
  if (!asks_master_) suspected_agents_.emplace();
  list_wait_ = clock_.RunAfter(kTimeForSuspectList, [this] {
    if (!suspected_agents_) OnSuspectedAgents("");
  });
  agents_wait_.Start(clock_, kAgentsOverdueAfter, [this] {
    agents_overdue_ = true;
    reassess_();
  });
}

void Suspicions::OnDisconnected() {
  suspected_agents_.reset();
  agents_overdue_ = false;
  list_wait_.Cancel();
  agents_wait_.Cancel();
}

bool Suspicions::OnSuspectedAgents(absl::string_view list) {
  std::set<std::string> ids = absl::StrSplit(list, ' ', absl::SkipEmpty());
  if (ids == suspected_agents_) return false;
  const bool any_left =
      suspected_agents_ && !std::ranges::includes(ids, *suspected_agents_);
  suspected_agents_ = std::move(ids);
  ReassessSoon();
  return any_left;
}

bool Suspicions::OnOffer(const std::string& agent_id) {
  if (!suspected_agents_ || suspected_agents_->erase(agent_id) == 0)
    return false;
  ReassessSoon();
  return true;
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
          .inactive = instance.inactive || AllowsSurplus(*instance.spec)};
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
  return suspected_agents_ && suspected_agents_->contains(instance.agent->id);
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
  return !suspected_agents_ || !instance.confirmed || !answers;
}

void Suspicions::ReassessSoon() {
  reassessment_ = clock_.RunAfter(io::Duration::zero(), reassess_);
}

}  // namespace quorate::marathon
