#include "sim/checkers/cluster/container_leaks.h"

#include <set>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/agent/state/model.h"
#include "sim/containers/containers.h"

namespace quorate::sim {

std::string ContainerLeaks(Host& host, const agent::Workload& workload) {
  std::set<std::string> executors;
  for (const auto& [framework_id, framework] : workload.frameworks()) {
    for (const auto& [id, executor] : framework->executors) {
      if (executor->state == agent::Executor::State::kTerminated) continue;
      executors.insert(executor->run->container_id);
    }
  }
  std::string leaks;
  std::set<std::string> running;
  for (const io::ContainerInfo& container : host.containers().Running()) {
    const std::string& id = container.id;
    running.insert(id);
    if (executors.count(id.substr(0, id.find('.'))) > 0) continue;
    absl::StrAppend(&leaks, host.name(), " leaks container ", id, "; ");
  }
  for (const auto& [id, resources] : host.containers().held()) {
    if (running.count(id) > 0) continue;
    absl::StrAppend(&leaks, host.name(), " leaks the ",
                    absl::StrJoin(resources, ", "), " of container ", id, "; ");
  }
  return leaks;
}

}  // namespace quorate::sim
