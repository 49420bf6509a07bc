#include "core/coordination/store/zookeeper_journal.h"

#include <glog/logging.h>

#include <algorithm>
#include <iterator>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/mutation.h"
#include "core/coordination/election/ensemble_session.h"
#include "core/coordination/election/group.h"
#include "core/coordination/store/journal.pb.h"
#include "io/status_macros.h"
#include "io/urgent_session.h"

namespace quorate::store {
namespace {

using Children = absl::StatusOr<std::vector<std::string>>;
using ZnodeOrError = absl::StatusOr<io::Znode>;

// Reads in flight while loading.
constexpr uint64_t kLoadWindow = 64;
// The paths of the records that one write deletes stay below this size.
constexpr size_t kMaxDeleteBytes = 32 << 10;

// The first repetition is early, and tells a passing refusal from a lasting
// one.
constexpr io::Duration kFirstRepetition = std::chrono::milliseconds(100);
constexpr io::Duration kRepetitionInterval = std::chrono::seconds(1);

// Whether the result says what the znodes are like, and not that ZooKeeper has
// refused the request as such.
bool IsAboutZnodes(const absl::Status& status) {
  return status.ok() || absl::IsNotFound(status) ||
         absl::IsAlreadyExists(status) || absl::IsFailedPrecondition(status);
}

const absl::Status& StatusOf(const absl::Status& status) { return status; }
template <typename T>
const absl::Status& StatusOf(const absl::StatusOr<T>& result) {
  return result.status();
}

}  // namespace

std::string ZooKeeperJournal::Head::Encode() const {
  ZooKeeperHead proto;
  proto.set_format(kFormat);
  proto.set_epoch(epoch);
  proto.set_writer(writer);
  proto.set_first(first);
  proto.set_next(next);
  if (hidden) proto.set_hidden(true);
  return proto.SerializeAsString();
}

absl::StatusOr<ZooKeeperJournal::Head> ZooKeeperJournal::Head::Decode(
    const io::Znode& znode) {
  ZooKeeperHead proto;
  if (!proto.ParsePartialFromString(znode.data) || !proto.IsInitialized() ||
      proto.first() > proto.next()) {
    return absl::DataLossError(
        "the znode 'store' is damaged or belongs to another program; use "
        "another ZooKeeper path, and restore a backup into it if needed");
  }
  RETURN_IF_ERROR(CheckFormat(proto.format()));
  return Head{proto.epoch(), proto.writer(), proto.first(),
              proto.next(),  znode.version,  proto.hidden()};
}

ZooKeeperJournal::ZooKeeperJournal(io::Environment& environment,
                                   Options options, Callbacks callbacks)
    : environment_(environment),
      options_(std::move(options)),
      callbacks_(std::move(callbacks)),
      head_path_(absl::StrCat(options_.url.path, "/store")) {
  auto session = election::OpenSession(environment_,
                                       {.url = options_.url,
                                        .timeout = options_.session_timeout,
                                        .anchor = head_path_,
                                        .hides_nodes = true},
                                       this);
  if (!session.ok()) {
    connection_deadline_ = environment_.clock().RunAfter(
        io::Duration::zero(),
        [this, status = session.status()] { Fail(status); });
    return;
  }
  session_ = *std::move(session);
  io::Prioritize(*session_);
  AwaitConnection();
}

ZooKeeperJournal::~ZooKeeperJournal() = default;

// ---- The session ----

void ZooKeeperJournal::AwaitConnection() {
  const io::Duration timeout =
      session_->negotiated_timeout().value_or(options_.session_timeout);
  connection_deadline_ = environment_.clock().RunAfter(timeout, [this] {
    Lose(absl::UnavailableError(election::DoesNotAnswer(options_.url)));
  });
}

void ZooKeeperJournal::OnConnected(int64_t /*session_id*/) {
  connected_ = true;
  connection_deadline_.Cancel();
  Resume();
}

void ZooKeeperJournal::OnDisconnected() {
  connected_ = false;
  ++generation_;
  EndRefusals();
  AwaitConnection();
}

void ZooKeeperJournal::OnExpired() {
  Lose(absl::AbortedError("the ZooKeeper session expired"));
}

void ZooKeeperJournal::OnAuthenticationFailed() {
  Fail(absl::PermissionDeniedError(
      "ZooKeeper refused the credentials of the zk:// URL"));
}

template <typename Result>
std::function<void(Result)> ZooKeeperJournal::Guard(
    std::function<void(Result)> callback) {
  return [this, generation = generation_,
          callback = std::move(callback)](Result result) {
    if (generation != generation_) return;
    const absl::Status& status = StatusOf(result);
    if (absl::IsUnavailable(status)) {
      ++generation_;
      return AwaitConnection();
    }
    if (absl::IsAborted(status)) return Lose(status);
    if (absl::IsPermissionDenied(status) && step_ != Step::kOpen) {
      return Fail(absl::PermissionDeniedError(
          absl::StrCat("ZooKeeper denies access (", status.message(),
                       "); check the credentials in the zk:// URL")));
    }
    if (!IsAboutZnodes(status)) return OnRefused(status);
    callback(std::forward<Result>(result));
  };
}

void ZooKeeperJournal::OnRefused(const absl::Status& status) {
  if (options_.candidate.empty()) return Fail(status);
  ++generation_;
  const bool lasts = std::exchange(was_refused_, true);
  retry_ = environment_.clock().RunAfter(
      lasts ? kRepetitionInterval : kFirstRepetition, [this] { Resume(); });
  if (!lasts) return;
  SetRefusal(absl::StrCat("ZooKeeper refuses to store changes below ",
                          options_.url.path, ": ",
                          election::DescribeRefusal(status)));
}

void ZooKeeperJournal::SetRefusal(std::string message) {
  if (refusal_ == message) return;
  LOG_IF(WARNING, !message.empty()) << message;
  refusal_ = std::move(message);
  callbacks_.on_refusal();
}

void ZooKeeperJournal::EndRefusals() {
  was_refused_ = false;
  retry_.Cancel();
  SetRefusal("");
}

void ZooKeeperJournal::Resume() {
  ++generation_;
  switch (step_) {
    case Step::kReadingHead:
      return ReadHead();
    case Step::kTakingOver:
      return SendWrite();
    case Step::kLoading:
      requested_ = loaded_;
      return RequestRecords();
    case Step::kOpen:
      return write_ ? SendWrite() : WriteNext();
    case Step::kEnded:
      return;
  }
}

void ZooKeeperJournal::Lose(const absl::Status& reason) {
  ++generation_;
  if (std::exchange(step_, Step::kEnded) == Step::kEnded) return;
  callbacks_.on_lost(reason);
}

void ZooKeeperJournal::Fail(const absl::Status& status) {
  ++generation_;
  if (std::exchange(step_, Step::kEnded) == Step::kEnded) return;
  callbacks_.on_failed(status);
}

// ---- Opening ----

void ZooKeeperJournal::ReadHead() {
  step_ = Step::kReadingHead;
  ++generation_;
  session_->Get(
      head_path_, nullptr,
      Guard<ZnodeOrError>([this](const auto& znode) { OnHead(znode); }));
}

void ZooKeeperJournal::OnHead(const ZnodeOrError& znode) {
  const bool read_only = options_.candidate.empty();
  if (absl::IsNotFound(znode.status())) {
    if (!read_only) return CheckForForeignState();
    return Fail(absl::NotFoundError("nothing is stored there"));
  }
  if (!znode.ok()) return Lose(znode.status());
  const absl::StatusOr<Head> head = Head::Decode(*znode);
  if (!head.ok()) return Fail(head.status());
  head_ = *head;
  if (read_only) return Load();
  TakeOver();
}

// The original Marathon and Chronos keep their data in a child named "state".
// Starting empty beside it would abandon the tasks that they launched.
void ZooKeeperJournal::CheckForForeignState() {
  session_->GetChildren(
      absl::StrCat(options_.url.path, "/state"), nullptr,
      Guard<Children>([this](const Children& names) {
        if (!names.ok() && !absl::IsNotFound(names.status())) {
          return Lose(names.status());
        }
        if (names.ok() && !names->empty()) {
          return Fail(absl::FailedPreconditionError(
              "the znode 'state' holds the data of another implementation, "
              "which this one cannot read; use another ZooKeeper path, and "
              "move the definitions over the HTTP API"));
        }
        head_ = Head();
        TakeOver();
      }));
}

void ZooKeeperJournal::TakeOver() {
  step_ = Step::kTakingOver;
  Head head = head_;
  ++head.epoch;
  head.writer = environment_.random().Next();
  BeginWrite(head, {});
}

void ZooKeeperJournal::Load() {
  step_ = Step::kLoading;
  replay_ = Replay();
  loaded_ = requested_ = head_.first;
  hiding_ = !head_.hidden && !options_.url.credentials.empty() &&
            !options_.candidate.empty();
  RequestRecords();
}

void ZooKeeperJournal::RequestRecords() {
  if (hiding_ && requested_ == head_.first) Hide(head_path_);
  if (loaded_ == head_.next) {
    head_.hidden = head_.hidden || hiding_;  // The next write records it.
    step_ = Step::kOpen;
    EndRefusals();
    return callbacks_.on_open(head_.epoch);
  }
  for (; requested_ < std::min(head_.next, loaded_ + kLoadWindow);
       ++requested_) {
    if (hiding_) Hide(RecordPath(requested_));
    session_->Get(RecordPath(requested_), nullptr,
                  Guard<ZnodeOrError>([this, at = requested_](const auto& got) {
                    OnRecord(at, got);
                  }));
  }
}

// ZooKeeper answers in order, so a record is hidden by the time that it is
// read, and both are requested again after a lost connection.
void ZooKeeperJournal::Hide(const std::string& path) {
  session_->Hide(path, [this](const absl::Status& status) {
    if (status.ok() || absl::IsUnavailable(status)) return;
    LOG_IF(WARNING, std::exchange(hiding_, false))
        << "every ZooKeeper client can still read the stored state: " << status;
  });
}

void ZooKeeperJournal::OnRecord(uint64_t position, const ZnodeOrError& znode) {
  if (absl::IsNotFound(znode.status())) return OnRecordMissing(position);
  if (!znode.ok()) return Lose(znode.status());
  CHECK_EQ(position, loaded_) << "ZooKeeper answers in order";
  if (absl::Status applied = replay_.Apply(znode->data); !applied.ok()) {
    return Fail(applied);
  }
  ++loaded_;
  RequestRecords();
}

// The record was either truncated since the head was read, or it is lost.
void ZooKeeperJournal::OnRecordMissing(uint64_t position) {
  ++generation_;
  session_->Get(
      head_path_, nullptr,
      Guard<ZnodeOrError>([this, position](const ZnodeOrError& znode) {
        if (znode.ok() && znode->data == head_.Encode()) {
          return Fail(absl::DataLossError(absl::StrCat(
              "the znode ", RecordPath(position),
              " is missing; restore a backup into a new ZooKeeper path")));
        }
        if (options_.candidate.empty()) return OnHead(znode);
        Lose(absl::AbortedError("another instance has taken over"));
      }));
}

// ---- Writing ----

void ZooKeeperJournal::Append(std::string record, OnAppended done) {
  CHECK(!on_appended_) << "one append at a time";
  record_ = std::move(record);
  on_appended_ = std::move(done);
  WriteNext();
}

bool ZooKeeperJournal::Confirm(std::function<void()> done) {
  CHECK(!on_confirmed_) << "one confirmation at a time";
  on_confirmed_ = std::move(done);
  WriteNext();
  return true;
}

bool ZooKeeperJournal::IsCrowded() const {
  return head_.next - std::max(head_.first, truncate_to_) >=
         options_.snapshot_records;
}

void ZooKeeperJournal::Truncate(uint64_t position) {
  truncate_to_ = position;
  WriteNext();
}

// Deletes the oldest records a few at a time. Replay may start anywhere below
// a snapshot, so every intermediate state is valid.
void ZooKeeperJournal::WriteNext() {
  if (step_ != Step::kOpen || write_ || !connected_) return;
  if (on_confirmed_) return BeginConfirmation();
  Head head = head_;
  std::vector<Operation> operations;
  for (size_t bytes = 0; head.first < truncate_to_ && bytes < kMaxDeleteBytes;
       bytes += operations.back().path.size()) {
    operations.push_back(
        {.kind = Operation::Kind::kDelete, .path = RecordPath(head.first++)});
  }
  if (on_appended_) {
    operations.push_back({.kind = Operation::Kind::kCreate,
                          .path = RecordPath(head.next++),
                          .data = record_});
  }
  if (!operations.empty()) BeginWrite(head, std::move(operations));
}

void ZooKeeperJournal::BeginWrite(Head head,
                                  std::vector<Operation> record_operations) {
  std::vector<Operation> operations = {
      {.kind = Operation::Kind::kCheck, .path = options_.candidate},
      {.kind = head_.version ? Operation::Kind::kSet : Operation::Kind::kCreate,
       .path = head_path_,
       .data = head.Encode(),
       .version = head_.version.value_or(-1)}};
  if (Mutated(Bug::kStoreUnfenced)) {
    operations.erase(operations.begin());
    operations.front().version = -1;
  }
  std::ranges::move(record_operations, std::back_inserter(operations));
  // ZooKeeper's versions wrap around.
  head.version = static_cast<int32_t>(
      static_cast<uint32_t>(head_.version.value_or(-1)) + 1);
  write_ = Write{head, std::move(operations)};
  SendWrite();
}

void ZooKeeperJournal::BeginConfirmation() {
  write_ = Write{.head = head_,
                 .operations = {{.kind = Operation::Kind::kCheck,
                                 .path = options_.candidate},
                                {.kind = Operation::Kind::kCheck,
                                 .path = head_path_,
                                 .version = *head_.version}},
                 .only_checks = true};
  if (Mutated(Bug::kStoreUnfenced)) write_->operations = {{.path = head_path_}};
  SendWrite();
}

void ZooKeeperJournal::SendWrite() {
  session_->Multi(write_->operations,
                  Guard<const absl::Status&>([this](const absl::Status& sent) {
                    if (!sent.ok()) return OnWriteRefused(sent);
                    OnWritten();
                  }));
}

// An earlier attempt at the same write may have succeeded. The refusal went
// through ZooKeeper's leader, so the read that follows it is not stale.
void ZooKeeperJournal::OnWriteRefused(const absl::Status& status) {
  session_->Get(
      head_path_, nullptr,
      Guard<ZnodeOrError>([this, status](const ZnodeOrError& znode) {
        if (!write_->only_checks && znode.ok() &&
            znode->data == write_->head.Encode()) {
          return OnWritten();
        }
        const bool head_moved =
            absl::IsFailedPrecondition(status) || absl::IsAlreadyExists(status);
        if (step_ == Step::kTakingOver && head_moved) return OnHead(znode);
        Lose(absl::AbortedError(absl::StrCat(
            "ZooKeeper refused a write, so another instance may lead: ",
            status.message())));
      }));
}

void ZooKeeperJournal::OnWritten() {
  EndRefusals();
  const Head before = std::exchange(head_, write_->head);
  const bool confirms = std::exchange(write_, std::nullopt)->only_checks;
  if (step_ == Step::kTakingOver) return Load();
  if (confirms) std::exchange(on_confirmed_, nullptr)();
  if (head_.next != before.next) {
    CHECK(replay_.Apply(std::exchange(record_, {})).ok());
    std::exchange(on_appended_, nullptr)(before.next);
  }
  WriteNext();
}

std::string ZooKeeperJournal::RecordPath(uint64_t position) const {
  return absl::StrCat(head_path_, "/", absl::Dec(position, absl::kZeroPad12));
}

}  // namespace quorate::store
