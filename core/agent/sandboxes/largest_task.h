// Finds the running task that uses the most bytes or inodes of the work
// directory, with its sandbox, its volumes and the changes to its image.

#ifndef QUORATE_CORE_AGENT_SANDBOXES_LARGEST_TASK_H_
#define QUORATE_CORE_AGENT_SANDBOXES_LARGEST_TASK_H_

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "core/agent/checkpoint/disk_space.h"
#include "io/containers.h"

namespace quorate::agent {

class Containerizer;
class Workload;

// The tasks of one executor count as one, under the id of the first.
struct TaskFiles {
  std::string framework_id;
  std::string task_id;
  std::vector<std::string> directories;
  uint64_t amount = 0;  // FindLargestTask sets it.
};

std::vector<TaskFiles> ListTaskFiles(const Workload& workload,
                                     const Containerizer& containerizer,
                                     const std::string& work_dir);

// Passes an amount of 0 if there is no task. It may call back at once.
void FindLargestTask(io::Containers& containers, DiskSupply::Unit unit,
                     std::vector<TaskFiles> tasks,
                     std::function<void(const TaskFiles&)> done);

}  // namespace quorate::agent

#endif  // QUORATE_CORE_AGENT_SANDBOXES_LARGEST_TASK_H_
