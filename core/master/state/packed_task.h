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
#include <utility>

#include "core/api/mesos.pb.h"

namespace quorate::master {

// One copy of an id for all tasks of a framework or of an agent.
using SharedId = std::shared_ptr<const std::string>;

class PackedTask {
 public:
  PackedTask() : PackedTask(mesos::v1::Task()) {}
  // The ids in `task` are ignored. Leaves `task` in an unspecified state.
  PackedTask(std::string id, SharedId framework_id, SharedId agent_id,
             mesos::v1::Task* task);
  PackedTask(const PackedTask& other);
  PackedTask(PackedTask&&) = default;
  PackedTask& operator=(const PackedTask& other) {
    return *this = PackedTask(other);
  }
  PackedTask& operator=(PackedTask&&) = default;

  const std::string& id() const {
    return open_ ? open_->task_id().value() : id_;
  }
  const std::string& framework() const {
    return open_ ? open_->framework_id().value() : *framework_id_;
  }
  const std::string& agent() const {
    return open_ ? open_->agent_id().value() : *agent_id_;
  }
  mesos::v1::TaskState state() const { return open_ ? open_->state() : state_; }
  void set_state(mesos::v1::TaskState state);

  // Replaces the content of `out`, and reuses its memory.
  void Unpack(mesos::v1::Task* out) const;
  // Unpacks, calls `edit`, and packs the result. `edit` must not change the
  // ids.
  void Edit(const std::function<void(mesos::v1::Task&)>& edit);

  // The rest keeps code working that uses master::Task::info as the message
  // that it was in earlier releases. Such a task stays unpacked.

  // NOLINTBEGIN(google-explicit-constructor)
  PackedTask(mesos::v1::Task task)
      : open_(std::make_unique<mesos::v1::Task>(std::move(task))) {}
#ifdef __clang__
  // `volatile` keeps this conversion from binding to an rvalue, for which an
  // overloaded function would otherwise find two. gcc still considers it.
  [[deprecated]] operator const mesos::v1::Task&() const volatile& {
    return const_cast<const PackedTask*>(this)->Open();
  }
  [[deprecated]] operator mesos::v1::Task&() & { return Open(); }
  [[deprecated]] operator mesos::v1::Task() const&& { return Open(); }
#else
  [[deprecated]] operator const mesos::v1::Task&() const { return Open(); }
  [[deprecated]] operator mesos::v1::Task&() { return Open(); }
#endif
  // NOLINTEND(google-explicit-constructor)
  // NOLINTNEXTLINE(google-runtime-operator)
  [[deprecated]] mesos::v1::Task* operator&() const { return &Open(); }

#define QUORATE_METHOD(name)                                           \
  template <typename Message = mesos::v1::Task, typename... Arguments> \
  [[deprecated]] decltype(auto) name(Arguments&&... arguments) const { \
    Message& message = Open();                                         \
    return message.name(std::forward<Arguments>(arguments)...);        \
  }
#define QUORATE_FIELD(name)            \
  QUORATE_METHOD(name)                 \
  QUORATE_METHOD(has_##name)           \
  QUORATE_METHOD(set_##name)           \
  QUORATE_METHOD(mutable_##name)       \
  QUORATE_METHOD(clear_##name)         \
  QUORATE_METHOD(add_##name)           \
  QUORATE_METHOD(release_##name)       \
  QUORATE_METHOD(set_allocated_##name) \
  QUORATE_METHOD(name##_size)
  QUORATE_FIELD(name)
  QUORATE_FIELD(task_id)
  QUORATE_FIELD(framework_id)
  QUORATE_FIELD(executor_id)
  QUORATE_FIELD(agent_id)
  QUORATE_FIELD(resources)
  QUORATE_FIELD(statuses)
  QUORATE_FIELD(status_update_state)
  QUORATE_FIELD(status_update_uuid)
  QUORATE_FIELD(labels)
  QUORATE_FIELD(discovery)
  QUORATE_FIELD(container)
  QUORATE_FIELD(health_check)
  QUORATE_FIELD(kill_policy)
  QUORATE_FIELD(user)
  QUORATE_FIELD(limits)
  QUORATE_METHOD(has_state)
  QUORATE_METHOD(clear_state)
  QUORATE_METHOD(AppendPartialToString)
  QUORATE_METHOD(AppendToString)
  QUORATE_METHOD(ByteSize)
  QUORATE_METHOD(ByteSizeLong)
  QUORATE_METHOD(CheckInitialized)
  QUORATE_METHOD(Clear)
  QUORATE_METHOD(CopyFrom)
  QUORATE_METHOD(DebugString)
  QUORATE_METHOD(DiscardUnknownFields)
  QUORATE_METHOD(FindInitializationErrors)
  QUORATE_METHOD(GetArena)
  QUORATE_METHOD(GetCachedSize)
  QUORATE_METHOD(GetDescriptor)
  QUORATE_METHOD(GetReflection)
  QUORATE_METHOD(GetTypeName)
  QUORATE_METHOD(InitializationErrorString)
  QUORATE_METHOD(IsInitialized)
  QUORATE_METHOD(MergeFrom)
  QUORATE_METHOD(MergeFromString)
  QUORATE_METHOD(New)
  QUORATE_METHOD(ParseFromArray)
  QUORATE_METHOD(ParseFromCodedStream)
  QUORATE_METHOD(ParseFromIstream)
  QUORATE_METHOD(ParseFromString)
  QUORATE_METHOD(ParsePartialFromArray)
  QUORATE_METHOD(ParsePartialFromString)
  QUORATE_METHOD(PrintDebugString)
  QUORATE_METHOD(SerializeAsString)
  QUORATE_METHOD(SerializePartialAsString)
  QUORATE_METHOD(SerializePartialToArray)
  QUORATE_METHOD(SerializePartialToString)
  QUORATE_METHOD(SerializeToArray)
  QUORATE_METHOD(SerializeToCodedStream)
  QUORATE_METHOD(SerializeToOstream)
  QUORATE_METHOD(SerializeToString)
  QUORATE_METHOD(ShortDebugString)
  QUORATE_METHOD(SpaceUsedLong)
  QUORATE_METHOD(Swap)
  QUORATE_METHOD(Utf8DebugString)
  QUORATE_METHOD(descriptor)
  QUORATE_METHOD(mutable_unknown_fields)
  QUORATE_METHOD(unknown_fields)
#undef QUORATE_FIELD
#undef QUORATE_METHOD

 private:
  void Pack(mesos::v1::Task& task);
  mesos::v1::Task& Open() const;

  std::string id_;
  SharedId framework_id_;
  SharedId agent_id_;
  mesos::v1::TaskState state_ = mesos::v1::TASK_STAGING;
  // All other fields. Where a status repeats the id of the task or of its
  // agent, the id is present but has no value.
  std::string bytes_;
  // If set, this is the task, and the members above are unused.
  mutable std::unique_ptr<mesos::v1::Task> open_;
};

}  // namespace quorate::master

#endif  // QUORATE_CORE_MASTER_STATE_PACKED_TASK_H_
