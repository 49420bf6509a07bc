#include "core/agent/operations/volume_users.h"

#include <algorithm>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/protocol/work_dir/persistent_volumes.h"

namespace quorate::agent {
namespace {

using mesos::v1::Resource;

bool Includes(const Resources::Protos& resources, const Resource& volume) {
  return std::any_of(resources.begin(), resources.end(),
                     [&volume](const Resource& resource) {
                       return IsSameVolume(resource, volume);
                     });
}

bool Holds(const Executor& executor, const Resource& volume) {
  if (executor.state == Executor::State::kTerminated) return false;
  return Includes(executor.info.resources(), volume) ||
         std::ranges::any_of(executor.tasks, [&volume](const auto& entry) {
           const Task& task = entry.second;
           return task.phase != Task::Phase::kTerminated &&
                  Includes(task.info.resources(), volume);
         });
}

bool Exists(const Resources& total, const Resource& volume) {
  Resources::Protos one;
  *one.Add() = volume;
  absl::StatusOr<Resources> wanted = Resources::FromProto(one);
  if (!wanted.ok()) return false;
  wanted->Unallocate();
  return total.Contains(*wanted);
}

}  // namespace

const Executor* FindVolumeUser(const Workload& workload,
                               const Resource& volume) {
  for (const auto& [framework_id, framework] : workload.frameworks()) {
    for (const auto& [id, executor] : framework->executors) {
      if (Holds(*executor, volume)) return executor.get();
    }
  }
  return nullptr;
}

std::optional<Executor::Cause> CheckTaskVolumes(
    const Workload& workload, const Resources& total,
    const Framework& framework, const mesos::v1::TaskInfo& task) {
  std::vector<Resource> volumes;
  AppendVolumes(task.resources(), &volumes);
  if (task.has_executor() &&
      !framework.executors.contains(task.executor().executor_id().value())) {
    AppendVolumes(task.executor().resources(), &volumes);
  }
  for (const Resource& volume : volumes) {
    const char* problem = nullptr;
    if (!Exists(total, volume)) {
      problem = "does not exist on the agent";
    } else if (FindVolumeUser(workload, volume) != nullptr) {
      problem = "is still held by a task or executor that is ending; try again";
    } else {
      continue;
    }
    return Executor::Cause{
        mesos::v1::TaskStatus::REASON_RESOURCES_UNKNOWN,
        absl::StrCat("Persistent volume '", volume.disk().persistence().id(),
                     "' ", problem)};
  }
  return std::nullopt;
}

}  // namespace quorate::agent
