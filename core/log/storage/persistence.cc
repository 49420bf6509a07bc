#include "core/log/storage/persistence.h"

#include <glog/logging.h>

#include <algorithm>
#include <iterator>
#include <utility>

#include "core/log/storage/journal.h"

namespace quorate::log {
namespace {

constexpr io::Duration kDiskFullRetry = std::chrono::seconds(5);
// Entries that are stored without a sync before a checkpoint makes them
// durable; they are kept in memory until then.
constexpr uint64_t kCheckpointBytes = 16 << 20;
// Entries that are absorbed together.
constexpr uint64_t kGatheredBytes = 256 << 10;
constexpr io::Duration kGatherTime = std::chrono::milliseconds(10);

uint64_t BytesOf(const std::vector<LearnedEntry>& entries) {
  uint64_t bytes = 0;
  for (const LearnedEntry& learned : entries) {
    bytes += learned.entry->ByteSizeLong();
  }
  return bytes;
}

}  // namespace

Persistence::Persistence(io::Environment& environment, Storage::Options options,
                         Listener* listener)
    : environment_(environment),
      options_(std::move(options)),
      listener_(listener),
      records_(environment.NewWorkQueue("log records")),
      journal_(environment.NewWorkQueue("log journal")) {}

Persistence::~Persistence() = default;

void Persistence::Fail(const absl::Status& status) {
  failed_ = true;
  listener_->OnDiskFailed(status);
}

void Persistence::Open(OnOpened done) {
  struct Opened {
    absl::Status status;
    ReplicaState state;
  };
  auto opened = std::make_shared<Opened>();
  journal_->Run(
      [this, opened] {
        io::Disk& disk = options_.disk ? *options_.disk : environment_.disk();
        auto storage = Storage::Open(disk, options_);
        opened->status = storage.status();
        if (!storage.ok()) return;
        storage_ = *std::move(storage);
        opened->state = storage_->TakeState();
      },
      [this, opened, done = std::move(done)] {
        if (absl::IsResourceExhausted(opened->status)) {
          return AwaitSpace(opened->status, done);
        }
        if (!opened->status.ok()) return done(opened->status);
        const bool waited = std::exchange(disk_full_, false);
        identity_ = storage_->identity();
        base_ = opened->state.base;
        stored_upto_ = opened->state.settled;
        room_ = storage_->room();
        const bool full = opened->state.disk_full;
        done(std::move(opened->state));
        if (full) {
          OnRecordsStatus(absl::ResourceExhaustedError("the reserve is used"));
        } else if (waited) {
          OnSpace();
        }
        if (room_.wants_checkpoint) Checkpoint();
      });
}

// The replica could vote without the records, but LevelDB cannot open without
// writing, and the recovered state is reported as a whole.
void Persistence::AwaitSpace(const absl::Status& status, OnOpened done) {
  if (!std::exchange(disk_full_, true)) {
    LOG(ERROR) << "the disk of the log in " << options_.directory
               << " is full: this replica cannot start until there is space: "
               << status.message();
    listener_->OnDiskFull(true);
  }
  retry_ = environment_.clock().RunAfter(
      kDiskFullRetry,
      [this, done = std::move(done)]() mutable { Open(std::move(done)); });
}

// Votes that were taken just before the disk was full may have to wait for
// space, too.
bool Persistence::CanWrite(const DurableWrite& write, uint64_t bytes) const {
  const bool may_use_reserve = disk_full_ && MakesRoom(write.accepted);
  return !busy_ && !failed_ &&
         bytes <= (may_use_reserve ? room_.truncation_bytes : room_.free_bytes);
}

void Persistence::Write(DurableWrite write) {
  busy_ = true;
  ++writes_begun_;
  struct Work {
    DurableWrite write;
    absl::Status status;
    Storage::JournalRoom room;
  };
  auto work = std::make_shared<Work>();
  work->write = std::move(write);
  journal_->Run(
      [this, work] {
        work->status = storage_->Apply(work->write);
        work->room = storage_->room();
      },
      [this, work] {
        busy_ = false;
        if (!work->status.ok()) return Fail(work->status);
        ++writes_;
        room_ = work->room;
        listener_->OnDurable(work->write);
        if (room_.wants_checkpoint) Checkpoint();
      });
}

void Persistence::SetIdentity(SuperblockProto identity,
                              std::function<void()> done) {
  auto status = std::make_shared<absl::Status>();
  journal_->Run(
      [this, status, identity] { *status = storage_->SetIdentity(identity); },
      [this, status, identity, done = std::move(done)] {
        if (!status->ok()) return Fail(*status);
        identity_ = identity;
        done();
      });
}

void Persistence::Truncate(Base base) {
  StoreGathered();
  auto status = std::make_shared<absl::Status>();
  const uint64_t position = base.position();
  base_ = position;
  // A checkpoint under way counts them.
  if (!checkpointing_) {
    absorbed_.erase(std::remove_if(absorbed_.begin(), absorbed_.end(),
                                   [position](const LearnedEntry& entry) {
                                     return entry.position < position;
                                   }),
                    absorbed_.end());
    absorbed_bytes_ = BytesOf(absorbed_);
  }
  journal_->Run([this, status,
                 base = std::move(base)] { *status = storage_->SetBase(base); },
                [this, status, position] {
                  if (!status->ok()) return Fail(*status);
                  auto deleted = std::make_shared<absl::Status>();
                  // On a full disk the reserve is what makes room for the
                  // deletion.
                  const bool full = disk_full_;
                  records_->Run(
                      [this, deleted, position, full] {
                        if (full) {
                          *deleted = storage_->ReleaseReserve();
                          if (deleted->ok()) *deleted = storage_->Reopen();
                        }
                        if (deleted->ok())
                          *deleted = storage_->DeleteBelow(position);
                        if (full && deleted->ok())
                          *deleted = storage_->TakeReserve();
                      },
                      [this, deleted] {
                        OnRecordsStatus(*deleted);
                        // Without this, a power cut leaves the snapshot as a
                        // mere vote, and the application with no state until a
                        // leader is elected.
                        truncated_ = true;
                        Checkpoint();
                      });
                });
}

void Persistence::Absorb(std::vector<LearnedEntry> entries) {
  if (entries.empty()) return;
  const uint64_t bytes = BytesOf(entries);
  absorbed_bytes_ += bytes;
  backlog_bytes_ += bytes;
  gathered_bytes_ += bytes;
  absorbed_.insert(absorbed_.end(), entries.begin(), entries.end());
  const bool first = gathered_.empty();
  gathered_.insert(gathered_.end(), std::make_move_iterator(entries.begin()),
                   std::make_move_iterator(entries.end()));
  if (gathered_bytes_ >= kGatheredBytes) return StoreGathered();
  if (!first) return;
  gather_timer_ =
      environment_.clock().RunAfter(kGatherTime, [this] { StoreGathered(); });
}

// No caller waits for these entries, so they are batched into one write.
void Persistence::StoreGathered() {
  gather_timer_.Cancel();
  if (gathered_.empty()) return;
  const uint64_t bytes = std::exchange(gathered_bytes_, 0);
  auto status = std::make_shared<absl::Status>();
  records_->Run(
      [this, status, entries = std::exchange(gathered_, {})] {
        *status = storage_->Absorb(entries);
      },
      [this, status, bytes] {
        backlog_bytes_ -= bytes;
        OnRecordsStatus(*status);
        // A journal with more votes than it can carry over regains room only
        // when they are learned. It accepts no write that would trigger that
        // checkpoint.
        const bool makes_room =
            room_.wants_checkpoint && listener_->SettledUpto() > stored_upto_;
        if (makes_room || absorbed_bytes_ >= kCheckpointBytes) Checkpoint();
      });
}

void Persistence::Checkpoint() {
  if (checkpointing_ || disk_full_ || failed_) return;
  checkpointing_ = true;
  truncated_ = false;
  StoreGathered();
  struct Work {
    std::map<uint64_t, Slot> unsettled;
    DurableWrite promise;
    absl::Status status;
  };
  auto work = std::make_shared<Work>();
  const uint64_t settled = listener_->SettledUpto();
  work->unsettled = listener_->Unsettled();
  // These include votes that are not written yet, and their promise must be
  // durable first here too. Otherwise the next incarnation would conclude that
  // its superblock was rolled back.
  for (const auto& [position, slot] : work->unsettled) {
    work->promise.promised =
        std::max(work->promise.promised, std::optional(slot.ballot));
  }
  const size_t absorbed = absorbed_.size();
  const uint64_t begun = writes_begun_;
  const auto store = [this, work, settled, absorbed, begun] {
    if (!work->status.ok()) return Fail(work->status);
    if (disk_full_) {  // Another one begins when there is space again.
      checkpointing_ = false;
      return;
    }
    records_->Run(
        [this, work] { work->status = storage_->Checkpoint(work->unsettled); },
        [this, work, settled, absorbed, begun] {
          OnCheckpoint(settled, std::move(work->unsettled), work->status,
                       absorbed, begun);
        });
  };
  journal_->Run([this, work] { work->status = storage_->Apply(work->promise); },
                store);
}

void Persistence::OnCheckpoint(uint64_t settled,
                               std::map<uint64_t, Slot> unsettled,
                               const absl::Status& status, size_t absorbed,
                               uint64_t begun) {
  OnRecordsStatus(status);
  if (!status.ok()) {
    checkpointing_ = false;
    return;
  }
  absorbed_.erase(absorbed_.begin(),
                  absorbed_.begin() + static_cast<ptrdiff_t>(absorbed));
  absorbed_bytes_ = BytesOf(absorbed_);
  struct Work {
    std::map<uint64_t, Slot> unsettled;
    absl::Status status;
    Storage::JournalRoom room;
  };
  auto work = std::make_shared<Work>();
  work->unsettled = std::move(unsettled);
  journal_->Run(
      [this, work, settled] {
        work->status = storage_->Recycle(settled, work->unsettled);
        work->room = storage_->room();
      },
      [this, work, settled, begun] {
        checkpointing_ = false;
        if (!work->status.ok()) return Fail(work->status);
        ++checkpoints_;
        stored_upto_ = std::max(stored_upto_, settled);
        room_ = work->room;
        // Wake a writer that waits for room, as a finished write would.
        listener_->OnDurable({});
        // Votes that arrived in the meantime kept the full segment from being
        // recycled. If they have filled the other one, no write will trigger
        // the next checkpoint, and neither will entries that were learned and
        // stored meanwhile.
        const bool outdated =
            writes_begun_ != begun || listener_->SettledUpto() > settled;
        if (truncated_ || (room_.wants_checkpoint && outdated && !busy_))
          Checkpoint();
      });
}

// Waits out a full disk. After any other error the disk's state is unknown.
void Persistence::OnRecordsStatus(const absl::Status& status) {
  if (status.ok()) return;
  if (!absl::IsResourceExhausted(status)) return Fail(status);
  if (std::exchange(disk_full_, true)) return;
  LOG(ERROR) << "the disk of the log in " << options_.directory
             << " is full: this replica accepts no entries until there is "
                "space, or the log is truncated: "
             << status.message();
  listener_->OnDiskFull(true);
  retry_ =
      environment_.clock().RunAfter(kDiskFullRetry, [this] { TryAgain(); });
}

void Persistence::TryAgain() {
  StoreGathered();
  // What was truncated meanwhile needs no space.
  std::vector<LearnedEntry> entries;
  std::copy_if(
      absorbed_.begin(), absorbed_.end(), std::back_inserter(entries),
      [this](const LearnedEntry& entry) { return entry.position >= base_; });
  auto status = std::make_shared<absl::Status>();
  records_->Run(
      [this, status, entries = std::move(entries), base = base_] {
        *status = storage_->Reopen();
        if (status->ok()) *status = storage_->DeleteBelow(base);
        if (status->ok()) *status = storage_->Absorb(entries);
        if (status->ok()) *status = storage_->TakeReserve();
      },
      [this, status] {
        if (absl::IsResourceExhausted(*status)) {
          retry_ = environment_.clock().RunAfter(kDiskFullRetry,
                                                 [this] { TryAgain(); });
          return;
        }
        if (!status->ok()) return Fail(*status);
        disk_full_ = false;
        OnSpace();
        Checkpoint();
      });
}

void Persistence::OnSpace() {
  LOG(INFO) << "the disk of the log in " << options_.directory
            << " has space again";
  listener_->OnDiskFull(false);
}

void Persistence::Read(uint64_t position, uint64_t end, size_t max_bytes,
                       OnRead done) {
  StoreGathered();
  auto result = std::make_shared<absl::StatusOr<Storage::ReadResult>>();
  records_->Run(
      [this, result, position, end, max_bytes] {
        *result = storage_->Read(position, end, max_bytes);
      },
      [this, result, done = std::move(done)] {
        if (!result->ok()) return Fail(result->status());
        done(*std::move(*result));
      });
}

void Persistence::Scrub(uint64_t position, uint64_t end, size_t max_bytes,
                        OnScrubbed done) {
  StoreGathered();
  auto result = std::make_shared<absl::StatusOr<Storage::ScrubResult>>();
  records_->Run(
      [this, result, position, end, max_bytes] {
        *result = storage_->Scrub(position, end, max_bytes);
      },
      [this, result, done = std::move(done)] {
        if (!result->ok()) return Fail(result->status());
        done(*std::move(*result));
      });
}

}  // namespace quorate::log
