// AppendQueue holds the application's appends and truncations on the leader
// until they are answered. One position is in flight at a time, and the appends
// that arrive meanwhile share the next one. A truncation always has a position
// of its own.

#ifndef QUORATE_CORE_LOG_NODE_APPEND_QUEUE_H_
#define QUORATE_CORE_LOG_NODE_APPEND_QUEUE_H_

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "core/log/log_node.h"
#include "core/log/node/applier.h"
#include "core/log/node/local_replica.h"
#include "core/log/node/proposer_driver.h"

namespace quorate::log {

class AppendQueue {
 public:
  // `settle` runs after a request has been queued.
  AppendQueue(const io::Clock& clock, const LogOptions& options,
              const LocalReplica& replica, const Applier& applier,
              ProposerDriver& proposer, std::function<void()> settle);

  // These implement LogNode::Append and LogNode::Truncate.
  void Append(std::string payload, LogNode::OnAppended done);
  void Truncate(uint64_t to, LogNode::OnAppended done);

  // These add the marks of usage.h. All but the first require leadership, and
  // the caller settles.
  std::shared_ptr<void> BeginUserRequest(absl::string_view request);
  void MarkChange(std::string request, uint64_t count = 1);
  void MarkMove(LogNode::OnAppended done);
  void MarkCopy(LogNode::OnAppended done);
  void MarkAccepted(Usage acceptance, LogNode::OnAppended done);
  // This goes before all waiting requests, and adds no mark.
  void MarkMissing(const witness::Changes& missing, LogNode::OnAppended done);

  // Returns the number of requests that have not been proposed yet.
  size_t queued() const { return queue_.size(); }
  bool is_idle() const { return queue_.empty() && in_flight_.empty(); }
  // Whether the oldest of them is the mark before a user's change.
  bool begins_with_change() const {
    return !queue_.empty() && queue_.front().changes > 0;
  }
  // Proposes the oldest requests as one entry. It requires a queued request and
  // ProposerDriver::CanPropose().
  void ProposeBatch();
  // Returns the callbacks of the batch in flight, in order, for the caller to
  // run. Call it when that batch has been applied.
  [[nodiscard]] std::vector<LogNode::OnAppended> CompleteBatch();
  // Empties the queue, and then fails every request in order of arrival.
  void FailAll(const absl::Status& status);

  // These count the completed requests and the proposed batches.
  uint64_t appended() const { return appended_; }
  uint64_t batches() const { return batches_; }

 private:
  // What an operator says about the host.
  enum class Declaration { kNone, kMove, kCopy };

  struct PendingAppend {
    EntryType type = APPEND;
    std::string payload;
    LogNode::OnAppended done;
    // For a TRUNCATE, whose payload is made when its position is known. Until
    // then, `payload` describes the last of the changes.
    uint64_t to = 0;
    uint64_t changes = 0;
    Declaration declaration = Declaration::kNone;
    std::unique_ptr<Usage> losses = nullptr;  // Missing or accepted changes.
  };

  size_t max_batch_bytes() const;
  void MarkUserRequests();
  std::string PayloadOf(const PendingAppend& truncation) const;

  const io::Clock& clock_;
  const LogOptions& options_;
  const LocalReplica& replica_;
  const Applier& applier_;
  ProposerDriver& proposer_;
  const std::function<void()> settle_;

  std::deque<PendingAppend> queue_;
  std::vector<LogNode::OnAppended> in_flight_;
  std::vector<std::weak_ptr<std::string>> unmarked_requests_;
  uint64_t appended_ = 0;
  uint64_t batches_ = 0;
};

}  // namespace quorate::log

#endif  // QUORATE_CORE_LOG_NODE_APPEND_QUEUE_H_
