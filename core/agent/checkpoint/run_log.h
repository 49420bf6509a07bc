// The log of one run of an executor: the executor, its tasks, and their status
// updates. It is a file of RunRecords, each synced before the next is written.
// The file never exists without its first record.

#ifndef QUORATE_CORE_AGENT_CHECKPOINT_RUN_LOG_H_
#define QUORATE_CORE_AGENT_CHECKPOINT_RUN_LOG_H_

#include <cstddef>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "core/agent/checkpoint/checkpoint.pb.h"
#include "core/protocol/api/task_state.h"

namespace quorate::agent {

struct RecoveredUpdate {
  std::shared_ptr<const mesos::v1::TaskStatus> status;
  // If `status` is null, this entry records the acknowledgement of an update.
  std::string acknowledged_uuid;
};

struct RecoveredTask {
  mesos::v1::TaskInfo info;
  wire::Launch launch;
  std::vector<RecoveredUpdate> updates;
};

struct RecoveredExecutor {
  ExecutorRecord record;
  std::string container_id;
  std::map<std::string, RecoveredTask> tasks;
};

// Adds the log's contents to `run`. Returns DataLoss if the log is damaged,
// after adding the part before the damage. `valid_bytes` is set to the length
// of that part, or of the log without a torn last record. It is 0 if not even
// the first record is intact.
absl::Status ReadRunLog(absl::string_view file, RecoveredExecutor* run,
                        size_t* valid_bytes);

// Compacts a log that is durable in full. The result omits the tasks whose end
// is acknowledged, and the acknowledged updates that are too old to be
// recognized as duplicates. Returns DataLoss if the log is damaged.
absl::StatusOr<std::string> ShortRunLog(absl::string_view file);

}  // namespace quorate::agent

#endif  // QUORATE_CORE_AGENT_CHECKPOINT_RUN_LOG_H_
