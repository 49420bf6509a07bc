#include "core/agent/executors/resize.h"

#include <glog/logging.h>

#include <algorithm>
#include <utility>
#include <vector>

#include "core/agent/executors/launching.h"
#include "core/protocol/work_dir/persistent_volumes.h"

namespace quorate::agent {

void ResizeContainer(Containerizer& containerizer, const Executor& executor) {
  if (!executor.launched || executor.generated) return;
  containerizer.Update(executor.run->container_id, ContainerResources(executor),
                       ContainerLimits(executor));
  if (IsBuiltIn(executor)) return;
  // Removes the links of the tasks that have ended.
  const Launch* launch = containerizer.Find(executor.run->container_id);
  if (launch == nullptr || launch->config.volumes.empty()) return;
  std::vector<mesos::v1::Resource> kept = launch->config.volumes;
  const auto is_unused =
      [used = ContainerResources(executor)](const auto& volume) {
        return std::ranges::none_of(used, [&volume](const auto& resource) {
          return IsSameVolume(resource, volume);
        });
      };
  if (std::erase_if(kept, is_unused) == 0) return;
  containerizer.SetVolumes(
      executor.run->container_id, std::move(kept),
      [](const absl::Status& status) {
        LOG_IF(WARNING, !status.ok() && !absl::IsNotFound(status))
            << "failed to unlink a persistent volume: " << status;
      });
}

}  // namespace quorate::agent
