// The log of one run of an executor: how it began, the tasks that it was to
// have, and their updates. A file of RunRecords, each synced before the next;
// the first one is there as long as the file is.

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

namespace quorate::agent {

struct RecoveredUpdate {
  std::shared_ptr<const mesos::v1::TaskStatus> status;
  // Without a status: that update has been acknowledged.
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

bool IsTerminal(mesos::v1::TaskState state);

// Adds what the log says to `run`. DataLoss if it is damaged: then the part
// before the damage counts. `valid_bytes`: of that part, or of all but a last
// record that a crash has torn; 0 if not even the beginning is there.
absl::Status ReadRunLog(absl::string_view file, RecoveredExecutor* run,
                        size_t* valid_bytes);

// A log that says the same as this one, all of which is durable, but for tasks
// whose end has been acknowledged, and for updates that are acknowledged and
// too old to be recognized. DataLoss if it is damaged.
absl::StatusOr<std::string> ShortRunLog(absl::string_view file);

}  // namespace quorate::agent

#endif  // QUORATE_CORE_AGENT_CHECKPOINT_RUN_LOG_H_
