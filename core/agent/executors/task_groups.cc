#include "core/agent/executors/task_groups.h"

#include <tuple>
#include <utility>

namespace quorate::agent {
namespace {

// Identifies the launch of the group's first task.
auto GroupKey(const wire::Launch& launch) {
  return std::make_tuple(launch.generation(), launch.epoch(),
                         launch.number() - launch.group_index());
}

}  // namespace

std::vector<wire::RunTask> GroupAssembler::Add(wire::RunTask message) {
  const wire::Launch launch = message.launch();
  if (launch.group_index() == 0) partial_.clear();
  if (launch.group_index() != partial_.size()) return {};
  partial_.push_back(std::move(message));
  if (partial_.size() < launch.group_size()) return {};
  return std::exchange(partial_, {});
}

bool InSameGroup(const Task& a, const Task& b) {
  return a.launch.group_size() > 0 && GroupKey(a.launch) == GroupKey(b.launch);
}

std::vector<std::string> QueuedGroupOf(const Executor& executor,
                                       const Task& task) {
  if (task.launch.group_size() == 0) return {task.id()};
  std::vector<std::string> ids;
  for (const std::string& id : executor.queue) {
    if (GroupKey(executor.tasks.at(id).launch) == GroupKey(task.launch)) {
      ids.push_back(id);
    }
  }
  return ids;
}

}  // namespace quorate::agent
