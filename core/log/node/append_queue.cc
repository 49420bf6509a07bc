#include "core/log/node/append_queue.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/mutation.h"

namespace quorate::log {
namespace {

// The limits on the appends that share one position.
constexpr size_t kMaxBatch = 4096;
constexpr size_t kMaxBatchBytes = 2 << 20;

}  // namespace

AppendQueue::AppendQueue(const LogOptions& options, const LocalReplica& replica,
                         const Applier& applier, ProposerDriver& proposer,
                         std::function<void()> settle)
    : options_(options),
      replica_(replica),
      applier_(applier),
      proposer_(proposer),
      settle_(std::move(settle)) {}

void AppendQueue::Append(std::string payload, LogNode::OnAppended done) {
  absl::Status rejection;
  if (!proposer_.leading()) {
    rejection = NotLeadingError();
  } else if (payload.size() > replica_.max_entry_bytes()) {
    rejection = absl::InvalidArgumentError(
        absl::StrCat("an entry of ", payload.size(), " bytes; at most ",
                     replica_.max_entry_bytes(), " are allowed"));
  } else if (queue_.size() >= kMaxQueuedAppends) {
    rejection = absl::ResourceExhaustedError("too many appends are waiting");
  }
  if (!rejection.ok()) return done(rejection);
  queue_.push_back({APPEND, std::move(payload), std::move(done)});
  settle_();
}

void AppendQueue::Truncate(uint64_t to, LogNode::OnAppended done) {
  if (!proposer_.leading()) return done(NotLeadingError());
  if (to > applier_.applied()) {
    return done(absl::OutOfRangeError(
        absl::StrCat("position ", to, " is not committed; the log ends at ",
                     applier_.applied())));
  }
  Truncation truncation;
  truncation.set_to(to);
  queue_.push_back({TRUNCATE, truncation.SerializeAsString(), std::move(done)});
  settle_();
}

// The vote for a batch must fit into a segment of the journal.
size_t AppendQueue::max_batch_bytes() const {
  return std::min<uint64_t>(kMaxBatchBytes, options_.segment_bytes / 8);
}

void AppendQueue::ProposeBatch() {
  auto entry = std::make_shared<EntryProto>();
  entry->set_type(queue_.front().type);
  size_t bytes = 0;
  while (!queue_.empty() && in_flight_.size() < kMaxBatch) {
    PendingAppend& append = queue_.front();
    const bool fits = in_flight_.empty() ||
                      bytes + append.payload.size() <= max_batch_bytes();
    if (append.type != entry->type() || !fits) break;
    if (append.type == TRUNCATE && !in_flight_.empty()) break;
    bytes += append.payload.size();
    if (Mutated(Bug::kAckBeforeChosen)) append.done(applier_.applied());
    entry->add_payload(std::move(append.payload));
    in_flight_.push_back(std::move(append.done));
    queue_.pop_front();
  }
  ++batches_;
  proposer_.Propose(std::move(entry));
  proposer_.ScheduleNotice();
}

std::vector<LogNode::OnAppended> AppendQueue::CompleteBatch() {
  appended_ += in_flight_.size();
  return std::exchange(in_flight_, {});
}

void AppendQueue::FailAll(const absl::Status& status) {
  std::deque<PendingAppend> appends;
  appends.swap(queue_);
  std::vector<LogNode::OnAppended> in_flight;
  in_flight.swap(in_flight_);

  for (LogNode::OnAppended& done : in_flight) done(status);
  for (PendingAppend& append : appends) append.done(status);
}

}  // namespace quorate::log
