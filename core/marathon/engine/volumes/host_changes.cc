#include "core/marathon/engine/volumes/host_changes.h"

#include <string>
#include <utility>
#include <vector>

#include "core/framework/history/event.h"
#include "core/protocol/wire/host_attribute.h"

namespace quorate::marathon {
namespace {

// Null unless the agent is connected, with another name or address than
// recorded.
AgentPtr ChangedHost(const AgentTable& agents, const Agent& recorded) {
  const KnownAgent* known = agents.Find(recorded.id);
  if (known == nullptr || !known->listed) return nullptr;
  const Agent& now = *known->agent;
  const bool changed = now.Field(wire::kHostAttribute) != nullptr &&
                       !now.ip.empty() &&
                       (now.ip != recorded.ip || now.name() != recorded.name());
  return changed ? known->agent : nullptr;
}

void ReplaceMovedInstances(Context& context, Tracker& tracker) {
  std::vector<std::pair<Workload*, std::string>> moved;
  for (auto& [spec_id, workload] : context.state.workloads) {
    for (const auto& [id, instance] : workload.instances.all()) {
      const AgentPtr now = ChangedHost(context.state.agents, *instance.agent);
      if (now && now->ip != instance.agent->ip)
        moved.emplace_back(&workload, id);
    }
  }
  for (const auto& [workload, id] : moved) {
    Instance* instance = workload->instances.Find(id);
    if (instance == nullptr || instance->decommissioned) continue;
    context.Record(*instance, history::kind::kMoving,
                   "it is replaced, because its host has a new address");
    tracker.Decommission(*instance);
  }
}

}  // namespace

void FollowHostChanges(Context& context, Tracker& tracker,
                       Reservations& reservations) {
  State& state = context.state;
  for (auto& [id, copy] : state.volume_copies) {
    if (const AgentPtr now = ChangedHost(state.agents, *copy.agent)) {
      copy.agent = now;
      context.journal.Save(copy);
    }
  }
  for (auto& [id, reservation] : state.reservations) {
    if (const AgentPtr now = ChangedHost(state.agents, *reservation.agent))
      reservations.SetAgent(reservation, now);
  }
  for (const auto& [id, known] : state.agents.all()) {
    if (known.agent->Field(wire::kAddressesAttribute) != nullptr)
      return ReplaceMovedInstances(context, tracker);
  }
}

}  // namespace quorate::marathon
