#include "core/log/tool/offline.h"

#include <algorithm>
#include <chrono>
#include <limits>
#include <memory>
#include <optional>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "core/base/crc32c.h"
#include "core/log/paxos/messages.h"
#include "core/log/paxos/rivalry.h"
#include "core/log/storage/fixed_bytes.h"
#include "core/log/storage/journal.h"
#include "core/log/storage/storage.h"
#include "io/status_macros.h"

namespace quorate::log_tool {
namespace {

using log::Storage;

constexpr size_t kReadBytes = 4 << 20;
constexpr size_t kChecksumBytes = 4;
constexpr size_t kIdBytes = 16;
constexpr absl::string_view kBackupMagic = "QRTLOG1\n";
constexpr size_t kMaxRecordBytes = 64 << 20;

// Returns the existing journal's segment size; a larger one would only cost
// time and space.
uint64_t SegmentBytesIn(io::Disk& disk, const std::string& directory) {
  uint64_t bytes = 0;
  for (const char* name : {"/journal.0", "/journal.1"}) {
    const auto info = disk.Stat(absl::StrCat(directory, name));
    if (info.ok()) bytes = std::max(bytes, info->size);
  }
  return bytes > 0 ? bytes : Storage::Options().segment_bytes;
}

// Opens an existing replica, either to inspect it or to start it.
absl::StatusOr<std::unique_ptr<Storage>> OpenReplica(
    io::Disk& disk, const std::string& directory, bool inspect) {
  if (absl::IsNotFound(
          disk.Stat(absl::StrCat(directory, "/superblock")).status())) {
    return absl::NotFoundError(
        absl::StrCat(directory, " holds no replica of a log"));
  }
  const absl::Status held =
      disk.Lock(absl::StrCat(directory, "/lock")).status();
  if (absl::IsFailedPrecondition(held)) {
    return absl::FailedPreconditionError(absl::StrCat(
        "a replica runs in ", directory,
        "; stop it, or ask it: mesos-log status --server=IP:PORT"));
  }
  Storage::Options options;
  options.directory = directory;
  options.inspect = inspect;
  options.segment_bytes = SegmentBytesIn(disk, directory);
  auto storage = Storage::Open(disk, options);
  if (!absl::IsPermissionDenied(storage.status())) return storage;
  return absl::PermissionDeniedError(absl::StrCat(
      storage.status().message(), ". ", directory,
      " must be writable, even to be looked at; of one that is not, look at a "
      "copy"));
}

absl::StatusOr<std::unique_ptr<Storage>> Inspect(io::Disk& disk,
                                                 const std::string& directory) {
  return OpenReplica(disk, directory, true);
}

// Returns whether votes were lost since the replica last ran. Only a start
// records that in the superblock.
absl::StatusOr<bool> LostVotes(io::Disk& disk, const std::string& directory,
                               const log::SuperblockProto& identity) {
  log::Journal::Options options;
  options.directory = directory;
  options.member = identity.member_id();
  options.segment_bytes = SegmentBytesIn(disk, directory);
  options.incarnation = identity.incarnation();
  options.from = identity.journal_from();
  options.upto = identity.journal_upto();
  options.lost_frames_through = identity.lost_frames_through();
  options.settled = identity.settled();
  log::Journal::Contents contents;
  RETURN_IF_ERROR(log::Journal::Open(disk, options, &contents).status());
  return contents.lost_votes;
}

absl::StatusOr<std::unique_ptr<Storage>> OpenFresh(io::Disk& disk,
                                                   const std::string& directory,
                                                   io::Random& random,
                                                   Storage::Options options) {
  const absl::Status there =
      disk.Stat(absl::StrCat(directory, "/superblock")).status();
  if (there.ok()) {
    return absl::AlreadyExistsError(absl::StrCat(
        directory, " holds a replica already; choose an empty directory"));
  }
  if (!absl::IsNotFound(there)) return there;
  options.directory = directory;
  options.fresh_id = random.UuidBytes();
  return Storage::Open(disk, options);
}

// One past what is learned without damage, from the base on.
uint64_t WholeUpto(const log::ReplicaState& state) {
  uint64_t upto = state.holes.empty()
                      ? state.settled
                      : std::min(state.settled, state.holes.begin()->first);
  if (upto < state.settled) return upto;
  for (const auto& [position, slot] : state.slots) {
    if (position != upto || slot.state != log::Slot::State::kLearned) break;
    ++upto;
  }
  return upto;
}

// A replica that lags behind a truncation drops its entries before it fetches
// the snapshot that replaces them. That snapshot precedes the truncation's own
// entry, so it is whole in a replica that has every entry up to that one. Only
// the positions below `end` count.
absl::Status CheckHasSnapshot(Storage& storage, const log::ReplicaState& state,
                              uint64_t end, absl::string_view remedy) {
  if (state.base == 0) return absl::OkStatus();
  uint64_t at = state.base;
  while (at < state.settled) {
    ASSIGN_OR_RETURN(auto read, storage.Read(at, state.settled, kReadBytes));
    for (const log::Entry& entry : read.entries) {
      if (log::FreesSpace(*entry)) return absl::OkStatus();
    }
    at += read.entries.size() + (read.damaged ? 1 : 0);
  }
  for (; at < end && state.slots.contains(at) && state.slots.at(at).entry;
       ++at) {
    if (log::FreesSpace(*state.slots.at(at).entry)) return absl::OkStatus();
  }
  return absl::DataLossError(absl::StrCat(
      "the replica was catching up, and lacks the snapshot of the positions "
      "below ",
      state.base, "; ", remedy));
}

log::Entry ConfigEntry(const log::Config& config) {
  auto entry = std::make_shared<log::EntryProto>();
  entry->set_type(log::CONFIG);
  entry->add_payload(config.SerializeAsString());
  return entry;
}

log::Config Alone(const std::string& member_id) {
  log::Config config;
  config.add_members()->set_id(member_id);
  config.set_reason(log::kForcedReason);
  return config;
}

constexpr uint32_t kMaxGeneration = std::numeric_limits<uint32_t>::max();

absl::Status CheckRoomAbove(uint32_t generation, const GenerationFloor& floor) {
  const uint32_t newest = std::max(generation, floor.after);
  if (newest < kMaxGeneration - 2 * kGenerationStep) return absl::OkStatus();
  return absl::InvalidArgumentError(absl::StrCat(
      "there is no generation after ", newest, "; check --after_generation"));
}

uint32_t NextGeneration(uint32_t generation, const GenerationFloor& floor,
                        const std::string& member_id) {
  const uint32_t newest = std::max(generation, floor.after);
  if (floor.preferred > newest) return floor.preferred;
  return (newest / kGenerationStep + 1) * kGenerationStep +
         Crc32c(member_id) % kGenerationStep;
}

// The quarantine reason of a new generation until its initial state is stored.
// It keeps the replica from voting.
constexpr absl::string_view kForcing =
    "mesos-log force was interrupted: repeat it. Vouched for are positions "
    "below ";
constexpr absl::string_view kRestoring =
    "mesos-log restore was interrupted: remove the directory and repeat it";

using UnfinishedWork = log::SuperblockProto::Unfinished;

UnfinishedWork& QuarantineDuringWork(log::SuperblockProto& identity,
                                     absl::string_view reason) {
  identity.set_status(log::QUARANTINED);
  identity.set_reason(std::string(reason));
  identity.clear_unfinished();
  identity.mutable_unfinished()->set_reason_checksum(Crc32c(reason));
  return *identity.mutable_unfinished();
}

// Empty unless a force or a restore was interrupted.
UnfinishedWork UnfinishedWorkOf(const log::SuperblockProto& identity) {
  if (identity.status() != log::QUARANTINED) return {};
  absl::string_view reason = identity.reason();
  if (identity.unfinished().reason_checksum() == Crc32c(reason))
    return identity.unfinished();
  // Releases up to 3.3 stored only the words.
  UnfinishedWork work;
  work.set_restores(reason == kRestoring);
  if (uint64_t vouched = 0; absl::ConsumePrefix(&reason, kForcing) &&
                            absl::SimpleAtoi(reason, &vouched))
    work.set_vouched(vouched);
  return work;
}

// Whether the last of the positions below `end` begins the new generation.
absl::StatusOr<bool> EndsAlone(Storage& storage, uint64_t end) {
  if (end == 0) return false;
  ASSIGN_OR_RETURN(auto read, storage.Read(end - 1, end, kReadBytes));
  const log::Entry alone = ConfigEntry(Alone(storage.identity().member_id()));
  return !read.entries.empty() && log::SameEntry(*read.entries[0], *alone);
}

// Keeps what the replica had accepted from `*end` on, as it may have been
// acknowledged, up to the first gap: what is above one would come back in the
// new generation, without what it was built on.
absl::Status KeepAccepted(Storage& storage, const log::ReplicaState& state,
                          uint64_t* end) {
  std::vector<log::LearnedEntry> entries;
  for (auto slot = state.slots.find(*end);
       slot != state.slots.end() && slot->first == *end &&
       slot->second.entry != nullptr;
       ++slot) {
    entries.push_back({(*end)++, slot->second.ballot, slot->second.entry});
  }
  absl::Status status = storage.Absorb(entries);
  if (status.ok()) status = storage.Checkpoint({});
  if (status.ok()) status = storage.CutOff(*end);
  return status;
}

// Stores the remaining entries: the last step of a force or a restore.
absl::Status Finish(Storage& storage, std::vector<log::LearnedEntry> entries,
                    uint64_t end) {
  absl::Status status = storage.Absorb(entries);
  if (status.ok()) status = storage.Checkpoint({});
  if (status.ok()) status = storage.Recycle(end, {});
  return status;
}

// Frames of a backup: size, checksum, bytes.
void AppendRecord(const std::string& bytes, std::string* out) {
  log::PutFixed(bytes.size(), 4, out);
  log::PutFixed(Crc32c(bytes), kChecksumBytes, out);
  *out += bytes;
}

// The header, and the entries of [base, end), into a new file.
absl::Status WriteBackup(io::Disk& disk, Storage& storage,
                         const log::ReplicaState& state,
                         const log::BackupHeader& header,
                         const std::string& file) {
  const std::string temporary = absl::StrCat(file, ".new");
  ASSIGN_OR_RETURN(auto out,
                   disk.Open(temporary, io::Disk::Mode::kCreateEmpty));
  std::string chunk(kBackupMagic);
  AppendRecord(header.SerializeAsString(), &chunk);
  absl::Status status = out->Append(chunk);
  for (uint64_t at = state.base; at < header.end() && status.ok();) {
    chunk.clear();
    if (at < state.settled) {
      ASSIGN_OR_RETURN(auto read, storage.Read(at, state.settled, kReadBytes));
      if (read.entries.empty()) {
        return absl::DataLossError(
            absl::StrCat("the record of position ", at, " is damaged"));
      }
      for (const log::Entry& entry : read.entries) {
        AppendRecord(entry->SerializeAsString(), &chunk);
      }
      at += read.entries.size();
    } else {
      AppendRecord(state.slots.at(at++).entry->SerializeAsString(), &chunk);
    }
    status = out->Append(chunk);
  }
  if (status.ok()) status = out->Sync();
  if (status.ok()) status = disk.Rename(temporary, file);
  const size_t slash = file.rfind('/');
  if (!status.ok()) return status;
  return disk.SyncDirectory(slash == 0 ? "/" : file.substr(0, slash));
}

// Reads a backup's records one after the other.
class BackupReader {
 public:
  static absl::StatusOr<std::unique_ptr<BackupReader>> Open(
      io::Disk& disk, const std::string& path) {
    ASSIGN_OR_RETURN(auto file, disk.Open(path, io::Disk::Mode::kRead));
    std::unique_ptr<BackupReader> reader(
        new BackupReader(std::move(file), path));
    std::string magic;
    RETURN_IF_ERROR(reader->file_->ReadAt(0, kBackupMagic.size(), &magic));
    if (magic != kBackupMagic) {
      return absl::InvalidArgumentError(
          absl::StrCat(path, " is not a backup of a log"));
    }
    reader->offset_ = kBackupMagic.size();
    return reader;
  }

  absl::StatusOr<std::string> Next() {
    std::string head;
    RETURN_IF_ERROR(file_->ReadAt(offset_, 8, &head));
    if (head.size() < 8) return Damaged();
    const uint64_t size = log::GetFixed(head, 0, 4);
    if (size > kMaxRecordBytes) return Damaged();
    std::string bytes;
    RETURN_IF_ERROR(file_->ReadAt(offset_ + 8, size, &bytes));
    if (bytes.size() < size || Crc32c(bytes) != log::GetFixed(head, 4, 4)) {
      return Damaged();
    }
    offset_ += 8 + size;
    return bytes;
  }

  absl::StatusOr<log::BackupHeader> Header() {
    ASSIGN_OR_RETURN(auto bytes, Next());
    log::BackupHeader header;
    if (!header.ParseFromString(bytes)) return Damaged();
    return header;
  }

  absl::StatusOr<log::Entry> Entry() {
    ASSIGN_OR_RETURN(auto bytes, Next());
    auto entry = std::make_shared<log::EntryProto>();
    if (!entry->ParseFromString(bytes)) return Damaged();
    return entry;
  }

 private:
  BackupReader(std::unique_ptr<io::File> file, std::string path)
      : file_(std::move(file)), path_(std::move(path)) {}

  absl::Status Damaged() const {
    return absl::DataLossError(
        absl::StrCat(path_, " is damaged at byte ", offset_));
  }

  std::unique_ptr<io::File> file_;
  const std::string path_;
  uint64_t offset_ = 0;
};

// Writes the only replica of a new generation. `entry_at` is called for each
// position of `header` in order.
absl::StatusOr<Forced> WriteReplica(
    io::Disk& disk, const log::BackupHeader& header,
    const std::function<absl::StatusOr<log::Entry>(uint64_t)>& entry_at,
    const std::string& directory, io::Random& random,
    const Storage::Options& sizes, const GenerationFloor& floor) {
  RETURN_IF_ERROR(CheckRoomAbove(header.generation(), floor));
  ASSIGN_OR_RETURN(auto storage, OpenFresh(disk, directory, random, sizes));
  Forced forced;
  forced.member_id = storage->identity().member_id();
  forced.cluster_id = header.cluster_id();
  forced.generation =
      NextGeneration(header.generation(), floor, forced.member_id);
  forced.vouched = header.end();
  log::SuperblockProto identity = storage->identity();
  identity.set_cluster_id(header.cluster_id());
  identity.set_generation(forced.generation);
  *identity.mutable_members() = header.genesis();
  // The replica is not ACTIVE until all is stored, so that an interrupted
  // restore cannot be used.
  QuarantineDuringWork(identity, kRestoring).set_restores(true);
  absl::Status status = storage->SetIdentity(identity);
  if (status.ok() && header.has_base()) {
    status = storage->SetBase(header.base());
  }
  uint64_t at = header.base().position();
  while (at < header.end() && status.ok()) {
    ASSIGN_OR_RETURN(auto entry, entry_at(at));
    status = storage->Absorb({{at++, {}, std::move(entry)}});
  }
  if (!status.ok()) return status;
  forced.end = at + 1;
  RETURN_IF_ERROR(Finish(
      *storage, {{at, {}, ConfigEntry(Alone(forced.member_id))}}, forced.end));
  identity.set_status(log::ACTIVE);
  identity.clear_reason();
  RETURN_IF_ERROR(storage->SetIdentity(identity));
  return forced;
}

}  // namespace

absl::StatusOr<Summary> Summarize(io::Disk& disk,
                                  const std::string& directory) {
  ASSIGN_OR_RETURN(auto storage, Inspect(disk, directory));
  Summary summary;
  summary.identity = storage->identity();
  const log::ReplicaState state = storage->TakeState();
  summary.base = state.base;
  summary.learned = std::max(state.settled, WholeUpto(state));
  ASSIGN_OR_RETURN(auto lost, LostVotes(disk, directory, summary.identity));
  summary.lost_votes =
      lost || summary.identity.lost_votes_below() > state.settled;
  summary.salvaged =
      disk.Stat(absl::StrCat(directory, "/records.damaged")).ok();
  for (const auto& [begin, end] : state.holes) summary.damaged += end - begin;
  for (const auto& [position, slot] : state.slots) {
    if (slot.state == log::Slot::State::kAccepted) ++summary.accepted;
    if (slot.state == log::Slot::State::kFaulty) ++summary.faulty;
  }
  return summary;
}

absl::StatusOr<std::string> Format(io::Disk& disk, const std::string& directory,
                                   io::Random& random) {
  ASSIGN_OR_RETURN(auto storage, OpenFresh(disk, directory, random, {}));
  return storage->identity().member_id();
}

absl::StatusOr<std::string> Initialize(io::Disk& disk,
                                       const std::string& directory,
                                       io::Random& random) {
  auto storage = Inspect(disk, directory);
  if (absl::IsNotFound(storage.status()))
    storage = OpenFresh(disk, directory, random, {});
  RETURN_IF_ERROR(storage.status());
  log::SuperblockProto identity = (*storage)->identity();
  if (identity.status() != log::FORMATTED) {
    return absl::FailedPreconditionError(absl::StrCat(
        "the replica in ", directory,
        " has begun or joined a log already, and needs no initialization"));
  }
  identity.set_initialized(true);
  RETURN_IF_ERROR((*storage)->SetIdentity(identity));
  return identity.member_id();
}

absl::StatusOr<std::string> ParseMemberId(absl::string_view text) {
  const absl::string_view id = absl::StripAsciiWhitespace(text);
  const bool hex = std::all_of(id.begin(), id.end(), [](char c) {
    return absl::ascii_isxdigit(static_cast<unsigned char>(c));
  });
  if (id.size() == 2 * kIdBytes && hex) return absl::HexStringToBytes(id);
  return absl::InvalidArgumentError(
      absl::StrCat("'", id, "' is not a member id, which has ", 2 * kIdBytes,
                   " hexadecimal digits"));
}

absl::StatusOr<std::string> MakeGenesis(std::vector<std::string> members,
                                        io::Random& random) {
  std::sort(members.begin(), members.end());
  log::Genesis genesis;
  genesis.set_cluster_id(random.UuidBytes());
  for (const std::string& id : members) {
    genesis.mutable_members()->add_members()->set_id(id);
  }
  if (!log::IsConfig(genesis.members())) {
    return absl::InvalidArgumentError(
        absl::StrCat("between 1 and ", log::kMaxMembers,
                     " different member ids are needed"));
  }
  std::string bytes = genesis.SerializeAsString();
  log::PutFixed(Crc32c(bytes), kChecksumBytes, &bytes);
  return absl::WebSafeBase64Escape(bytes);
}

absl::Status ApplyGenesis(io::Disk& disk, const std::string& directory,
                          const std::string& token) {
  std::string bytes;
  log::Genesis genesis;
  if (!absl::WebSafeBase64Unescape(token, &bytes) ||
      bytes.size() < kChecksumBytes ||
      Crc32c(
          absl::string_view(bytes).substr(0, bytes.size() - kChecksumBytes)) !=
          log::GetFixed(bytes, bytes.size() - kChecksumBytes, 4) ||
      !genesis.ParseFromArray(
          bytes.data(), static_cast<int>(bytes.size() - kChecksumBytes))) {
    return absl::InvalidArgumentError(
        "this is not a genesis token; copy the whole line that 'mesos-log "
        "format "
        "--members=...' has printed");
  }
  ASSIGN_OR_RETURN(auto storage, Inspect(disk, directory));
  log::SuperblockProto identity = storage->identity();
  if (identity.status() != log::FORMATTED) {
    return absl::FailedPreconditionError(absl::StrCat(
        "the replica in ", directory,
        " has begun or joined a log already; format an empty directory"));
  }
  if (!log::IsMember(genesis.members(), identity.member_id())) {
    return absl::FailedPreconditionError(
        absl::StrCat("the token does not name ",
                     absl::BytesToHexString(identity.member_id()),
                     ", the replica in ", directory));
  }
  identity.set_status(log::ACTIVE);
  identity.set_cluster_id(genesis.cluster_id());
  *identity.mutable_members() = genesis.members();
  return storage->SetIdentity(identity);
}

absl::Status ForEachSlot(io::Disk& disk, const std::string& directory,
                         uint64_t from, uint64_t to,
                         const std::function<void(const SlotView&)>& visit) {
  ASSIGN_OR_RETURN(auto storage, Inspect(disk, directory));
  const log::ReplicaState state = storage->TakeState();
  uint64_t position = std::max(from, state.base);
  const uint64_t settled = std::min(to, state.settled);
  while (position < settled) {
    ASSIGN_OR_RETURN(auto read, storage->Read(position, settled, kReadBytes));
    for (const log::Entry& entry : read.entries) {
      visit({position++, "learned", 0, "", log::EntryHash(*entry), *entry});
    }
    if (read.damaged) visit({position++, "damaged", 0, "", "", {}});
  }
  for (const auto& [at, slot] : state.slots) {
    if (at < from || at >= to) continue;
    const char* const name =
        slot.state == log::Slot::State::kLearned    ? "learned"
        : slot.state == log::Slot::State::kAccepted ? "accepted"
                                                    : "faulty";
    visit({at, name, slot.ballot.round, slot.ballot.member, slot.hash,
           slot.entry ? *slot.entry : log::EntryProto()});
  }
  return absl::OkStatus();
}

absl::StatusOr<BackedUp> Backup(io::Disk& disk, const std::string& directory,
                                const std::string& file) {
  const absl::Status there = disk.Stat(file).status();
  if (there.ok())
    return absl::AlreadyExistsError(absl::StrCat(file, " exists"));
  if (!absl::IsNotFound(there)) return there;
  ASSIGN_OR_RETURN(auto storage, Inspect(disk, directory));
  const log::SuperblockProto& identity = storage->identity();
  if (identity.cluster_id().empty()) {
    return absl::FailedPreconditionError("the replica belongs to no log yet");
  }
  const log::ReplicaState state = storage->TakeState();
  if (!state.holes.empty()) {
    return absl::DataLossError(absl::StrCat(
        "the record of position ", state.holes.begin()->first,
        " is damaged; start the replica, let it repair itself, and try again"));
  }
  RETURN_IF_ERROR(CheckHasSnapshot(*storage, state, WholeUpto(state),
                                   "start it, let it catch up, and try again"));
  BackedUp backed_up;
  log::BackupHeader& header = backed_up.header;
  header.set_cluster_id(identity.cluster_id());
  header.set_generation(identity.generation());
  *header.mutable_genesis() = identity.members();
  if (identity.has_base()) *header.mutable_base() = identity.base();
  header.set_end(WholeUpto(state));
  backed_up.seen_upto = header.end();
  if (!state.slots.empty()) {
    backed_up.seen_upto =
        std::max(header.end(), state.slots.rbegin()->first + 1);
  }
  RETURN_IF_ERROR(WriteBackup(disk, *storage, state, header, file));
  return backed_up;
}

absl::StatusOr<log::BackupHeader> VerifyBackup(io::Disk& disk,
                                               const std::string& file) {
  ASSIGN_OR_RETURN(auto reader, BackupReader::Open(disk, file));
  ASSIGN_OR_RETURN(auto header, reader->Header());
  for (uint64_t at = header.base().position(); at < header.end(); ++at) {
    ASSIGN_OR_RETURN(auto entry, reader->Entry());
  }
  return header;
}

uint32_t GenerationAt(io::WallTime now, absl::string_view host) {
  const int64_t seconds = now.time_since_epoch() / std::chrono::seconds(1);
  // Room is left for later generations.
  if (seconds < 0 || seconds > kMaxGeneration - 100 * kGenerationStep) return 0;
  return static_cast<uint32_t>(seconds) + Crc32c(host) % kGenerationOffsets;
}

absl::StatusOr<Forced> Force(io::Disk& disk, const std::string& directory,
                             const GenerationFloor& floor) {
  // Open as for a start, which detects lost votes and records their loss.
  ASSIGN_OR_RETURN(auto storage, OpenReplica(disk, directory, false));
  log::SuperblockProto identity = storage->identity();
  if (identity.cluster_id().empty()) {
    return absl::FailedPreconditionError("the replica belongs to no log yet");
  }
  const UnfinishedWork unfinished = UnfinishedWorkOf(identity);
  if (unfinished.restores()) {
    return absl::FailedPreconditionError(kRestoring);
  }
  const log::ReplicaState state = storage->TakeState();
  if (!state.holes.empty()) {
    return absl::DataLossError(
        absl::StrCat("the record of position ", state.holes.begin()->first,
                     " is damaged: use another survivor, or restore a backup"));
  }
  RETURN_IF_ERROR(
      CheckHasSnapshot(*storage, state, std::numeric_limits<uint64_t>::max(),
                       "use another survivor, or restore a backup"));
  const bool interrupted = unfinished.has_vouched();
  Forced forced;
  forced.member_id = identity.member_id();
  forced.cluster_id = identity.cluster_id();
  RETURN_IF_ERROR(CheckRoomAbove(identity.generation(), floor));
  forced.generation =
      interrupted && identity.generation() > floor.after
          ? identity.generation()
          : NextGeneration(identity.generation(), floor, forced.member_id);
  forced.end = WholeUpto(state);
  forced.vouched = interrupted ? unfinished.vouched() : forced.end;
  identity.set_generation(forced.generation);
  QuarantineDuringWork(identity, absl::StrCat(kForcing, forced.vouched))
      .set_vouched(forced.vouched);
  identity.set_lost_votes_below(0);
  identity.clear_superseded();
  // This must precede the entry that makes it the only member, which in the old
  // generation would create a second log.
  RETURN_IF_ERROR(storage->SetIdentity(identity));
  ASSIGN_OR_RETURN(auto stored, EndsAlone(*storage, forced.end));
  std::vector<log::LearnedEntry> beginning;
  if (!interrupted || !stored) {
    RETURN_IF_ERROR(KeepAccepted(*storage, state, &forced.end));
    beginning = {{forced.end++, {}, ConfigEntry(Alone(forced.member_id))}};
  }
  RETURN_IF_ERROR(Finish(*storage, std::move(beginning), forced.end));
  identity.set_status(log::ACTIVE);
  identity.clear_reason();
  RETURN_IF_ERROR(storage->SetIdentity(identity));
  return forced;
}

absl::StatusOr<Forced> Restore(io::Disk& disk, const std::string& file,
                               const std::string& directory, io::Random& random,
                               const Storage::Options& sizes,
                               const GenerationFloor& floor) {
  ASSIGN_OR_RETURN(auto verified, VerifyBackup(disk, file));
  ASSIGN_OR_RETURN(auto reader, BackupReader::Open(disk, file));
  ASSIGN_OR_RETURN(auto header, reader->Header());
  return WriteReplica(
      disk, header, [&](uint64_t) { return reader->Entry(); }, directory,
      random, sizes, floor);
}

absl::StatusOr<Forced> Create(io::Disk& disk, const Contents& contents,
                              const std::string& directory, io::Random& random,
                              const Storage::Options& sizes,
                              const GenerationFloor& floor) {
  log::BackupHeader header;
  header.set_cluster_id(contents.cluster_id);
  header.set_generation(contents.generation);
  // Every log begins with a configuration, which the new generation replaces.
  *header.mutable_genesis() = Alone(random.UuidBytes());
  header.set_end(1 + contents.payloads.size());
  const auto entry_at = [&](uint64_t position) -> log::Entry {
    if (position == 0) return ConfigEntry(header.genesis());
    auto entry = std::make_shared<log::EntryProto>();
    entry->set_type(log::APPEND);
    entry->add_payload(contents.payloads[position - 1]);
    return entry;
  };
  return WriteReplica(disk, header, entry_at, directory, random, sizes, floor);
}

}  // namespace quorate::log_tool
