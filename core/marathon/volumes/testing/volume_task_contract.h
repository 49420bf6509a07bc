// What Marathon relies on in volume_task.sh. The same cases run against the
// script with rsync and restic, and against the simulator's model of them.
// Imports and exports, which need a client's session, are not covered.

#ifndef QUORATE_CORE_MARATHON_VOLUMES_TESTING_VOLUME_TASK_CONTRACT_H_
#define QUORATE_CORE_MARATHON_VOLUMES_TESTING_VOLUME_TASK_CONTRACT_H_

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "io/contract/suites.h"

namespace quorate::marathon {

// All tasks run on the machine of process 0. A volume is a directory there, and
// is named as that directory is.
class VolumeTaskContract : public io::contract::ContractTest {
 public:
  // Set by a world whose machine lacks a right that snapshots need.
  static inline std::string why_no_snapshots;

 protected:
  // The content of each file, by its relative path.
  using Files = std::map<std::string, std::string>;
  using Variables = std::map<std::string, std::string>;
  using Volumes = std::vector<std::string>;

  std::string Path(const std::string& name);
  // Replaces all files of the volume, which is created if it is missing.
  void Fill(const std::string& volume, const Files& files);
  Files FilesOf(const std::string& volume);

  // Returns the id of the task's container.
  std::string Start(const std::string& action, const Volumes& volumes,
                    Variables variables);
  // Returns the task's output, or its failure as Marathon understands it.
  absl::StatusOr<std::string> Finish(const std::string& id);
  absl::StatusOr<std::string> Do(const std::string& action,
                                 const Volumes& volumes = {},
                                 const Variables& variables = {});

  // Completes the backup that is being made, and returns the id of its snapshot
  // of each volume, separated by blanks.
  std::string Seal(const Volumes& volumes, const std::string& tags);

  std::string backup_ = "first";  // The id of the backup that is being made.

 private:
  int tasks_ = 0;
};

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_MARATHON_VOLUMES_TESTING_VOLUME_TASK_CONTRACT_H_
