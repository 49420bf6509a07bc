#include "core/chronos/mesos/room_sharing.h"

#include <algorithm>
#include <utility>

#include "core/base/mutation.h"
#include "core/chronos/mesos/matching.h"
#include "core/chronos/mesos/offer_pool.h"
#include "core/protocol/wire/room.h"

namespace quorate::chronos {

bool RoomSharing::Allows(const Job& job, const std::string& agent_id) const {
  if (clock_.Now() >= held_until_ || Mutated(NamedBug("chronos.ignores_holds")))
    return true;
  const auto agent = agents_.find(agent_id);
  if (agent != agents_.end()) return agent->second == job.name();
  const auto role = roles_.find(job.role.substr(0, job.role.find('/')));
  return role == roles_.end() || role->second == job.name();
}

void RoomSharing::OnLaunch(const Job& job) {
  const auto count = launches_.find(job.name());
  if (count == launches_.end()) return;
  ++count->second;
  const auto is_own = [&](const auto& hold) {
    return hold.second == job.name();
  };
  if (std::erase_if(agents_, is_own) + std::erase_if(roles_, is_own) > 0)
    revive_();
}

// The queue has high priorities first, and then early due times. A job with a
// short period is due again and again, so the master orders by its own clock.
std::vector<wire::RoomRequest> RoomSharing::Waiting() {
  std::vector<wire::RoomRequest> requests;
  auto before = std::exchange(launches_, {});
  for (const auto& [key, job] : engine_.table().agenda().queue()) {
    wire::RoomRequest& request = requests.emplace_back();
    request.set_id(job->name());
    request.set_role(job->role);
    request.set_cpus(job->definition.cpus());
    request.set_mem(job->definition.mem());
    request.set_disk(job->definition.disk());
    request.set_gpus(job->definition.gpus());
    request.set_launches(launches_[job->name()] = before[job->name()]);
  }
  return requests;
}

bool RoomSharing::CouldUse(const std::string& id,
                           const mesos::v1::Offer& offer) {
  const Job& job = *engine_.table().Find(id);
  return OfferPool(offer).HasRoomFor(job.definition) &&
         job.constraints.Allow(AttributesOf(offer)) &&
         (!agent_check_ || agent_check_(job, offer.agent_id().value()));
}

void RoomSharing::OnExplained(const std::string& id,
                              const std::string& explanation) {
  engine_.table().Find(id)->wait_reason =
      explanation.empty() && !agents_.empty()
          ? "free room is being held for a service, or for a task that has "
            "waited longer"
          : explanation;
}

void RoomSharing::OnAdvice(const wire::RoomAdvice& advice) {
  const auto agents = std::exchange(agents_, {});
  const auto roles = std::exchange(roles_, {});
  const auto add = [](auto& holds, const std::string& key,
                      const std::string& id) {
    const auto [hold, added] = holds.emplace(key, id);
    if (id.empty()) hold->second.clear();
  };
  for (const wire::RoomAdvice::Hold& hold : advice.holds()) {
    // The master may not know yet that the run has been launched.
    if (hold.has_id()) {
      const Job* job = engine_.table().Find(hold.id());
      if (job == nullptr || job->NextToLaunch() == nullptr) continue;
    }
    if (hold.has_agent_id()) add(agents_, hold.agent_id(), hold.id());
    if (hold.has_role()) add(roles_, hold.role(), hold.id());
  }
  held_until_ = clock_.Now() + wire::kRoomLease;
  if (!std::ranges::includes(agents_, agents) ||
      !std::ranges::includes(roles_, roles))
    revive_();
  for (const std::string& id : advice.preempt()) engine_.tasks().Preempt(id);
}

void RoomSharing::ListPreemptible(wire::RoomReport& report) {
  std::vector<const Run*> runs = engine_.tasks().Preemptible();
  std::ranges::stable_sort(runs, std::greater<>(), [](const Run* run) {
    return std::pair(run->giving_way(), LastAttempt(*run).launched_ms());
  });
  size_t bytes = 0;
  for (const Run* run : runs) {
    const std::string& id = LastAttempt(*run).task_id();
    bytes += id.size();
    if (bytes > wire::kMaxRoomReportBytes / 2) break;
    run->giving_way() ? report.add_giving_way(id) : report.add_preemptible(id);
  }
}

}  // namespace quorate::chronos
