#include "core/marathon/engine/instances/shutdowns.h"

#include <algorithm>
#include <chrono>

#include "core/definitions/spec/modes.h"
#include "core/marathon/engine/context/private_messages.h"
#include "core/marathon/engine/context/recorder.h"
#include "core/protocol/wire/power_off.h"

namespace quorate::marathon {
namespace {

// A replacement that no offer has fitted for so long is not worth waiting for.
constexpr io::Duration kShutdownRoomTimeout = std::chrono::seconds(8);

}  // namespace

void HostShutdowns::OnNotice(const std::string& agent_id,
                             wire::PowerOffNotice notice) {
  if (!leaving_.contains(agent_id)) {
    const std::string host = context_.state.agents.HostnameOf(agent_id);
    context_.recorder->Add({.subject = history::kHostPrefix + host,
                            .kind = history::kind::kStopped,
                            .message = "the host is shutting down",
                            .host = host});
  }
  leaving_[agent_id] = context_.clock.RunAfter(
      wire::kPowerOffExpiry,
      [this, agent_id] { leaving_.erase(leaving_.find(agent_id)); });
  const std::vector<Instance*> all = maintenance_.InstancesOn(agent_id);
  notice.set_busy(notice.stopping() ? !all.empty() : Move(agent_id, all));
  if (notice.stopping()) maintenance_.StopNext(all);
  calls_.Send(
      PrivateMessage(agent_id, wire::kPowerOff, notice.SerializeAsString()));
}

bool HostShutdowns::Move(const std::string& agent_id,
                         const std::vector<Instance*>& all) {
  const AgentTable& agents = context_.state.agents;
  const bool has_destination =
      !agents.detailed() ||
      std::ranges::any_of(agents.all(), [this](const auto& each) {
        return each.second.listed && !each.second.closed &&
               !leaving_.contains(each.first);
      });
  if (has_destination) maintenance_.Evacuate(agent_id, wire::kPowerOffExpiry);
  return std::ranges::any_of(all, [&](const Instance* instance) {
    const auto& queue = context_.state.WorkloadOf(*instance).queue;
    if (instance->decommissioned) return false;
    if (RunsOnce(*instance->spec)) return true;  // It may finish.
    return has_destination && instance->evacuating &&
           instance->PassesChecks() &&
           (!queue ||
            context_.clock.Now() - queue->began < kShutdownRoomTimeout);
  });
}

}  // namespace quorate::marathon
