#include "sim/checkers/cluster/container_leaks.h"

#include <set>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/agent/command_tasks/stand_in_keeper.h"
#include "core/agent/state/model.h"
#include "sim/world/containers.h"

namespace quorate::sim {

std::string ContainerLeaks(Host& host, const agent::Workload& workload) {
  std::set<std::string> executors;
  std::set<std::string> unacknowledged;
  bool needs_stand_in = false;
  for (const auto& [framework_id, framework] : workload.frameworks()) {
    for (const auto& [id, executor] : framework->executors) {
      unacknowledged.insert(executor->run->container_id);
      if (executor->state == agent::Executor::State::kTerminated) continue;
      needs_stand_in |= executor->in_agent;
      executors.insert(executor->run->container_id);
    }
  }
  std::string leaks;
  std::set<std::string> running;
  for (const io::ContainerInfo& container : host.containers().Running()) {
    const std::string& id = container.id;
    running.insert(id);
    if (executors.count(id.substr(0, id.find('.'))) > 0) continue;
    if (agent::IsStandIn(id) && std::exchange(needs_stand_in, false)) continue;
    absl::StrAppend(&leaks, host.name(), " leaks container ", id, "; ");
  }
  for (const auto& [id, exit] : host.containers().unreaped()) {
    if (unacknowledged.count(id) > 0) continue;
    absl::StrAppend(&leaks, host.name(), " leaks the exit of container ", id,
                    "; ");
  }
  for (const auto& [id, resources] : host.containers().held()) {
    if (running.count(id) > 0) continue;
    absl::StrAppend(&leaks, host.name(), " leaks the ",
                    absl::StrJoin(resources, ", "), " of container ", id, "; ");
  }
  return leaks;
}

}  // namespace quorate::sim
