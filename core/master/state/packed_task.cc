#include "core/master/state/packed_task.h"

#include <glog/logging.h>

#include <utility>

#include "core/protocol/api/local_message.h"

namespace quorate::master {

PackedTask::PackedTask(std::string id, SharedId framework_id, SharedId agent_id,
                       mesos::v1::Task* task)
    : id_(std::move(id)),
      framework_id_(std::move(framework_id)),
      agent_id_(std::move(agent_id)) {
  Pack(*task);
}

void PackedTask::Pack(mesos::v1::Task& task) {
  state_ = task.state();
  task.clear_state();
  task.clear_task_id();
  task.clear_framework_id();
  task.clear_agent_id();
  for (mesos::v1::TaskStatus& status : *task.mutable_statuses()) {
    if (status.has_task_id() && status.task_id().value() == id_) {
      status.mutable_task_id()->clear_value();
    }
    if (status.has_agent_id() && status.agent_id().value() == *agent_id_) {
      status.mutable_agent_id()->clear_value();
    }
  }
  // A new string has no spare capacity.
  std::string bytes(task.ByteSizeLong(), '\0');
  task.SerializeWithCachedSizesToArray(
      reinterpret_cast<uint8_t*>(bytes.data()));
  bytes_.swap(bytes);
}

void PackedTask::Unpack(mesos::v1::Task* out) const {
  CHECK(out->ParsePartialFromString(bytes_)) << id_;
  out->set_state(state_);
  out->mutable_task_id()->set_value(id_);
  out->mutable_framework_id()->set_value(*framework_id_);
  out->mutable_agent_id()->set_value(*agent_id_);
  for (mesos::v1::TaskStatus& status : *out->mutable_statuses()) {
    if (status.has_task_id() && !status.task_id().has_value()) {
      status.mutable_task_id()->set_value(id_);
    }
    if (status.has_agent_id() && !status.agent_id().has_value()) {
      status.mutable_agent_id()->set_value(*agent_id_);
    }
  }
}

void PackedTask::Edit(const std::function<void(mesos::v1::Task&)>& edit) {
  api::LocalMessage<mesos::v1::Task> task;
  Unpack(task.get());
  edit(*task);
  Pack(*task);
}

}  // namespace quorate::master
