// The files through which an agent and its stand-in (stand_in.h) hand command
// tasks over to each other: one TaskRecord for each container.
//
// They are not synced, because they mean nothing once the machine has gone
// down. Errors are logged: a task without a record runs on, and only loses the
// stand-in's care.

#ifndef QUORATE_CORE_FRAMEWORK_EXECUTOR_TASK_RECORDS_H_
#define QUORATE_CORE_FRAMEWORK_EXECUTOR_TASK_RECORDS_H_

#include <functional>
#include <map>
#include <memory>
#include <string>

#include "core/framework/executor/task_record.pb.h"
#include "io/environment.h"

namespace quorate::executor {

class TaskRecords {
 public:
  using Map = std::map<std::string, TaskRecord>;  // By container id.

  // `environment` outlives the object. `work_dir` is the agent's.
  TaskRecords(io::Environment& environment, const std::string& work_dir);

  const std::string& directory() const { return directory_; }

  // These take effect, and call back, in the order of the calls.
  // A record that cannot be read is returned empty.
  void Load(std::function<void(Map)> done);
  void Save(const std::string& id, const TaskRecord& record,
            std::function<void()> done);
  void Remove(const std::string& id);

 private:
  io::Disk& disk_;
  const std::string directory_;
  const std::unique_ptr<io::WorkQueue> work_queue_;
};

inline constexpr uint32_t kTaskRecordVersion = 1;

// The subcommand of mesos-executor that runs the stand-in.
inline constexpr char kStandInCommand[] = "stand-in";

}  // namespace quorate::executor

#endif  // QUORATE_CORE_FRAMEWORK_EXECUTOR_TASK_RECORDS_H_
