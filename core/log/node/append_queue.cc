#include "core/log/node/append_queue.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/mutation.h"
#include "core/log/paxos/usage.h"

namespace quorate::log {
namespace {

// The limits on the appends that share one position.
constexpr size_t kMaxBatch = 4096;
constexpr size_t kMaxBatchBytes = 2 << 20;

}  // namespace

AppendQueue::AppendQueue(const io::Clock& clock, const LogOptions& options,
                         const LocalReplica& replica, const Applier& applier,
                         ProposerDriver& proposer, std::function<void()> settle)
    : clock_(clock),
      options_(options),
      replica_(replica),
      applier_(applier),
      proposer_(proposer),
      settle_(std::move(settle)) {}

void AppendQueue::Append(std::string payload, LogNode::OnAppended done) {
  absl::Status rejection;
  if (!proposer_.leading() || !applier_.missing().empty()) {
    rejection = NotLeadingError();
  } else if (payload.size() > replica_.max_entry_bytes()) {
    rejection = absl::InvalidArgumentError(
        absl::StrCat("an entry of ", payload.size(), " bytes; at most ",
                     replica_.max_entry_bytes(), " are allowed"));
  } else if (queue_.size() >= kMaxQueuedAppends) {
    rejection = absl::ResourceExhaustedError("too many appends are waiting");
  }
  if (!rejection.ok()) return done(rejection);
  if (!unmarked_requests_.empty()) MarkUserRequests();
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
  queue_.push_back({.type = TRUNCATE, .done = std::move(done), .to = to});
  settle_();
}

std::shared_ptr<void> AppendQueue::BeginUserRequest(absl::string_view request) {
  std::erase_if(unmarked_requests_,
                [](const auto& each) { return each.expired(); });
  const auto open =
      std::make_shared<std::string>(request.substr(0, kMaxRequestBytes));
  unmarked_requests_.push_back(open);
  return open;
}

// The mark goes first, so that no acknowledged change lacks one.
void AppendQueue::MarkUserRequests() {
  auto open = std::exchange(unmarked_requests_, {});
  std::erase_if(open, [](const auto& each) { return each.expired(); });
  if (!open.empty()) MarkChange(*open.back().lock(), open.size());
}

// A mark fails only with the term, which the application learns anyway.
void AppendQueue::MarkChange(std::string request, uint64_t count) {
  if (options_.rivalry == LogOptions::Rivalry::kByLength) return;
  queue_.push_back({.type = TRUNCATE,
                    .payload = std::move(request),
                    .done = [](const auto&) {},
                    .changes = count});
}

void AppendQueue::MarkMove(LogNode::OnAppended done) {
  queue_.push_back({.type = TRUNCATE,
                    .done = std::move(done),
                    .declaration = Declaration::kMove});
}

void AppendQueue::MarkCopy(LogNode::OnAppended done) {
  queue_.push_back({.type = TRUNCATE,
                    .done = std::move(done),
                    .declaration = Declaration::kCopy});
}

void AppendQueue::MarkAccepted(Usage acceptance, LogNode::OnAppended done) {
  acceptance.set_accepted_before(clock_.WallNow().time_since_epoch() /
                                 std::chrono::seconds(1));
  queue_.push_back({.type = TRUNCATE,
                    .payload = "an operator accepted the loss of changes",
                    .done = std::move(done),
                    .changes = 1,
                    .losses = std::make_unique<Usage>(std::move(acceptance))});
}

void AppendQueue::MarkMissing(const witness::Changes& missing,
                              LogNode::OnAppended done) {
  queue_.push_front({.type = TRUNCATE,
                     .done = std::move(done),
                     .losses = std::make_unique<Usage>()});
  *queue_.front().losses->mutable_missing() = missing;
}

std::string AppendQueue::PayloadOf(const PendingAppend& truncation) const {
  Truncation payload;
  payload.set_to(truncation.to);
  if (const auto term = applier_.term(); term && truncation.to > 0)
    *payload.mutable_term() = *term;
  if (truncation.losses) *payload.mutable_usage() = *truncation.losses;
  if (truncation.changes == 0 && truncation.declaration == Declaration::kNone) {
    if (!truncation.losses &&
        options_.rivalry != LogOptions::Rivalry::kByLength)
      *payload.mutable_usage() = applier_.usage();
    return payload.SerializeAsString();
  }
  Usage::Mark& mark = *payload.mutable_usage()->add_marks() =
      LastMark(applier_.usage());
  mark.set_position(applier_.applied());
  mark.set_process(replica_.boot_nonce());
  mark.clear_term_ended_at();
  if (truncation.losses) mark.set_accepted_at(mark.position());
  mark.set_changes(mark.changes() + truncation.changes);
  if (truncation.declaration == Declaration::kMove) {
    mark.set_moved_at(mark.position());
  } else if (truncation.declaration == Declaration::kCopy) {
    mark.set_copied_at(mark.position());
  } else {
    mark.set_changed_at(mark.position());
  }
  mark.set_time(clock_.WallNow().time_since_epoch() / std::chrono::seconds(1));
  mark.set_request(truncation.payload);
  return payload.SerializeAsString();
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
    entry->add_payload(append.type == TRUNCATE ? PayloadOf(append)
                                               : std::move(append.payload));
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
