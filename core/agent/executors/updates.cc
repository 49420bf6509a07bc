#include "core/agent/executors/updates.h"

#include <glog/logging.h>

#include <utility>

#include "core/base/mutation.h"
#include "core/protocol/api/local_message.h"
#include "core/protocol/api/task_state.h"
#include "core/protocol/work_dir/records.h"

namespace quorate::agent {
namespace {

StatusUpdates::SharedUpdate Shared(
    const std::string& framework_id, const std::string& executor_id,
    std::shared_ptr<const mesos::v1::TaskStatus> status) {
  auto update = std::make_shared<StatusUpdates::Update>();
  update->stream = {framework_id, status->task_id().value()};
  update->uuid = status->uuid();
  update->terminal = api::IsTerminal(status->state());
  update->executor_id = executor_id;
  update->status = std::move(status);
  return update;
}

std::string RecordOf(const StatusUpdates::Output& output) {
  const StatusUpdates::Update& update = *output.update;
  api::LocalMessage<RunRecord> record;
  record->set_task_id(update.stream.task_id);
  if (output.kind == StatusUpdates::Output::Kind::kPersistUpdate) {
    MakeMessage(update, record->mutable_update()->mutable_update());
  } else {
    record->mutable_update()->set_acknowledged_uuid(update.uuid);
  }
  return EncodeRecord(*record);
}

}  // namespace

void MakeMessage(const StatusUpdates::Update& update,
                 wire::StatusUpdate* message) {
  CHECK(message->GetArena() != nullptr) << "it would own the status";
  message->mutable_framework_id()->set_value(update.stream.framework_id);
  if (!update.executor_id.empty()) {
    message->mutable_executor_id()->set_value(update.executor_id);
  }
  message->unsafe_arena_set_allocated_status(api::Borrow(*update.status));
}

Updates::Updates(io::Environment& environment, Store& store, Listener* listener,
                 UpdateObserver* observer)
    : environment_(environment),
      store_(store),
      listener_(listener),
      observer_(observer) {}

void Updates::NotifyObserver(const StatusUpdates::Update& update,
                             bool durable) {
  if (observer_ == nullptr) return;
  observer_->OnTaken(update.stream.framework_id, update.stream.task_id,
                     update.uuid, durable);
}

absl::Status Updates::Take(const std::string& framework_id,
                           const std::string& executor_id,
                           std::shared_ptr<const mesos::v1::TaskStatus> status,
                           std::shared_ptr<const Run> run) {
  const StatusUpdates::SharedUpdate update =
      Shared(framework_id, executor_id, std::move(status));
  const bool checkpointed = run != nullptr;
  if (checkpointed) runs_[update->stream] = std::move(run);
  StatusUpdates::Outputs outputs;
  const absl::Status taken = machine_.OnUpdate(environment_.clock().Now(),
                                               update, checkpointed, &outputs);
  if (!checkpointed && machine_.Knows(update->stream, update->uuid)) {
    NotifyObserver(*update, false);
  }
  CarryOut(std::move(outputs));
  return taken;
}

void Updates::Acknowledge(const StatusUpdates::Stream& stream,
                          absl::string_view uuid) {
  StatusUpdates::Outputs outputs;
  const absl::Status known = machine_.OnAcknowledgement(
      environment_.clock().Now(), stream, uuid, &outputs);
  if (!known.ok()) {
    LOG(INFO) << "ignoring an acknowledgement for task '" << stream.task_id
              << "': " << known.message();
  }
  CarryOut(std::move(outputs));
}

bool Updates::Knows(const StatusUpdates::Stream& stream,
                    absl::string_view uuid) const {
  return machine_.Knows(stream, uuid);
}

bool Updates::HasPending(const StatusUpdates::Stream& stream) const {
  return machine_.HasPending(stream);
}

void Updates::Resume() {
  StatusUpdates::Outputs outputs;
  machine_.Resume(environment_.clock().Now(), &outputs);
  CarryOut(std::move(outputs));
}

void Updates::Repeat(const std::string& framework_id) {
  StatusUpdates::Outputs outputs;
  machine_.Repeat(environment_.clock().Now(), framework_id, &outputs);
  CarryOut(std::move(outputs));
}

void Updates::Pause() {
  machine_.Pause();
  ArmRetry();
}

void Updates::RemoveFramework(const std::string& framework_id) {
  machine_.Remove(framework_id);
  std::erase_if(runs_, [&](const auto& entry) {
    return entry.first.framework_id == framework_id;
  });
  ArmRetry();
}

void Updates::Remove(const StatusUpdates::Stream& stream) {
  machine_.Remove(stream);
  ArmRetry();
}

bool Updates::Recover(const std::shared_ptr<const Run>& run,
                      const std::string& task_id,
                      const std::vector<RecoveredUpdate>& updates) {
  const StatusUpdates::Stream stream = {run->framework_id, task_id};
  std::vector<StatusUpdates::Record> inputs;
  for (const RecoveredUpdate& update : updates) {
    if (update.status == nullptr) {
      inputs.push_back({.acknowledged_uuid = update.acknowledged_uuid});
    } else {
      inputs.push_back({.update = Shared(run->framework_id, run->executor_id,
                                         update.status)});
      NotifyObserver(*inputs.back().update, true);
    }
  }
  if (!machine_.Recover(stream, inputs)) return false;
  runs_[stream] = run;
  return true;
}

void Updates::CarryOut(StatusUpdates::Outputs outputs) {
  ArmRetry();
  std::vector<Output> ready;
  for (Output& output : outputs) {
    if (output.write > 0) {
      Persist(output);
    } else if (output.after > durable_ && !Mutated(Bug::kUpdateBeforeDurable)) {
      waiting_.push_back(std::move(output));
    } else {
      ready.push_back(std::move(output));
    }
  }
  for (const Output& output : ready) Release(output);
}

void Updates::Persist(const Output& output) {
  const auto run = runs_.find(output.update->stream);
  CHECK(run != runs_.end()) << output.update->stream.task_id;
  store_.Write(
      [run = run->second, output](Checkpoints& checkpoints) {
        return checkpoints.Append(*run, RecordOf(output));
      },
      [this, output] {
        if (output.kind == Output::Kind::kPersistUpdate) {
          NotifyObserver(*output.update, true);
        }
        OnDurable(output.write);
      });
}

void Updates::OnDurable(uint64_t write) {
  CHECK_EQ(write, durable_ + 1);
  durable_ = write;
  while (!waiting_.empty() && waiting_.front().after <= durable_) {
    const Output output = std::move(waiting_.front());
    waiting_.pop_front();
    Release(output);
  }
}

void Updates::Release(const Output& output) {
  const StatusUpdates::Update& update = *output.update;
  switch (output.kind) {
    case Output::Kind::kAccepted:
      return listener_->OnAccepted(update);
    case Output::Kind::kForward:
      listener_->OnForward(update);
      if (Mutated(Bug::kForwardAcknowledges)) {
        Acknowledge(update.stream, update.uuid);
      }
      return;
    case Output::Kind::kFinished:
      if (!Mutated(Bug::kStreamsKept)) runs_.erase(update.stream);
      return listener_->OnFinished(update);
    case Output::Kind::kPersistUpdate:
    case Output::Kind::kPersistAcknowledgement:
      return;
  }
}

std::vector<QueueSize> Updates::queues() const {
  return {
      // The terminal one is taken in any case.
      {"updates of a task", machine_.longest(), StatusUpdates::kMaxPending + 1,
       /*fills=*/machine_.paused() || machine_.has_overdue()},
      // A finished stream keeps its run until its end is durable.
      {"checkpointed streams", runs_.size(),
       machine_.streams() + waiting_.size()},
  };
}

void Updates::ArmRetry() {
  retry_.Cancel();
  const std::optional<io::Instant> due = machine_.NextRetry();
  if (!due.has_value()) return;
  retry_ =
      environment_.clock().RunAfter(*due - environment_.clock().Now(), [this] {
        StatusUpdates::Outputs outputs;
        machine_.OnTimer(environment_.clock().Now(), &outputs);
        CarryOut(std::move(outputs));
      });
}

}  // namespace quorate::agent
