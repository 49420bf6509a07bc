#include "core/agent/sandboxes/largest_task.h"

#include <glog/logging.h>

#include <algorithm>
#include <map>
#include <memory>
#include <set>
#include <utility>

#include "absl/strings/match.h"
#include "core/agent/containerizer/containerizer.h"
#include "core/agent/state/model.h"
#include "core/protocol/work_dir/persistent_volumes.h"

namespace quorate::agent {
namespace {

// Returns the directories outside the sandboxes, by the executor's container.
std::map<std::string, std::set<std::string>> OuterDirectories(
    const Containerizer& containerizer, const std::string& work_dir) {
  std::map<std::string, std::set<std::string>> directories;
  for (const std::string& id : containerizer.Running()) {
    const Launch& launch = *containerizer.Find(id);
    std::set<std::string>& own = directories[id.substr(0, id.find('.'))];
    if (!launch.root_changes.empty()) own.insert(launch.root_changes);
    for (const mesos::v1::Resource& volume : launch.config.resources) {
      if (!IsPersistentVolume(volume)) continue;
      const std::string path = VolumeDirectory(work_dir, volume);
      if (absl::StartsWith(path, work_dir + "/")) own.insert(path);
    }
  }
  return directories;
}

struct Search {
  void FinishOne() {
    if (--pending > 0) return;
    done(*std::ranges::max_element(tasks, {}, &TaskFiles::amount));
  }

  std::vector<TaskFiles> tasks;
  std::function<void(const TaskFiles&)> done;
  size_t pending = 1;  // The measurements, and the loop that starts them.
};

}  // namespace

std::vector<TaskFiles> ListTaskFiles(const Workload& workload,
                                     const Containerizer& containerizer,
                                     const std::string& work_dir) {
  auto outer = OuterDirectories(containerizer, work_dir);
  std::vector<TaskFiles> tasks;
  for (const auto& [framework_id, framework] : workload.frameworks()) {
    for (const auto& [id, executor] : framework->executors) {
      if (!executor->launched || !executor->HasLiveTasks()) continue;
      std::set<std::string>& own = outer[executor->run->container_id];
      own.insert(executor->sandbox);
      tasks.push_back({framework_id,
                       executor->tasks.begin()->first,
                       {own.begin(), own.end()}});
    }
  }
  return tasks;
}

void FindLargestTask(io::Containers& containers, DiskSupply::Unit unit,
                     std::vector<TaskFiles> tasks,
                     std::function<void(const TaskFiles&)> done) {
  if (tasks.empty()) return done({});
  const auto search =
      std::make_shared<Search>(Search{std::move(tasks), std::move(done)});
  for (TaskFiles& task : search->tasks) {
    const auto add = [search, &task](const absl::StatusOr<uint64_t>& amount) {
      LOG_IF(WARNING, !amount.ok()) << "failed to measure the files of task '"
                                    << task.task_id << "': " << amount.status();
      task.amount += amount.value_or(0);
      search->FinishOne();
    };
    for (const std::string& path : task.directories) {
      ++search->pending;
      unit == DiskSupply::Unit::kBytes ? containers.MeasureDirectory(path, add)
                                       : containers.CountInodes(path, add);
    }
  }
  search->FinishOne();
}

}  // namespace quorate::agent
