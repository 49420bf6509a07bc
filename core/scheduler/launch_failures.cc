#include "core/scheduler/launch_failures.h"

#include <utility>

#include "core/base/mutation.h"

namespace quorate::scheduler {

void LaunchFailures::RecordFailure(const Launch& launch, bool started,
                                   io::WallTime now) {
  if (Mutated(NamedBug("framework.forgets_failed_launches"))) return;
  if (records_ == kMaxRecords) *this = LaunchFailures();
  AgentRecord& agent = agents_[launch.agent_id];
  if (!started) {
    if (now - std::exchange(agent.last_unstarted, now) > kRecent)
      agent.unstarted = 0;
    ++agent.unstarted;
  }
  OwnerRecord& own = agent.owners[launch.owner];
  if (own.times.empty()) {
    ++records_;
  } else if (now - own.times.back() > kMemory) {
    own = OwnerRecord();
  }
  if (std::exchange(own.version, launch.version) != launch.version)
    own.times.clear();
  if (own.times.size() == kSeries) own.times.erase(own.times.begin());
  own.times.push_back(now);
  ++own.count;
}

void LaunchFailures::RecordSuccess(const Launch& launch) {
  const auto agent = agents_.find(launch.agent_id);
  if (agent == agents_.end()) return;
  agent->second.unstarted = 0;
  records_ -= agent->second.owners.erase(launch.owner);
  if (agent->second.owners.empty()) agents_.erase(agent);
}

int64_t LaunchFailures::Penalty(const Launch& launch, io::WallTime now) const {
  const auto found = agents_.find(launch.agent_id);
  if (found == agents_.end()) return 0;
  const AgentRecord& agent = found->second;
  int64_t penalty =
      agent.unstarted >= kSeries && now - agent.last_unstarted <= kRecent;
  const auto own = agent.owners.find(launch.owner);
  if (own != agent.owners.end() && now - own->second.times.back() <= kMemory)
    penalty += own->second.count;
  return penalty;
}

bool LaunchFailures::KeepsFailing(const Launch& launch, io::WallTime since,
                                  io::WallTime now) const {
  const auto agent = agents_.find(launch.agent_id);
  if (agent == agents_.end()) return false;
  const auto own = agent->second.owners.find(launch.owner);
  if (own == agent->second.owners.end()) return false;
  const std::vector<io::WallTime>& times = own->second.times;
  return own->second.version == launch.version && times.size() == kSeries &&
         times.front() > since && now - times.back() <= kRecent;
}

}  // namespace quorate::scheduler
