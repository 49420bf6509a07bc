#include "core/log/storage/storage.h"

#include <glog/logging.h>

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/crc32c.h"
#include "core/base/mutation.h"
#include "core/log/storage/journal.h"
#include "core/log/storage/records.h"
#include "core/log/storage/superblock.h"
#include "io/status_macros.h"

namespace quorate::log {
namespace {

constexpr absl::string_view kRecordsName = "records";
constexpr absl::string_view kSuperblockName = "superblock";
constexpr absl::string_view kReserveName = "reserve";
constexpr absl::string_view kLockName = "lock";
// The superblock names a position that no vote has reached, so that a replica
// that loses votes knows how far they can have extended. It is raised in steps
// of this size.
constexpr uint64_t kHorizonStep = 16384;
// The number of peer history records that fit into the superblock.
constexpr size_t kMaxSeen = 40;
constexpr uint64_t kReserveStep = 1 << 20;

constexpr absl::string_view kRemedy =
    ". Move the directory away and start it empty: the replica joins as a new "
    "one";

void Merge(const Seen& seen, Seen* into) {
  if (into->incarnation < seen.incarnation) {
    into->incarnation = seen.incarnation;
    into->boot_nonce = seen.boot_nonce;
  }
  into->promised = std::max(into->promised, seen.promised);
  into->end = std::max(into->end, seen.end);
}

class DiskStorage final : public Storage {
 public:
  DiskStorage(io::Disk& disk, Options options)
      : disk_(disk), options_(std::move(options)) {}

  absl::Status Open();

  ReplicaState TakeState() override { return std::move(state_); }
  const SuperblockProto& identity() const override {
    return superblock_->content();
  }
  absl::Status SetIdentity(const SuperblockProto& identity) override;
  absl::Status Apply(const DurableWrite& write) override;
  JournalRoom room() const override;
  absl::Status Recycle(uint64_t settled,
                       const std::map<uint64_t, Slot>& unsettled) override;
  absl::Status SetBase(const Base& base) override;

  absl::Status Absorb(const std::vector<LearnedEntry>& entries) override {
    return records_->Absorb(entries);
  }
  absl::Status Checkpoint(const std::map<uint64_t, Slot>& unsettled) override {
    return records_->Checkpoint(unsettled);
  }
  absl::StatusOr<ReadResult> Read(uint64_t position, uint64_t end,
                                  size_t max_bytes) override {
    return records_->Read(position, end, max_bytes);
  }
  absl::Status DeleteBelow(uint64_t base) override {
    return records_->DeleteBelow(base);
  }
  absl::StatusOr<ScrubResult> Scrub(uint64_t position, uint64_t end,
                                    size_t max_bytes) override {
    return records_->Scrub(position, end, max_bytes);
  }
  absl::Status ReleaseReserve() override;
  absl::Status TakeReserve() override;
  absl::Status Reopen() override { return records_->Reopen(); }
  absl::Status CutOff(uint64_t end) override;

 private:
  std::string PathOf(absl::string_view name) const {
    return absl::StrCat(options_.directory, "/", name);
  }
  absl::Status OpenSuperblock();
  absl::Status Format();
  absl::Status OpenFiles();
  absl::Status OnFailedOpen(const absl::Status& failed);
  absl::Status OpenRecords(Records::Contents* contents);
  void Combine(Journal::Contents journal, Records::Contents records);
  absl::Status Begin(bool lost_votes);
  absl::Status Update(SuperblockProto content);
  absl::Status Outcome(const absl::Status& status) const {
    return failing_ && absl::IsUnavailable(status) ? absl::OkStatus() : status;
  }
  absl::Status Promise(const DurableWrite& write);
  void PutSeen(SuperblockProto* content) const;

  io::Disk& disk_;
  const Options options_;
  std::unique_ptr<io::FileLock> lock_;
  std::unique_ptr<Superblock> superblock_;
  std::unique_ptr<Journal> journal_;
  std::unique_ptr<Records> records_;
  ReplicaState state_;
  std::map<MemberId, Seen> seen_;  // Only the journal half uses this.
  // True if the disk is known to fail and the superblock says that the replica
  // does not vote. No peer relies on its data, so failed writes are dropped.
  bool failing_ = false;
};

absl::Status DiskStorage::Update(SuperblockProto content) {
  if (content.status() != QUARANTINED) {
    content.clear_last_life();
  } else if (!content.has_last_life()) {
    content.mutable_last_life()->set_incarnation(content.incarnation());
    content.mutable_last_life()->set_boot_nonce(options_.boot_nonce);
  }
  return Outcome(superblock_->Update(content));
}

absl::Status DiskStorage::Open() {
  if (options_.inspect &&
      absl::IsNotFound(disk_.Stat(PathOf(kSuperblockName)).status())) {
    return absl::NotFoundError(
        absl::StrCat(options_.directory, " holds no replica of a log"));
  }
  RETURN_IF_ERROR(disk_.MakeDirectories(options_.directory));
  ASSIGN_OR_RETURN(lock_, disk_.Lock(PathOf(kLockName)));
  RETURN_IF_ERROR(OpenSuperblock());
  const absl::Status status = OpenFiles();
  if (!absl::IsUnavailable(status) || options_.inspect) return status;
  return OnFailedOpen(status);
}

// A single failure may be transient. A disk that fails again cannot be trusted,
// so the replica reports that and does not vote.
absl::Status DiskStorage::OnFailedOpen(const absl::Status& failed) {
  SuperblockProto content = superblock_->content();
  content.set_failed_opens(content.failed_opens() + 1);
  const bool again = content.failed_opens() > 1;
  if (again) {
    content.set_status(QUARANTINED);
    content.set_reason(absl::StrCat("its disk fails: ", failed.message()));
  }
  absl::Status noted = Update(content);
  LOG_IF(ERROR, !noted.ok()) << "the superblock cannot be written: " << noted;
  if (!again || !noted.ok()) return failed;
  failing_ = true;
  return OpenFiles();
}

// A replica that has only changed its port is no copy, since it holds the lock
// of the same directory. So nothing needs to look for an original at the former
// port, which another program may have now.
void RecordAddress(const Storage::Options& options, SuperblockProto& content) {
  if (options.address.empty()) return;
  const auto host_of = [](const std::string& address) {
    return address.substr(0, address.rfind(':'));
  };
  const uint32_t directory = Crc32c(options.directory);
  if (content.has_address() && content.address() != options.address &&
      (host_of(content.address()) != host_of(options.address) ||
       content.directory_checksum() != directory)) {
    content.set_former_address(content.address());
    content.clear_moved_at();
  }
  if (content.has_former_address() && !content.has_moved_at())
    content.set_moved_at(options.now_seconds);
  content.set_address(options.address);
  content.set_directory_checksum(directory);
}

absl::Status DiskStorage::OpenSuperblock() {
  auto opened = Superblock::Open(disk_, PathOf(kSuperblockName));
  if (opened.ok()) {
    superblock_ = *std::move(opened);
    if (options_.inspect) return absl::OkStatus();
    SuperblockProto content = superblock_->content();
    content.set_incarnation(content.incarnation() + 1);
    RecordAddress(options_, content);
    return Update(content);
  }
  return absl::IsNotFound(opened.status()) ? Format() : opened.status();
}

absl::Status DiskStorage::Format() {
  // A replica that has lost its promises must not continue under its old id.
  for (absl::string_view name :
       {kRecordsName, absl::string_view("journal.0")}) {
    const absl::Status there = disk_.Stat(PathOf(name)).status();
    if (absl::IsNotFound(there)) continue;
    if (!there.ok()) return there;
    return absl::FailedPreconditionError(absl::StrCat(
        options_.directory,
        " holds records of a log but not its superblock: the replica's "
        "identity is lost",
        kRemedy));
  }
  if (options_.directory.empty() || options_.directory[0] != '/') {
    return absl::InvalidArgumentError(
        absl::StrCat("the log's directory '", options_.directory,
                     "' must be an absolute path"));
  }
  // The directory's own entry has to survive with it.
  for (std::string path = options_.directory; path.size() > 1;
       path = path.substr(0, path.rfind('/'))) {
    const std::string parent = path.substr(0, path.rfind('/'));
    RETURN_IF_ERROR(disk_.SyncDirectory(parent.empty() ? "/" : parent));
  }
  RETURN_IF_ERROR(TakeReserve());
  SuperblockProto content;
  content.set_member_id(options_.fresh_id);
  content.set_incarnation(1);
  content.set_status(FORMATTED);
  RecordAddress(options_, content);
  ASSIGN_OR_RETURN(superblock_,
                   Superblock::Create(disk_, PathOf(kSuperblockName), content));
  return absl::OkStatus();
}

absl::Status DiskStorage::OpenFiles() {
  const SuperblockProto& identity = superblock_->content();
  Journal::Options journal;
  journal.directory = options_.directory;
  journal.member = identity.member_id();
  journal.segment_bytes = options_.segment_bytes;
  journal.incarnation = identity.incarnation();
  journal.from = identity.journal_from();
  journal.upto = identity.journal_upto();
  journal.lost_frames_through = identity.lost_frames_through();
  journal.settled = identity.settled();
  journal.tolerant = failing_;
  Journal::Contents votes;
  ASSIGN_OR_RETURN(journal_, Journal::Open(disk_, journal, &votes));
  Records::Contents entries;
  RETURN_IF_ERROR(OpenRecords(&entries));
  RETURN_IF_ERROR(disk_.SyncDirectory(options_.directory));
  const bool lost_votes = votes.lost_votes;
  Combine(std::move(votes), std::move(entries));
  if (options_.inspect) return absl::OkStatus();
  RETURN_IF_ERROR(Begin(lost_votes));
  const absl::Status status = TakeReserve();
  state_.disk_full = absl::IsResourceExhausted(status);
  return state_.disk_full ? absl::OkStatus() : status;
}

absl::Status DiskStorage::OpenRecords(Records::Contents* contents) {
  const SuperblockProto& identity = superblock_->content();
  const uint64_t base = identity.base().position();
  records_ = std::make_unique<Records>(disk_, options_.directory,
                                       identity.cluster_id());
  absl::Status status = records_->Open();
  if (absl::IsResourceExhausted(status)) {
    // LevelDB cannot start without writing. The role takes the reserve again
    // when there is space.
    LOG(WARNING) << "the disk is full: the log's reserve is used";
    status = ReleaseReserve();
    if (status.ok()) status = records_->Open();
  }
  if (status.ok()) {
    auto loaded = records_->Load(base, identity.settled());
    status = loaded.status();
    if (status.ok()) *contents = *std::move(loaded);
  }
  // Recovery needed no limit, because no vote competed with it for the disk.
  records_->set_burst_bytes(options_.burst_bytes);
  if (failing_) records_->set_tolerant();
  if (status.ok() || !Outcome(status).ok()) return status;
  LOG(ERROR) << "the records cannot be read: " << status;
  *contents = {};
  contents->settled = std::max(base, identity.settled());
  if (base < contents->settled) contents->holes[base] = contents->settled;
  return absl::OkStatus();
}

void DiskStorage::Combine(Journal::Contents journal,
                          Records::Contents records) {
  const SuperblockProto& identity = superblock_->content();
  state_ = {};
  if (identity.has_promised()) state_.promised = FromProto(identity.promised());
  state_.base = identity.base().position();
  state_.settled = records.settled;
  state_.holes = std::move(records.holes);
  state_.slots = std::move(records.slots);
  // A learned entry may be stored before the vote for it; that vote was never
  // sent.
  for (auto& [position, slot] : state_.slots) {
    if (slot.state == Slot::State::kLearned && state_.promised < slot.ballot) {
      slot.ballot = {};
    }
  }
  for (auto& [position, vote] : journal.slots) {
    if (position < state_.settled) continue;
    auto [kept, is_new] = state_.slots.emplace(position, vote);
    const Slot& slot = kept->second;
    if (is_new || slot.state == Slot::State::kLearned) continue;
    // A vote counts if it is intact in either place.
    const bool same = slot.ballot == vote.ballot && slot.hash == vote.hash;
    if (slot.ballot < vote.ballot || (slot.ballot == vote.ballot && !same) ||
        (same && slot.state == Slot::State::kFaulty)) {
      kept->second = std::move(vote);
    }
  }
  for (const auto& member : identity.seen()) {
    const SeenProto& seen = member.seen();
    Merge({seen.incarnation(), seen.boot_nonce(), FromProto(seen.promised()),
           seen.end()},
          &state_.seen[member.id()]);
  }
  for (const auto& [id, seen] : journal.seen) Merge(seen, &state_.seen[id]);
  seen_ = state_.seen;
}

// Durably records the recovered state, including which votes were lost.
absl::Status DiskStorage::Begin(bool lost_votes) {
  SuperblockProto content = superblock_->content();
  std::map<uint64_t, Slot> faulty;
  for (const auto& [position, slot] : state_.slots) {
    if (slot.state == Slot::State::kFaulty) faulty[position] = slot;
    if (slot.state == Slot::State::kLearned || slot.ballot <= state_.promised) {
      continue;
    }
    // The promise is durable before what was accepted under it.
    state_.promised = slot.ballot;
    *content.mutable_promised() = ToProto(slot.ballot);
    content.set_status(QUARANTINED);
    content.set_reason(
        "its superblock is older than its journal: parts of the directory come "
        "from a backup");
  }
  if (lost_votes) {
    content.set_lost_votes_below(content.horizon());
    content.set_lost_frames_through(journal_->upto());
    *content.mutable_lost_votes_promise() = ToProto(state_.promised);
  }
  if (content.lost_votes_below() > state_.settled) {
    state_.lost_votes_below = content.lost_votes_below();
    state_.lost_votes_promise = FromProto(content.lost_votes_promise());
  }
  absl::Status status = journal_->Begin(faulty);
  if (!Outcome(status).ok()) return status;
  content.set_settled(state_.settled);
  content.set_journal_upto(journal_->upto());
  if (content.journal_from() == 0) content.set_journal_from(journal_->from());
  if (!failing_) content.clear_failed_opens();
  return Update(content);
}

absl::Status DiskStorage::SetIdentity(const SuperblockProto& identity) {
  // A failing disk must not vote in a log that is being formed or forced.
  if (failing_ && identity.status() != QUARANTINED) {
    return absl::UnavailableError(
        absl::StrCat("the disk of ", options_.directory,
                     " fails: nothing that is stored there can be relied on"));
  }
  SuperblockProto content = superblock_->content();
  content.set_status(identity.status());
  content.set_cluster_id(identity.cluster_id());
  content.set_generation(identity.generation());
  *content.mutable_members() = identity.members();
  content.set_reason(identity.reason());
  content.clear_unfinished();
  if (identity.status() == QUARANTINED && identity.has_unfinished())
    *content.mutable_unfinished() = identity.unfinished();
  content.clear_superseded();
  content.clear_rival_address();
  content.clear_rival_changes();
  if (identity.has_address() && !identity.has_former_address())
    content.clear_former_address();
  if (identity.superseded()) {
    content.set_superseded(true);
    content.set_rival_address(identity.rival_address());
    content.set_rival_changes(identity.rival_changes());
  }
  if (identity.initialized()) content.set_initialized(true);
  content.set_lost_votes_below(
      std::min(content.lost_votes_below(), identity.lost_votes_below()));
  // No record is stored before there is a cluster, so the records half is idle.
  const bool joins =
      content.cluster_id() != superblock_->content().cluster_id();
  absl::Status status = Update(content);
  if (status.ok() && joins) records_->set_cluster_id(identity.cluster_id());
  return status;
}

// Before the votes are written, the superblock must have a promise that covers
// them and a horizon beyond them.
absl::Status DiskStorage::Promise(const DurableWrite& write) {
  const SuperblockProto& identity = superblock_->content();
  Ballot promised = FromProto(identity.promised());
  if (write.promised) promised = std::max(promised, *write.promised);
  if (!Mutated(Bug::kAcceptKeepsPromise)) {
    for (const auto& [position, slot] : write.accepted) {
      promised = std::max(promised, slot.ballot);
    }
  }
  uint64_t horizon = identity.horizon();
  if (!write.accepted.empty() && write.accepted.rbegin()->first >= horizon) {
    horizon = write.accepted.rbegin()->first + kHorizonStep;
  }
  if (promised == FromProto(identity.promised()) &&
      horizon == identity.horizon()) {
    return absl::OkStatus();
  }
  SuperblockProto content = identity;
  *content.mutable_promised() = ToProto(promised);
  content.set_horizon(horizon);
  content.set_journal_upto(journal_->upto());
  return Update(content);
}

absl::Status DiskStorage::Apply(const DurableWrite& write) {
  if (failing_) return absl::OkStatus();
  RETURN_IF_ERROR(Promise(write));
  for (const auto& [id, seen] : write.seen) Merge(seen, &seen_[id]);
  if (write.accepted.empty() && write.seen.empty()) return absl::OkStatus();
  RETURN_IF_ERROR(journal_->Append(write.accepted, write.seen));
  // The journal has switched files. Record that the new file has votes, so that
  // its loss is detected.
  const SuperblockProto& identity = superblock_->content();
  if (journal_->first() <= identity.journal_upto()) return absl::OkStatus();
  SuperblockProto content = identity;
  content.set_journal_upto(journal_->upto());
  return Update(content);
}

Storage::JournalRoom DiskStorage::room() const {
  JournalRoom room;
  if (failing_) {
    room.free_bytes = room.truncation_bytes = ~uint64_t{0};
    return room;
  }
  room.wants_checkpoint = journal_->wants_recycle();
  room.truncation_bytes = journal_->truncation_bytes();
  room.free_bytes = journal_->free_bytes();
  return room;
}

absl::Status DiskStorage::Recycle(uint64_t settled,
                                  const std::map<uint64_t, Slot>& unsettled) {
  if (failing_) return absl::OkStatus();
  RETURN_IF_ERROR(journal_->Prepare(settled, unsettled));
  SuperblockProto content = superblock_->content();
  content.set_settled(std::max(settled, content.settled()));
  content.set_journal_upto(journal_->upto());
  content.set_journal_from(std::max(content.journal_from(), journal_->from()));
  PutSeen(&content);
  const absl::Status status = Update(content);
  if (status.ok()) journal_->Recycle();
  return status;
}

// Keeps as many peers as fit, preferring those that voted last.
void DiskStorage::PutSeen(SuperblockProto* content) const {
  std::vector<std::pair<uint64_t, MemberId>> latest;
  for (const auto& [id, seen] : seen_) latest.emplace_back(seen.end, id);
  std::sort(latest.rbegin(), latest.rend());
  if (latest.size() > kMaxSeen) latest.resize(kMaxSeen);
  content->clear_seen();
  for (const auto& [end, id] : latest) {
    const Seen& seen = seen_.at(id);
    auto& member = *content->add_seen();
    member.set_id(id);
    member.mutable_seen()->set_incarnation(seen.incarnation);
    member.mutable_seen()->set_boot_nonce(seen.boot_nonce);
    if (seen.promised.round > 0) {
      *member.mutable_seen()->mutable_promised() = ToProto(seen.promised);
    }
    member.mutable_seen()->set_end(seen.end);
  }
}

absl::Status DiskStorage::SetBase(const Base& base) {
  SuperblockProto content = superblock_->content();
  *content.mutable_base() = base;
  content.set_settled(std::max(base.position(), content.settled()));
  return Update(content);
}

absl::Status DiskStorage::CutOff(uint64_t end) {
  RETURN_IF_ERROR(records_->DeleteFrom(end));
  SuperblockProto content = superblock_->content();
  content.set_settled(end);
  // All existing frames are obsolete now, and so is the loss of any.
  content.set_journal_from(journal_->upto() + 1);
  content.set_journal_upto(journal_->upto());
  content.set_lost_frames_through(journal_->upto());
  PutSeen(&content);
  return Update(content);
}

absl::Status DiskStorage::TakeReserve() {
  const std::string path = PathOf(kReserveName);
  if (disk_.Stat(path).ok()) return absl::OkStatus();
  const std::string temporary = absl::StrCat(path, ".new");
  auto file = disk_.Open(temporary, io::Disk::Mode::kCreateEmpty);
  if (!file.ok()) return Outcome(file.status());
  const std::string zeros(kReserveStep, '\0');
  absl::Status status;
  for (uint64_t at = 0; at < options_.reserve_bytes && status.ok();
       at += kReserveStep) {
    const uint64_t size = std::min(kReserveStep, options_.reserve_bytes - at);
    status = (*file)->WriteAt(at, absl::string_view(zeros).substr(0, size));
  }
  if (status.ok()) status = disk_.Rename(temporary, path);
  if (!status.ok()) {
    // What was written would only fill the disk further.
    absl::Status removed = disk_.Remove(temporary);
    LOG_IF(WARNING, !removed.ok()) << removed;
  }
  return Outcome(status);
}

absl::Status DiskStorage::ReleaseReserve() {
  absl::Status removed = disk_.Remove(PathOf(kReserveName));
  return absl::IsNotFound(removed) ? absl::OkStatus() : Outcome(removed);
}

}  // namespace

absl::StatusOr<std::unique_ptr<Storage>> Storage::Open(io::Disk& disk,
                                                       const Options& options) {
  auto storage = std::make_unique<DiskStorage>(disk, options);
  RETURN_IF_ERROR(storage->Open());
  return storage;
}

}  // namespace quorate::log
