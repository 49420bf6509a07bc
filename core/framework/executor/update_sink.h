// Where a TaskRunner sends the status updates of its task.

#ifndef QUORATE_CORE_FRAMEWORK_EXECUTOR_UPDATE_SINK_H_
#define QUORATE_CORE_FRAMEWORK_EXECUTOR_UPDATE_SINK_H_

#include <string>

#include "core/protocol/api/mesos.pb.h"

namespace quorate::executor {

class UpdateSink {
 public:
  virtual ~UpdateSink() = default;

  // Sets the uuid, timestamp, source and executor id, and sends the update.
  virtual void SendUpdate(mesos::v1::TaskStatus status) = 0;
  // Whether an update of the task has yet to be taken by the agent.
  virtual bool HasUnacknowledged(const std::string& task_id) const = 0;
};

}  // namespace quorate::executor

#endif  // QUORATE_CORE_FRAMEWORK_EXECUTOR_UPDATE_SINK_H_
