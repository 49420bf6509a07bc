// What Marathon knows that may keep a remedy from working.

#ifndef QUORATE_CORE_MARATHON_STATE_OBSTACLES_H_
#define QUORATE_CORE_MARATHON_STATE_OBSTACLES_H_

#include <algorithm>
#include <string>

#include "core/marathon/state/state.h"
#include "core/protocol/problems/remedies.h"

namespace quorate::marathon {

inline problems::Obstacles ObstaclesOfAgent(const State& state,
                                            const std::string& id) {
  const KnownAgent* known = state.agents.Find(id);
  return {.silent_host = state.agents.IsSilent(id),
          .active_host =
              state.agents.detailed() && known != nullptr && !known->closed};
}

// For a remedy that enters any one of the instances.
inline problems::Obstacles ObstaclesOfInstances(const State& state,
                                                const Workload& workload) {
  return {.silent_host = std::ranges::all_of(
              workload.instances.all(), [&](const auto& each) {
                return state.agents.IsSilent(each.second.agent->id);
              })};
}

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_MARATHON_STATE_OBSTACLES_H_
