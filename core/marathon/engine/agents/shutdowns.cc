#include "core/marathon/engine/agents/shutdowns.h"

#include <algorithm>
#include <chrono>
#include <set>
#include <utility>

#include "core/marathon/engine/private_messages.h"
#include "core/marathon/engine/recorder.h"
#include "core/marathon/spec/modes.h"
#include "core/wire/evacuation/power_off.h"

namespace quorate::marathon {
namespace {

// A replacement that no offer has fitted for so long is not worth waiting for.
constexpr io::Duration kShutdownRoomPatience = std::chrono::seconds(8);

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
  std::vector<Instance*> all;
  for (auto& [spec_id, workload] : context_.state.workloads) {
    for (const auto& [id, instance] : workload.instances.all()) {
      if (instance.agent->id == agent_id)
        all.push_back(workload.instances.Find(id));
    }
  }
  notice.set_busy(notice.stopping() ? Stop(std::move(all))
                                    : Move(agent_id, all));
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
            context_.clock.Now() - queue->began < kShutdownRoomPatience);
  });
}

bool HostShutdowns::Stop(std::vector<Instance*> all) {
  if (all.empty()) return false;
  std::set<std::string> needed;
  for (const Instance* instance : all) {
    const std::vector<std::string>& ids = instance->spec->dependencies;
    needed.insert(ids.begin(), ids.end());
  }
  std::erase_if(all, [&](const Instance* instance) {
    return needed.contains(instance->spec->id);
  });
  const auto is_global = [](const Instance* instance) {
    return RunsOnEveryAgent(*instance->spec);
  };
  if (!std::ranges::all_of(all, is_global)) std::erase_if(all, is_global);
  for (Instance* instance : all) tracker_.Decommission(*instance);
  return true;
}

}  // namespace quorate::marathon
