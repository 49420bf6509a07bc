#include "sim/simulate/snapshot/task_placer.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "core/cli/migration/file/mesos_objects.h"
#include "core/marathon/planning/open_offer.h"
#include "core/protocol/client/cluster.h"
#include "core/resources/match.h"

namespace quorate::whatif {
namespace {

using mesos::v1::Resource;

bool MayUse(const TaskPlacer::Owner& owner, const Resource& identity) {
  const std::string* framework =
      FindReservationLabel(identity, marathon::kFrameworkIdLabel);
  if (framework != nullptr && *framework == kMarathonId) {
    return owner.instance_id ==
           *FindReservationLabel(identity, marathon::kInstanceIdLabel);
  }
  if (owner.framework_id != kMarathonId) return true;
  const auto& stack = identity.reservations();
  return owner.instance_id.empty() && !identity.has_disk() &&
         (stack.empty() || !stack.rbegin()->has_labels());
}

// Returns the volumes and special disks of `offered` that `wanted` has room
// for, and subtracts their size from it.
Resources TakeWholeDisks(const Resources& offered, Resources& wanted) {
  Resources::Protos disks;
  offered.Select([](const Resource& each) { return each.has_disk(); })
      .ToProto(&disks);
  Resources taken;
  for (const Resource& disk : disks) {
    Resources::Protos one;
    *one.Add() = disk;
    const Resources whole = Resources::FromProto(one).value();
    one[0].clear_disk();
    one[0].clear_reservations();
    const Resources size = Resources::FromProto(one).value();
    if (!wanted.Contains(size)) continue;
    wanted -= size;
    taken += whole;
  }
  return taken;
}

}  // namespace

const std::string* FindReservationLabel(const Resource& resource,
                                        absl::string_view key) {
  if (resource.reservations().empty()) return nullptr;
  for (const auto& label :
       resource.reservations().rbegin()->labels().labels()) {
    if (label.key() == key) return &label.value();
  }
  return nullptr;
}

TaskPlacer::TaskPlacer(const migration::Export& file, Snapshot& snapshot)
    : snapshot_(snapshot) {
  for (const auto& executor :
       client::AllAs<client::Allocation>(file.executors)) {
    unplaced_executors_[KeyOf(executor)] = executor;
  }
}

TaskPlacer::ExecutorKey TaskPlacer::KeyOf(
    const client::Allocation& task_or_executor) {
  return {task_or_executor.agent_id, task_or_executor.framework_id,
          task_or_executor.executor_id};
}

void TaskPlacer::AddAgent(AgentSeed agent, Resources used) {
  Resources rest = agent.total - used;
  pools_[agent.info.id().value()] = {snapshot_.agents.size(), std::move(used),
                                     std::move(rest)};
  snapshot_.agents.push_back(std::move(agent));
}

AgentSeed* TaskPlacer::FindAgent(absl::string_view id) {
  const auto pools = pools_.find(id);
  return pools == pools_.end() ? nullptr
                               : &snapshot_.agents[pools->second.agent];
}

TaskSeed& TaskPlacer::Place(const client::Task& task,
                            const std::string& task_id, const Owner& owner) {
  AgentSeed& agent = *FindAgent(task.allocation.agent_id);
  TaskSeed& seed = agent.tasks.emplace_back();
  seed.address = TaskAddress(agent.fields->ip, agent.tasks.size());
  seed.listing.mutable_framework_id()->set_value(owner.framework_id);
  seed.listing.set_state(mesos::v1::TASK_RUNNING);
  mesos::v1::TaskInfo& info = *seed.listing.mutable_task_info();
  info.set_name(task.name);
  info.mutable_task_id()->set_value(task_id);
  *info.mutable_agent_id() = agent.info.id();
  const std::string& executor_id = task.allocation.executor_id;
  if (!executor_id.empty()) {
    info.mutable_executor()->mutable_executor_id()->set_value(executor_id);
    // The executor goes first, because a pod's volumes are among its resources.
    if (const auto executor =
            unplaced_executors_.extract(KeyOf(task.allocation))) {
      PlaceExecutor(executor.mapped(), owner);
    }
  }
  Charge(task.allocation, task.id, owner, info.mutable_resources());
  ++snapshot_.task_count;
  return seed;
}

void TaskPlacer::PlaceExecutorsWithoutTasks() {
  for (const auto& [key, executor] : std::exchange(unplaced_executors_, {})) {
    const auto& [agent_id, framework_id, executor_id] = key;
    if (FindAgent(agent_id)) PlaceExecutor(executor, {framework_id});
  }
}

void TaskPlacer::PlaceExecutor(const client::Allocation& executor,
                               const Owner& owner) {
  auto& listed = FindAgent(executor.agent_id)->executors.emplace_back();
  listed.mutable_framework_id()->set_value(owner.framework_id);
  mesos::v1::ExecutorInfo& info = *listed.mutable_executor_info();
  const std::string& id = executor.executor_id;
  info.mutable_executor_id()->set_value(id);
  Charge(executor, id, owner, info.mutable_resources());
}

void TaskPlacer::Charge(const client::Allocation& holder,
                        absl::string_view name, const Owner& owner,
                        Resources::Protos* resources) {
  absl::StatusOr<Resources> wanted =
      migration::SummaryResources(holder.resources);
  if (!wanted.ok()) {
    return snapshot_.gaps.push_back(
        absl::StrCat("The resources of ", name,
                     " cannot be read: ", wanted.status().message()));
  }
  const absl::string_view role = holder.role;
  Pools& pools = pools_.find(holder.agent_id)->second;
  Resources held;
  for (Resources* pool : {&pools.used, &pools.rest}) {
    if (pool->empty() || wanted->empty()) continue;
    if (!pool->HasReservations() && pool->Contains(*wanted)) {
      *pool -= *wanted;
      held += std::exchange(*wanted, {});
      break;
    }
    const Resources offered = pool->VisibleTo(role).Select(
        [&](const Resource& identity) { return MayUse(owner, identity); });
    Resources taken = TakeWholeDisks(offered, *wanted);
    ResourceMatch match = MatchResources(offered, *wanted);
    taken += match.taken;
    *wanted = std::move(match.missing);
    *pool -= taken;
    held += taken;
  }
  if (!wanted->empty()) {
    snapshot_.gaps.push_back(absl::StrCat(name, " holds ", wanted->ToText(),
                                          " more than its agent has left"));
  }
  held.Allocate(role);
  held.ToProto(resources);
}

}  // namespace quorate::whatif
