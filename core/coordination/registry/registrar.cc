#include "core/coordination/registry/registrar.h"

#include <glog/logging.h>

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/mutation.h"
#include "core/log/node/write_room.h"
#include "core/protocol/client/causes.h"

namespace quorate::registry {
namespace {

constexpr size_t kMaxBatch = 1000;
constexpr size_t kMaxBatchBytes = 4 << 20;
// A batch that is not full yet takes one more operation of up to this size.
constexpr size_t kMaxOperationBytes = 8 << 20;
static_assert(kMaxBatchBytes + kMaxOperationBytes < log::kMaxEntryBytes);

Registrar::Options Fit(Registrar::Options options,
                       const log::LogOptions& log_options) {
  // A log with small segments takes small entries only.
  options.snapshot_part_bytes = std::min<uint64_t>(
      options.snapshot_part_bytes, log_options.segment_bytes / 4);
  return options;
}

std::string DescribeFullDisks(const log::WriteRoom& room) {
  return absl::StrCat("too few masters can store changes (", room.members,
                      "); make space for their --work_dir");
}

}  // namespace

Registrar::Registrar(io::Environment& environment, Options options,
                     log::LogOptions log_options, OnLost on_lost,
                     OnLeader on_leader, OnVote on_vote)
    : environment_(environment),
      options_(Fit(options, log_options)),
      on_lost_(std::move(on_lost)),
      on_leader_(std::move(on_leader)),
      on_vote_(std::move(on_vote)),
      elects_itself_(log_options.builtin_election),
      address_(log_options.address.ToString()),
      max_bytes_on_reserve_(log::MaxBytesOnReserve(log_options)),
      log_(std::make_unique<log::LogNode>(environment, std::move(log_options),
                                          this)) {}

Registrar::~Registrar() = default;

void Registrar::Recover(const mesos::v1::MasterInfo& info, OnRecovered done) {
  info_ = info;
  recovered_ = std::move(done);
  if (elects_itself_) {
    if (elected_) Introduce(*std::exchange(elected_, std::nullopt));
    return;
  }
  LimitFetch();
  log_->Elect([this](absl::StatusOr<uint64_t> epoch) {
    if (!epoch.ok()) return FinishRecovery(epoch.status());
    Introduce(*epoch);
  });
}

void Registrar::LimitFetch() {
  fetch_timer_ = environment_.clock().RunAfter(options_.fetch_timeout, [this] {
    // Get the explanation first; it is gone after resigning.
    const log::LogStatus status = log_->status();
    // No restart brings missing changes back, or makes space.
    if (status.need == log::LogStatus::Need::kMissingChanges ||
        DependsOnFullDisks())
      return LimitFetch();
    // An introduction that is under way would answer Aborted.
    const OnRecovered recovered = std::exchange(recovered_, nullptr);
    Resign();
    recovered(absl::DeadlineExceededError(absl::StrCat(
        "the registry could not be read in time: ", status.explanation)));
  });
}

void Registrar::OnLeading(uint64_t epoch) {
  if (recovered_) return Introduce(epoch);
  elected_ = epoch;
}

// The new leader's own introduction: durable before it acts.
void Registrar::Introduce(uint64_t epoch) {
  Operation operation;
  *operation.mutable_update_master()->mutable_info() = info_;
  leading_ = true;
  Enqueue(std::move(operation), [this, epoch](const absl::Status& status) {
    if (status.ok()) {
      FinishRecovery(epoch);
    } else {
      FinishRecovery(status);
    }
  });
}

void Registrar::FinishRecovery(absl::StatusOr<uint64_t> epoch) {
  if (!recovered_) return;
  fetch_timer_.Cancel();
  acting_ = epoch.ok();
  if (acting_ && options_.observer != nullptr) {
    options_.observer->OnState(applied_, state_);
  }
  OnRecovered done = std::move(recovered_);
  recovered_ = nullptr;
  done(std::move(epoch));
}

void Registrar::Apply(Operation operation, OnApplied done) {
  if (!acting_) {
    return done(
        absl::FailedPreconditionError("this master's registry is not leading"));
  }
  operation.DiscardUnknownFields();
  const size_t bytes = operation.ByteSizeLong();
  if (bytes > kMaxOperationBytes) {
    return done(absl::InvalidArgumentError(
        absl::StrCat("a change of the registry of ", bytes, " bytes; at most ",
                     kMaxOperationBytes, " are allowed")));
  }
  if (queue_.size() >= kMaxQueued || queued_bytes_ + bytes > kMaxQueuedBytes) {
    return done(absl::ResourceExhaustedError(
        "too many changes of the registry are waiting"));
  }
  if (const absl::Status room = CheckRoom(bytes); !room.ok()) return done(room);
  Enqueue(std::move(operation), std::move(done));
}

absl::Status Registrar::CheckRoom(size_t bytes) const {
  using Kind = log::WriteRoom::Kind;
  const log::WriteRoom room = log::WriteRoomOf(log_->status(), address_);
  if (room.kind == Kind::kNotLimited ||
      (room.kind == Kind::kReserve &&
       queued_bytes_ + bytes <= max_bytes_on_reserve_))
    return absl::OkStatus();
  return client::Because("full-disk",
                         absl::ResourceExhaustedError(DescribeFullDisks(room)));
}

bool Registrar::DependsOnFullDisks() const {
  return log::WriteRoomOf(log_->status(), address_).kind !=
         log::WriteRoom::Kind::kNotLimited;
}

std::string Registrar::WriteObstacle() const {
  if (storing_.empty() && parts_.empty()) return "";
  const log::WriteRoom room = log::WriteRoomOf(log_->status(), address_);
  return room.kind == log::WriteRoom::Kind::kNone ? DescribeFullDisks(room)
                                                  : "";
}

void Registrar::Enqueue(Operation operation, OnApplied done) {
  Pending& pending = queue_.emplace_back();
  pending.bytes = operation.ByteSizeLong();
  queued_bytes_ += pending.bytes;
  pending.operation = std::move(operation);
  pending.done = std::move(done);
  if (options_.observer != nullptr) {
    pending.ticket = options_.observer->OnAsked(pending.operation);
  }
  if (Mutated(Bug::kRegistryStale)) {
    pending.outcome = RegistryState(state_).Apply(pending.operation);
  }
  StoreNext();
}

void Registrar::Answer(const Pending& pending, const absl::Status& outcome) {
  if (options_.observer != nullptr) {
    options_.observer->OnAnswered(pending.ticket, outcome, pending.position,
                                  pending.index);
  }
  pending.done(outcome);
}

// One entry is under way at a time.
void Registrar::StoreNext() {
  if (!leading_ || !storing_.empty() || !parts_.empty()) return;
  if (SnapshotDue()) return BeginSnapshot();
  if (!queue_.empty()) StoreBatch();
}

// Everything that waits goes into one entry of the log.
void Registrar::StoreBatch() {
  Batch batch;
  size_t bytes = 0;
  while (!queue_.empty() && storing_.size() < kMaxBatch &&
         bytes < kMaxBatchBytes) {
    bytes += queue_.front().bytes;
    queued_bytes_ -= queue_.front().bytes;
    *batch.add_operations() = queue_.front().operation;
    storing_.push_back(std::move(queue_.front()));
    queue_.pop_front();
  }
  Store(batch);
}

void Registrar::Store(const Batch& batch) {
  LimitStore(environment_.clock().Now() + options_.store_timeout);
  log_->Append(batch.SerializeAsString(),
               [this](absl::StatusOr<uint64_t> position) {
                 OnStored(position.status());
               });
}

// The timeout lets another master try, but full disks would stop that one too.
// It therefore counts from the last time that they were seen.
void Registrar::LimitStore(io::Instant deadline) {
  io::Clock& clock = environment_.clock();
  const io::Duration pause =
      std::min(deadline - clock.Now(), options_.store_timeout / 4);
  store_timer_ = clock.RunAfter(pause, [this, &clock, deadline] {
    if (DependsOnFullDisks())
      return LimitStore(clock.Now() + options_.store_timeout);
    if (clock.Now() < deadline) return LimitStore(deadline);
    OnStored(absl::DeadlineExceededError(
        "the registry could not be written in time: no quorum of the masters "
        "has it on disk"));
  });
}

void Registrar::OnStored(const absl::Status& status) {
  store_timer_.Cancel();
  if (!parts_.empty()) return OnPartStored(status);
  if (storing_.empty()) return;
  std::vector<Pending> stored;
  stored.swap(storing_);
  if (!status.ok()) leading_ = false;
  // OnCommitted has run for this entry and left each operation's outcome.
  for (const Pending& pending : stored) {
    Answer(pending, status.ok() ? pending.outcome : status);
  }
  if (!status.ok()) return Lose(status);
  StoreNext();
}

// No snapshot precedes the introduction, so that it does not delay a failover.
// Nor does one use up the reserve of full disks.
bool Registrar::SnapshotDue() const {
  return acting_ &&
         operation_bytes_ >
             std::max<uint64_t>(options_.snapshot_threshold, snapshot_bytes_) &&
         !DependsOnFullDisks();
}

// No entry is in flight, so the state reflects all operations in the log.
void Registrar::BeginSnapshot() {
  for (Snapshot& part : state_.ToParts(options_.snapshot_part_bytes)) {
    parts_.push_back(std::move(part));
  }
  StorePart();
}

void Registrar::StorePart() {
  Batch batch;
  *batch.mutable_snapshot() = std::move(parts_.front());
  Store(batch);
}

void Registrar::OnPartStored(const absl::Status& status) {
  if (!status.ok()) return Lose(status);
  parts_.pop_front();
  if (parts_.empty()) GiveUpOldEntries();
  // The next operations make every replica discard an incomplete snapshot.
  if (DependsOnFullDisks()) parts_.clear();
  if (!parts_.empty()) return StorePart();
  StoreNext();
}

void Registrar::GiveUpOldEntries() {
  LOG(INFO) << "wrote a snapshot of the registry, " << snapshot_bytes_
            << " bytes, at position " << assembly_position_ << " of the log";
  log_->Truncate(assembly_position_, [](absl::StatusOr<uint64_t> truncated) {
    if (truncated.ok()) return;
    LOG(INFO)
        << "failed to truncate the log; retrying after the next snapshot: "
        << truncated.status();
  });
}

void Registrar::Resign() {
  recovered_ = nullptr;
  fetch_timer_.Cancel();
  elected_.reset();
  acting_ = false;
  Lose(absl::AbortedError("leadership was given up"));
}

void Registrar::Lose(const absl::Status& reason) {
  leading_ = false;
  parts_.clear();
  // After a timeout this replica may still lead the log, to no purpose.
  log_->Resign();
  FailQueue(reason);
  if (recovered_) return FinishRecovery(reason);
  if (std::exchange(acting_, false)) on_lost_(reason);
}

void Registrar::FailQueue(const absl::Status& status) {
  std::deque<Pending> queue;
  queue.swap(queue_);
  queued_bytes_ = 0;
  for (const Pending& pending : queue) Answer(pending, status);
}

void Registrar::OnCommitted(uint64_t position, absl::string_view payload) {
  const absl::StatusOr<Batch> batch = ParseBatch(payload);
  if (!batch.ok()) {
    return environment_.Exit(
        io::kExitFailure,
        absl::StrCat("the registry's log at position ", position, ": ",
                     batch.status().message()));
  }
  if (!founded_) founded_ = log_->status().base == 0;
  applied_ = position;
  if (batch->has_snapshot()) {
    return OnSnapshotPart(position, batch->snapshot(), payload.size());
  }
  operation_bytes_ += payload.size();
  OnOperations(position, *batch);
}

void Registrar::OnOperations(uint64_t position, const Batch& batch) {
  // The writer of the parts so far is no longer the leader.
  assembly_.Drop();
  if (!*founded_) {
    return environment_.Exit(
        io::kExitFailure,
        absl::StrCat("the registry's log was truncated, and holds no snapshot "
                     "before position ",
                     position));
  }
  // While this master leads, the log's only writer is itself, with one entry
  // under way: an entry that is committed then is the one being stored.
  const bool ours = leading_ && !storing_.empty();
  std::vector<absl::Status> outcomes;
  for (size_t i = 0; i < batch.operations_size(); ++i) {
    const Operation& operation = batch.operations(static_cast<int>(i));
    outcomes.push_back(state_.Apply(operation));
    if (operation.has_update_master()) introduced_ = position;
    if (!ours || i >= storing_.size()) continue;
    storing_[i].position = position;
    storing_[i].index = i;
    if (!Mutated(Bug::kRegistryStale)) storing_[i].outcome = outcomes[i];
  }
  if (options_.observer != nullptr) {
    options_.observer->OnApplied(position, outcomes);
  }
  if (on_change_) on_change_();
  ReportLeader();
}

// The leader installs its own snapshot too, so that anything that a snapshot
// loses is lost on all replicas alike.
void Registrar::OnSnapshotPart(uint64_t position, const Snapshot& part,
                               size_t bytes) {
  if (part.first()) {
    assembly_position_ = position;
    assembly_bytes_ = 0;
  }
  assembly_bytes_ += bytes;
  std::optional<RegistryState> state = assembly_.Add(part);
  if (!state) return;
  state_ = *std::move(state);
  founded_ = true;
  snapshot_bytes_ = assembly_bytes_;
  operation_bytes_ = 0;
  // The snapshot's writer had introduced itself before.
  introduced_ = position;
  if (options_.observer != nullptr) {
    options_.observer->OnState(position, state_);
  }
  if (on_change_) on_change_();
  ReportLeader();
}

void Registrar::OnLeaderChanged(const std::string& address, uint64_t epoch) {
  // A master that leads again has the same id in a new term.
  if (epoch != leader_epoch_ && reported_leader_ != "")
    reported_leader_.reset();
  leader_address_ = address;
  leader_epoch_ = epoch;
  term_position_ = epoch - std::min(epoch, log_->status().epoch_offset);
  ReportLeader();
}

// A leader is known by its introduction, which follows the start of its term in
// the log.
void Registrar::ReportLeader() {
  if (!on_leader_) return;
  const std::optional<mesos::v1::MasterInfo>& info = state_.master();
  const bool known = !leader_address_.empty() && info && leader_epoch_ > 0 &&
                     introduced_ > term_position_ &&
                     io::Endpoint{info->address().ip(),
                                  static_cast<uint16_t>(info->address().port())}
                             .ToString() == leader_address_;
  std::string id = known ? info->id() : std::string();
  if (reported_leader_ == id) return;
  // The log delivers entries before it reports the epoch that they began.
  if (known && log_->status().epoch != leader_epoch_) return;
  reported_leader_ = std::move(id);
  if (!known) return on_leader_(std::nullopt);
  on_leader_(Leader{*info, leader_epoch_});
}

void Registrar::OnVoting(bool voting) {
  if (on_vote_) on_vote_(voting);
}

// The old state stays until the snapshot replaces it. An empty one would make a
// standby refuse valid tokens, and forget its users and hosts.
void Registrar::OnBase(uint64_t) {
  assembly_.Drop();
  founded_ = false;
  snapshot_bytes_ = 0;
  operation_bytes_ = 0;
}

void Registrar::OnLostLeadership(const absl::Status& reason) {
  elected_.reset();
  Lose(absl::AbortedError(reason.message()));
}

}  // namespace quorate::registry
