#include "core/chronos/mesos/agent_filter.h"

#include <algorithm>

#include "core/chronos/mesos/matching.h"

namespace quorate::chronos {

void AgentFilter::OnOffer(const mesos::v1::Offer& offer) {
  if (agents_.size() > kMaxEntries) agents_.clear();
  const auto [agent, added] = agents_.try_emplace(offer.agent_id().value());
  if (added) agent->second.attributes = AttributesOf(offer);
  agent->second.offered_at = clock_.Now();
}

void AgentFilter::OnUpdate(const TaskUpdate& update, const TaskTracker& tasks,
                           Millis now) {
  const auto [job, attempt] = tasks.Find(update.task.task_id);
  if (job == nullptr) return;
  const scheduler::LaunchFailures::Launch launch{attempt->agent_id(),
                                                 job->name()};
  const bool started = attempt->state() == "TASK_RUNNING";
  const bool early =
      !started || std::chrono::milliseconds(now - attempt->started_ms()) <=
                      scheduler::LaunchFailures::kEarly;
  if (update.fate == TaskFate::kFinished) {
    failures_.RecordSuccess(launch);
  } else if (early && (update.fate == TaskFate::kFailed ||
                       update.fate == TaskFate::kAbsent)) {
    failures_.RecordFailure(launch, started, clock_.WallNow());
  }
}

bool AgentFilter::KnowsBetterAgent(const Job& job,
                                   const std::string& agent_id) const {
  const io::WallTime now = clock_.WallNow();
  const int64_t penalty = failures_.Penalty({agent_id, job.name()}, now);
  return penalty > 0 && std::ranges::any_of(agents_, [&](const auto& other) {
           return failures_.Penalty({other.first, job.name()}, now) < penalty &&
                  job.constraints.Allow(other.second.attributes);
         });
}

bool AgentFilter::Accepts(const Job& job, const std::string& agent_id,
                          Millis now) {
  const auto known = waits_.find(job.name());
  const bool has_waited = known != waits_.end() && known->second.over;
  if (has_waited) {
    // No run waits again for the agents that have made no offer meanwhile.
    std::erase_if(agents_, [&](const auto& agent) {
      return agent.second.offered_at < known->second.since;
    });
  }
  if (has_waited || !KnowsBetterAgent(job, agent_id)) {
    waits_.erase(job.name());
    return true;
  }
  if (known != waits_.end()) return false;
  if (waits_.size() > kMaxEntries) waits_.clear();
  const Millis left = job.NextWake().value_or(kEndOfTime) - now;
  Wait& wait = waits_[job.name()];
  wait.since = clock_.Now();
  wait.timer = clock_.RunAfter(
      std::chrono::milliseconds(std::clamp<Millis>(left / 2, 0, kWait)),
      [this, &wait] {
        wait.over = true;
        revive_();
      });
  return false;
}

}  // namespace quorate::chronos
