// Stands in for Marathon's volume_task.sh, and for restic. An action takes a
// few seconds, and a move waits while the two hosts are cut off. A task that is
// killed leaves behind what the real one would: locks, snapshots without a tag,
// and frozen containers. core/marathon/volumes/testing has the cases that both
// pass.

#ifndef QUORATE_SIM_MODELS_VOLUME_TASKS_VOLUME_TASKS_H_
#define QUORATE_SIM_MODELS_VOLUME_TASKS_VOLUME_TASKS_H_

#include <functional>
#include <string>
#include <vector>

#include "sim/world/machine.h"

namespace quorate::sim {

// Each host has a directory of its own at this location.
inline constexpr char kUnsharedDirectory[] = "/unshared";

// The hosts can then copy from each other, and share all other repositories.
void AddVolumeTasks(const std::vector<Host*>& hosts);

struct ObservedBackup {
  std::string series;
  std::string volume;  // The first of those that it has.
  std::string id;
  bool is_complete = false;
  bool is_doubtful = false;  // Marathon does not count it as a good one.
  size_t volumes = 1;
};
// The same. `observer` is called before a task of a backup reads from its
// volumes, and once more when the repository has all of that backup.
using BackupObserver = std::function<void(const ObservedBackup&)>;
void AddVolumeTasks(const std::vector<Host*>& hosts, BackupObserver observer);

enum class TaskFate {
  kRuns,
  kFails,        // Halfway through its work.
  kLosesAnswer,  // It does all of its work, and then fails.
  kIsSlow,
};
// Another cluster that writes to the same repositories.
struct OtherCluster {
  // Follows the last backup in each repository with one of empty volumes, whose
  // id contains "other". Releases before 3.4 did not name their cluster.
  std::function<void(bool names_cluster)> back_up;
  std::function<bool()> has_all_backups;
  // The same for one named volume, as a restored copy of this very cluster.
  std::function<void(const std::string& volume)> back_up_as_copy = {};
};
// The same. `fate` is asked at the start of each task.
OtherCluster AddVolumeTasks(const std::vector<Host*>& hosts,
                            BackupObserver observer,
                            std::function<TaskFate()> fate);

}  // namespace quorate::sim

#endif  // QUORATE_SIM_MODELS_VOLUME_TASKS_VOLUME_TASKS_H_
