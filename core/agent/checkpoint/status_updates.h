// Status update streams, which deliver the states of each task to its framework
// in order and at least once.
//
// This is a pure state machine. Each task has a stream of updates. The oldest
// one is forwarded repeatedly until the framework acknowledges it. An update is
// acknowledged to the executor, and forwarded to the framework, only after its
// record is durable; the next update follows only after the framework's
// acknowledgement is durable. After any crash, the stream therefore resumes
// with the pending update, and never returns to an earlier one than the
// framework has acknowledged.
//
//   StatusUpdates::Outputs out;
//   updates.OnUpdate(now, update, true, &out);
//   for (const auto& o : out) ...   // persist, acknowledge, forward
//
// Writes are numbered from 1 and become durable in that order. An output that
// names a write in `after` must wait for it.

#ifndef QUORATE_CORE_AGENT_CHECKPOINT_STATUS_UPDATES_H_
#define QUORATE_CORE_AGENT_CHECKPOINT_STATUS_UPDATES_H_

#include <compare>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "core/base/backoff.h"
#include "core/protocol/api/mesos.pb.h"
#include "io/clock.h"

namespace quorate::agent {

class StatusUpdates {
 public:
  static constexpr io::Duration kMinRetry = std::chrono::seconds(10);
  static constexpr io::Duration kMaxRetry = std::chrono::minutes(10);
  // Limits the pending updates of a task. A terminal update is always taken.
  static constexpr size_t kMaxPending = 1000;
  // This many acknowledged updates of a task are recognized as duplicates.
  static constexpr size_t kMaxRemembered = 100;
  // This many updates of finished streams are recognized as duplicates.
  static constexpr size_t kMaxFormer = 1000;

  struct Stream {
    std::string framework_id;
    std::string task_id;

    friend auto operator<=>(const Stream&, const Stream&) = default;
  };

  // An update is immutable once it is taken, so its users share it.
  struct Update {
    Stream stream;
    std::string uuid;
    bool terminal = false;
    // The state machine does not read these two.
    std::string executor_id;
    std::shared_ptr<const mesos::v1::TaskStatus> status;
  };
  using SharedUpdate = std::shared_ptr<const Update>;

  struct Output {
    enum class Kind {
      kPersistUpdate,           // Write number `write`.
      kPersistAcknowledgement,  // Write number `write`.
      kAccepted,                // Acknowledge the update to the executor.
      kForward,                 // Send the update to the framework.
      kFinished,  // The terminal update is acknowledged: forget the task.
    };
    Kind kind;
    SharedUpdate update;
    uint64_t write = 0;
    uint64_t after = 0;  // 0: wait for nothing.
  };
  using Outputs = std::vector<Output>;

  // An update or an acknowledgement that recovery has read.
  struct Record {
    SharedUpdate update;
    std::string acknowledged_uuid;  // Set if `update` is null.
  };

  // Takes an update from an executor or from the agent itself. A duplicate, or
  // an update after the terminal one, is accepted but not forwarded. Only
  // `checkpointed` streams are persisted, and the value must be the same for
  // all updates of a stream. Returns ResourceExhausted, without taking the
  // update, if too many are pending.
  absl::Status OnUpdate(io::Instant now, const SharedUpdate& update,
                        bool checkpointed, Outputs* out);

  // Takes the framework's acknowledgement. Returns NotFound and changes nothing
  // if no pending update matches, as for a duplicate.
  absl::Status OnAcknowledgement(io::Instant now, const Stream& stream,
                                 absl::string_view uuid, Outputs* out);

  // Call these when the agent registers with a master, and when it loses the
  // master. Resume forwards the pending updates. The initial state is paused.
  void Resume(io::Instant now, Outputs* out);
  void Pause();
  bool paused() const { return paused_; }
  // Forwards the pending updates of a framework that has subscribed again: at
  // once, or kMinRetry after their last forwarding if that is recent. Does
  // nothing while paused.
  void Repeat(io::Instant now, absl::string_view framework_id, Outputs* out);

  // Forwards the updates whose retry is due. Call it at NextRetry().
  void OnTimer(io::Instant now, Outputs* out);
  std::optional<io::Instant> NextRetry() const;

  // Rebuilds a checkpointed stream, before any other input. Acknowledgements
  // that match nothing are skipped. Returns false if the stream had finished.
  bool Recover(const Stream& stream, const std::vector<Record>& records);

  // Drops all streams of a framework that is gone, or one stream.
  void Remove(absl::string_view framework_id);
  void Remove(const Stream& stream);

  // Whether an update with this uuid has been taken (and is remembered).
  bool Knows(const Stream& stream, absl::string_view uuid) const;
  // True if the update belonged to a finished stream. Such an update can arrive
  // again after a new task has reused the id.
  bool IsOfFormer(const std::string& uuid) const {
    return former_.count(uuid) > 0;
  }
  // True if the task has an unacknowledged update.
  bool HasPending(const Stream& stream) const;
  size_t streams() const { return streams_.size(); }
  // Returns the largest number of pending updates in any stream.
  size_t longest() const;
  // True if a framework has left some update unacknowledged for kMinRetry.
  bool has_overdue() const;

  // Aborts the process if the state is inconsistent.
  void CheckInvariants() const;

 private:
  struct Pending {
    SharedUpdate update;
    uint64_t write = 0;
  };
  struct State {
    bool checkpointed = false;
    bool ended = false;  // The terminal update has been taken.
    std::vector<Pending> pending;
    std::vector<std::string> acknowledged;  // UUIDs, newest last.
    uint64_t last_write = 0;                // The stream's newest write.
    Backoff retry{kMinRetry, kMaxRetry};
    io::Instant forwarded;  // The time of the last forwarding.
    std::optional<io::Instant> due;
  };
  using Streams = std::map<Stream, State>;

  static const Pending* FindPending(const State& state, absl::string_view uuid);
  static bool IsAcknowledged(const State& state, absl::string_view uuid);
  uint64_t Persist(State& state, Output::Kind kind, SharedUpdate update,
                   Outputs* out);
  static void PopFront(State& state);
  void RememberFormer(State& state);
  void Forward(io::Instant now, Streams::value_type& entry, Outputs* out);
  void SetDue(Streams::value_type& entry, std::optional<io::Instant> due);

  bool paused_ = true;
  uint64_t last_write_ = 0;
  Streams streams_;
  std::set<std::string> former_;  // uuids
  std::deque<std::set<std::string>::iterator> former_in_order_;
  // The time of the next retry of each stream with a pending update.
  std::set<std::pair<io::Instant, std::reference_wrapper<const Stream>>> due_;
};

}  // namespace quorate::agent

#endif  // QUORATE_CORE_AGENT_CHECKPOINT_STATUS_UPDATES_H_
