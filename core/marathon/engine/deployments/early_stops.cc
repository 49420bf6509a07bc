#include "core/marathon/engine/deployments/early_stops.h"

#include <glog/logging.h>

#include <algorithm>
#include <array>
#include <chrono>
#include <optional>
#include <ranges>
#include <utility>
#include <vector>

#include "core/definitions/spec/policy.h"
#include "core/definitions/spec/residency.h"
#include "core/marathon/engine/deployments/definitions.h"
#include "core/marathon/engine/rules/holds.h"
#include "core/marathon/planning/open_offer.h"

namespace quorate::marathon {
namespace {

// A workload must have waited from one check to the next.
constexpr io::Duration kRoomCheckInterval = std::chrono::seconds(10);

// CPUs, memory, disk and GPUs.
using Room = std::array<double, 4>;

void AddRoomOf(const RunSpec& spec, double sign, Room& room) {
  for (const ResourceSpec& part : ResourceParts(spec)) {
    room[0] += sign * part.cpus;
    room[1] += sign * part.mem;
    room[2] += sign * part.disk;
    room[3] += sign * part.gpus;
  }
}

// What the agent would have left after a launch from `queue`. No value if it
// was refused for a reason other than room. A full agent sends no offer.
std::optional<Room> RoomAfterLaunch(const QueueEntry& queue,
                                    const std::string& agent_id) {
  Room room = {};
  const auto unused = queue.offers.last_unused.find(agent_id);
  if (unused != queue.offers.last_unused.end()) {
    Rejections others = unused->second.reasons;
    for (const Rejection lack :
         {Rejection::kInsufficientCpus, Rejection::kInsufficientMemory,
          Rejection::kInsufficientDisk, Rejection::kInsufficientGpus}) {
      others.reset(static_cast<size_t>(lack));
    }
    if (others.any()) return std::nullopt;
    const OpenOffer offer(unused->second.offer, /*seed=*/0);
    room = {offer.Left("cpus"), offer.Left("mem"), offer.Left("disk"),
            offer.Left("gpus")};
  }
  AddRoomOf(*queue.spec, -1, room);
  for (const VolumeSpec* volume : PersistentVolumesOf(*queue.spec)) {
    if (volume->persistent->type == "root")
      room[2] -= static_cast<double>(volume->persistent->size);
  }
  return room;
}

bool IsEnoughRoom(const Room& room) {
  constexpr double kRoundingError = 1e-4;
  return std::ranges::min(room) > -kRoundingError;
}

bool HasStopsAhead(const Deployment& deployment) {
  const std::vector<Step>& steps = deployment.plan->steps;
  return deployment.step + 1 < steps.size() && !steps.back().empty() &&
         steps.back().front().type == Action::Type::kStop;
}

// The first of `removed` that together make room on one agent. Empty if none
// do, as after a typo in the new definition's resources.
std::vector<Workload*> InTheWayOf(const QueueEntry& queue,
                                  const std::vector<Workload*>& removed) {
  struct Host {
    std::optional<Room> room;
    std::vector<Workload*> users;
  };
  std::map<std::string, Host> hosts;
  for (Workload* workload : removed) {
    for (const auto& [id, instance] : workload->instances.all()) {
      if (instance.unreachable_since) continue;
      const auto [it, added] = hosts.try_emplace(instance.agent->id);
      auto& [room, users] = it->second;
      if (added) room = RoomAfterLaunch(queue, it->first);
      if (!room) continue;
      AddRoomOf(*instance.spec, 1, *room);
      users.push_back(workload);
      if (IsEnoughRoom(*room)) return users;
    }
  }
  return {};
}

bool WaitsOnlyForOffers(const Context& context, const Workload& workload) {
  return workload.deploying && workload.queue && !workload.suspended &&
         workload.backoff.TimeLeft(context.clock.Now()) ==
             io::Duration::zero() &&
         workload.instances.Count(Availability::kPending) == 0 &&
         workload.instances.Count(Availability::kStopping) == 0 &&
         LaunchObstacle(*workload.queue->spec).empty() &&
         !context.state.refused_roles.contains(workload.queue->spec->role);
}

}  // namespace

void EarlyStops::Watch() {
  if (scheduled_ ||
      std::ranges::none_of(std::views::values(context_.state.deployments),
                           HasStopsAhead)) {
    return;
  }
  scheduled_ = true;
  check_ = context_.clock.RunAfter(kRoomCheckInterval, [this] {
    scheduled_ = false;
    Check();
    Watch();
  });
}

void EarlyStops::Check() {
  State& state = context_.state;
  const auto waited = std::exchange(waiting_, {});
  if (!calls_.subscribed()) return;
  for (const auto& [id, deployment] : state.deployments) {
    if (!HasStopsAhead(deployment)) continue;
    const std::vector<Workload*> removed = StoppedLater(state, deployment);
    for (const Action& action : deployment.plan->steps[deployment.step]) {
      const Workload& workload = state.WorkloadFor(action.id);
      if (!WaitsOnlyForOffers(context_, workload)) continue;
      const QueueEntry& queue = *workload.queue;
      const io::WallTime since =
          queue.offers.last_used_at.value_or(queue.since);
      waiting_[workload.id] = since;
      const auto earlier = waited.find(workload.id);
      if (earlier == waited.end() || earlier->second != since) continue;
      for (Workload* victim : InTheWayOf(queue, removed)) {
        waiting_.erase(workload.id);
        if (!victim->active) continue;
        LOG(INFO) << "deployment " << id << " stops " << victim->id
                  << " early, to make room for " << workload.id;
        Activate(context_, *victim, nullptr);
        context_.Touch(*victim);
      }
    }
  }
}

}  // namespace quorate::marathon
