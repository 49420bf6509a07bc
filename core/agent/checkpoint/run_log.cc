#include "core/agent/checkpoint/run_log.h"

#include <algorithm>
#include <memory>
#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/agent/checkpoint/outline.pb.h"
#include "core/agent/checkpoint/status_updates.h"
#include "core/base/mutation.h"
#include "core/protocol/work_dir/records.h"
#include "io/status_macros.h"

namespace quorate::agent {
namespace {

void Apply(RunRecord record, RecoveredExecutor* run) {
  if (record.has_executor())
    run->record = std::move(*record.mutable_executor());
  if (record.has_task()) {
    // An earlier task may have had the same id. Its updates are discarded.
    const std::string id = record.task().task_id().value();
    run->tasks[id] = {std::move(*record.mutable_task()), record.launch(), {}};
  }
  if (!record.has_update()) return;
  const auto task = run->tasks.find(record.task_id());
  // The agent may have adopted the task from the executor, without a record.
  if (task == run->tasks.end()) return;
  RecoveredUpdate update = {.acknowledged_uuid =
                                record.update().acknowledged_uuid()};
  if (record.update().has_update()) {
    update.status = std::make_shared<mesos::v1::TaskStatus>(std::move(
        *record.mutable_update()->mutable_update()->mutable_status()));
  }
  task->second.updates.push_back(std::move(update));
}

// The records of a task whose end has not been acknowledged.
struct OpenTask {
  struct Update {
    absl::string_view payload;
    bool acknowledgement = false;
  };
  absl::string_view begin;
  std::vector<Update> updates;  // In order, with their acknowledgements.
  std::optional<std::string> last_uuid;  // Of the terminal update.
};
using OpenTasks = std::map<std::string, OpenTask>;

void Follow(const RunOutline& record, absl::string_view payload,
            OpenTasks* tasks) {
  if (record.has_task()) {
    (*tasks)[record.task().task_id().value()] = {.begin = payload};
  }
  if (!record.has_update()) return;
  const auto it = tasks->find(record.task_id());
  if (it == tasks->end()) return;
  OpenTask& task = it->second;
  const RunOutline::Update& update = record.update();
  const RunOutline::Status& status = update.update().status();
  if ((update.has_acknowledged_uuid() &&
       update.acknowledged_uuid() == task.last_uuid) ||
      (api::IsTerminal(status.state()) &&
       Mutated(NamedBug("agent.journal_drops_unacknowledged_end")))) {
    tasks->erase(it);
    return;
  }
  if (!task.last_uuid.has_value() && api::IsTerminal(status.state())) {
    task.last_uuid = status.uuid();
  }
  task.updates.push_back({payload, update.has_acknowledged_uuid()});
}

// Returns the task's record, and those of the updates that its stream still
// remembers.
std::vector<absl::string_view> PayloadsToKeep(const OpenTask& task) {
  std::vector<absl::string_view> payloads = {task.begin};
  size_t acknowledged = 0;
  for (const OpenTask::Update& update : task.updates) {
    if (update.acknowledgement) ++acknowledged;
  }
  // Updates are acknowledged in order, so the first acknowledgements belong to
  // the first updates.
  size_t acknowledgements =
      acknowledged - std::min(acknowledged, StatusUpdates::kMaxRemembered);
  size_t updates = acknowledgements;
  for (const OpenTask::Update& update : task.updates) {
    size_t& forgotten = update.acknowledgement ? acknowledgements : updates;
    if (forgotten > 0) {
      --forgotten;
    } else {
      payloads.push_back(update.payload);
    }
  }
  return payloads;
}

absl::Status Parse(absl::string_view payload,
                   google::protobuf::MessageLite* record) {
  if (record->ParseFromArray(payload.data(),
                             static_cast<int>(payload.size()))) {
    return absl::OkStatus();
  }
  return absl::DataLossError("a record is not a valid RunRecord");
}

}  // namespace

absl::Status ReadRunLog(absl::string_view file, RecoveredExecutor* run,
                        size_t* valid_bytes) {
  RecordLog log;
  absl::Status status = SplitRecords(file, &log);
  *valid_bytes = 0;
  for (const absl::string_view payload : log.payloads) {
    RunRecord record;
    RETURN_IF_ERROR(Parse(payload, &record));
    Apply(std::move(record), run);
    *valid_bytes =
        static_cast<size_t>(payload.data() + payload.size() - file.data());
  }
  if (status.ok() && log.payloads.empty()) {
    return absl::DataLossError("its first record is damaged");
  }
  return status;
}

absl::StatusOr<std::string> ShortRunLog(absl::string_view file) {
  RecordLog log;
  absl::Status status = SplitRecords(file, &log);
  if (!status.ok()) return status;
  // The whole log was synced, so an invalid record is damaged, not torn.
  if (log.payloads.empty() || log.valid_bytes != file.size()) {
    return absl::DataLossError(
        absl::StrCat("the record at offset ", log.valid_bytes, " is damaged"));
  }
  OpenTasks tasks;
  RunOutline outline;  // Shared by all records, to reuse its memory.
  for (const absl::string_view payload : log.payloads) {
    status = Parse(payload, &outline);
    if (!status.ok()) return status;
    Follow(outline, payload, &tasks);
  }
  RunRecord record;
  status = Parse(log.payloads.front(), &record);
  record.clear_task();
  std::string shorter = EncodeRecord(record);
  for (const auto& [id, task] : tasks) {
    for (const absl::string_view payload : PayloadsToKeep(task)) {
      status.Update(Parse(payload, &record));
      // The first task's record also holds the executor.
      record.clear_executor();
      shorter += EncodeRecord(record);
    }
  }
  if (!status.ok()) return status;
  return shorter;
}

}  // namespace quorate::agent
