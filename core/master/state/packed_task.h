// A mesos.v1.Task in its wire format, which takes a fraction of the memory of
// the message. Only the ids and the state can be read without unpacking it.
//
//   api::LocalMessage<mesos::v1::Task> message;
//   task.info.Unpack(message.get());
//   task.info.Edit([](mesos::v1::Task& task) { task.clear_statuses(); });

#ifndef QUORATE_CORE_MASTER_STATE_PACKED_TASK_H_
#define QUORATE_CORE_MASTER_STATE_PACKED_TASK_H_

#include <functional>
#include <memory>
#include <string>

#include "core/protocol/api/mesos.pb.h"

namespace quorate::master {

// One copy of an id for all tasks of a framework or of an agent.
using SharedId = std::shared_ptr<const std::string>;

class PackedTask {
 public:
  // The ids in `task` are ignored. Leaves `task` in an unspecified state.
  PackedTask(std::string id, SharedId framework_id, SharedId agent_id,
             mesos::v1::Task* task);

  const std::string& id() const { return id_; }
  const std::string& framework() const { return *framework_id_; }
  const std::string& agent() const { return *agent_id_; }
  mesos::v1::TaskState state() const { return state_; }
  void set_state(mesos::v1::TaskState state) { state_ = state; }

  // Replaces the content of `out`, and reuses its memory.
  void Unpack(mesos::v1::Task* out) const;
  // Unpacks, calls `edit`, and packs the result. `edit` must not change the
  // ids.
  void Edit(const std::function<void(mesos::v1::Task&)>& edit);

 private:
  void Pack(mesos::v1::Task& task);

  std::string id_;
  SharedId framework_id_;
  SharedId agent_id_;
  mesos::v1::TaskState state_ = mesos::v1::TASK_STAGING;
  // All other fields. Where a status repeats the id of the task or of its
  // agent, the id is present but has no value.
  std::string bytes_;
};

}  // namespace quorate::master

#endif  // QUORATE_CORE_MASTER_STATE_PACKED_TASK_H_
