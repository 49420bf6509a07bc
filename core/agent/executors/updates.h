// Carries out the outputs of StatusUpdates: it writes their records, and passes
// each other output to the listener once the writes before it are durable.

#ifndef QUORATE_CORE_AGENT_EXECUTORS_UPDATES_H_
#define QUORATE_CORE_AGENT_EXECUTORS_UPDATES_H_

#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "core/agent/checkpoint/status_updates.h"
#include "core/agent/checkpoint/store.h"
#include "core/agent/state/model.h"
#include "core/agent/state/options.h"
#include "core/base/queue_size.h"
#include "core/protocol/wire/agent.pb.h"
#include "io/environment.h"

namespace quorate::agent {

// Fills in the form in which an update is checkpointed and sent. `message` must
// be on an arena, because it borrows the status.
void MakeMessage(const StatusUpdates::Update& update,
                 wire::StatusUpdate* message);

class Updates {
 public:
  class Listener {
   public:
    virtual ~Listener() = default;
    // The executor may forget the update.
    virtual void OnAccepted(const StatusUpdates::Update& update) = 0;
    // The update must be sent to the framework now.
    virtual void OnForward(const StatusUpdates::Update& update) = 0;
    // The framework has acknowledged the terminal update.
    virtual void OnFinished(const StatusUpdates::Update& update) = 0;
  };

  // All arguments outlive this object. The listener may call back; the
  // observer may be null.
  Updates(io::Environment& environment, Store& store, Listener* listener,
          UpdateObserver* observer);

  // Adds a status, which must have a uuid, to its task's stream. `executor_id`
  // is empty if no executor has the task. `run` names the log in which the task
  // is checkpointed, or is null. The errors are those of
  // StatusUpdates::OnUpdate.
  absl::Status Take(const std::string& framework_id,
                    const std::string& executor_id,
                    std::shared_ptr<const mesos::v1::TaskStatus> status,
                    std::shared_ptr<const Run> run);
  void Acknowledge(const StatusUpdates::Stream& stream, absl::string_view uuid);
  bool Knows(const StatusUpdates::Stream& stream, absl::string_view uuid) const;
  bool IsOfFormer(const std::string& uuid) const {
    return machine_.IsOfFormer(uuid);
  }
  bool HasPending(const StatusUpdates::Stream& stream) const;

  void Resume();
  void Pause();
  void Repeat(const std::string& framework_id);
  void RemoveFramework(const std::string& framework_id);
  // Drops the stream of a task that is not checkpointed.
  void Remove(const StatusUpdates::Stream& stream);

  // Rebuilds a stream, before any other call. Returns false if the task had
  // finished.
  bool Recover(const std::shared_ptr<const Run>& run,
               const std::string& task_id,
               const std::vector<RecoveredUpdate>& updates);

  std::vector<QueueSize> queues() const;
  void CheckInvariants() const { machine_.CheckInvariants(); }

 private:
  using Output = StatusUpdates::Output;

  void CarryOut(StatusUpdates::Outputs outputs);
  void Persist(const Output& output);
  void OnDurable(uint64_t write);
  void NotifyObserver(const StatusUpdates::Update& update, bool durable);
  void Release(const Output& output);
  void ArmRetry();

  io::Environment& environment_;
  Store& store_;
  Listener* const listener_;
  UpdateObserver* const observer_;
  StatusUpdates machine_;
  // The run of each checkpointed stream.
  std::map<StatusUpdates::Stream, std::shared_ptr<const Run>> runs_;
  uint64_t durable_ = 0;
  std::deque<Output> waiting_;  // Outputs that wait for writes, in order.
  io::Timer retry_;
};

}  // namespace quorate::agent

#endif  // QUORATE_CORE_AGENT_EXECUTORS_UPDATES_H_
