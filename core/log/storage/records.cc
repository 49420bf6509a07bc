#include "core/log/storage/records.h"

#include <glog/logging.h>

#include <algorithm>
#include <cstring>
#include <optional>
#include <utility>

#include "absl/strings/cord.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/base/crc32c.h"
#include "core/base/mutation.h"
#include "core/log/storage/fixed_bytes.h"
#include "core/log/storage/leveldb_log.h"
#include "io/status_macros.h"
#include "leveldb/db.h"
#include "leveldb/table.h"
#include "leveldb/write_batch.h"

namespace quorate::log {
namespace {

constexpr size_t kKeyBytes = 8;
constexpr size_t kIdBytes = 16;
// checksum, state, cluster, position, round, member.
constexpr size_t kRecordHeaderBytes = 4 + 1 + kIdBytes + 8 + 8 + kIdBytes;
constexpr size_t kMemtableBytes = 8 << 20;
// Only a busy log gains from a large memtable, and a quiet one would grow for
// weeks to fill it. So a memtable that has both this many writes and this size
// becomes a table.
constexpr uint64_t kQuietWrites = 256;
constexpr uint64_t kSmallMemtableBytes = 1 << 20;
constexpr size_t kTableBlockBytes = 32 << 10;
// A checkpoint of fewer bursts is not worth a table of its own.
constexpr uint64_t kBurstsPerTable = 4;
constexpr size_t kCopyBatchBytes = 1 << 20;
// Truncated records are worth a rewrite when they are this much, and more than
// what is left.
constexpr uint64_t kWorthRewriting = 4 << 20;
constexpr size_t kMaxDamagedPerScrub = 1024;

// The suffixes of sibling directories: an incomplete copy, the records that a
// complete copy has replaced, and records that were found damaged.
constexpr char kNew[] = ".new";
constexpr char kOld[] = ".old";
constexpr char kDamaged[] = ".damaged";

// Big-endian: LevelDB's order is that of the positions.
std::string KeyOf(uint64_t position) {
  std::string key(kKeyBytes, '\0');
  for (size_t i = 0; i < kKeyBytes; ++i) {
    key[i] = static_cast<char>((position >> (56 - 8 * i)) & 0xff);
  }
  return key;
}

uint64_t PositionOf(const leveldb::Slice& key) {
  uint64_t position = 0;
  for (size_t i = 0; i < kKeyBytes; ++i) {
    position = (position << 8) | static_cast<unsigned char>(key[i]);
  }
  return position;
}

void PutRecordId(const std::string& id, std::string* out) {
  const size_t size = std::min(id.size(), kIdBytes);
  out->append(id, 0, size);
  out->append(kIdBytes - size, '\0');
}

void PutRecordEntry(const EntryProto& entry, std::string* out) {
  out->push_back(static_cast<char>(entry.type()));
  PutFixed(static_cast<uint64_t>(entry.payload_size()), 4, out);
  for (const std::string& payload : entry.payload()) {
    PutFixed(payload.size(), 4, out);
    out->append(payload);
  }
}

Entry GetRecordEntry(absl::string_view bytes) {
  if (bytes.size() < 5 || !EntryType_IsValid(bytes[0])) return nullptr;
  auto entry = std::make_shared<EntryProto>();
  entry->set_type(static_cast<EntryType>(bytes[0]));
  uint64_t payloads = GetFixed(bytes, 1, 4);
  bytes.remove_prefix(5);
  for (; payloads > 0; --payloads) {
    if (bytes.size() < 4) return nullptr;
    const uint64_t size = GetFixed(bytes, 0, 4);
    bytes.remove_prefix(4);
    if (bytes.size() < size) return nullptr;
    entry->add_payload(bytes.data(), size);
    bytes.remove_prefix(size);
  }
  return bytes.empty() ? entry : nullptr;
}

void EncodeRecord(const std::string& cluster_id, uint64_t position,
                  Slot::State state, const Ballot& ballot,
                  const EntryProto* entry, absl::string_view hash,
                  std::string* out) {
  out->assign(4, '\0');
  out->push_back(static_cast<char>(state));
  PutRecordId(cluster_id, out);
  PutFixed(position, 8, out);
  PutFixed(ballot.round, 8, out);
  PutRecordId(ballot.member, out);
  if (entry != nullptr) {
    PutRecordEntry(*entry, out);
  } else {
    out->append(hash.data(), hash.size());
  }
  std::string checksum;
  PutFixed(Crc32c(absl::string_view(*out).substr(4)), 4, &checksum);
  memcpy(&(*out)[0], checksum.data(), 4);
}

// Returns whether the record is intact and belongs to this cluster and
// position.
bool IsWhole(const leveldb::Slice& key, const leveldb::Slice& value,
             const std::string& cluster_id) {
  if (key.size() != kKeyBytes || value.size() < kRecordHeaderBytes)
    return false;
  const absl::string_view bytes(value.data(), value.size());
  std::string cluster;
  PutRecordId(cluster_id, &cluster);
  return Crc32c(bytes.substr(4)) == GetFixed(bytes, 0, 4) &&
         bytes.substr(5, kIdBytes) == cluster &&
         GetFixed(bytes, 5 + kIdBytes, 8) == PositionOf(key);
}

Slot::State StateOf(const leveldb::Slice& value) {
  return static_cast<Slot::State>(value[4]);
}

Entry EntryOf(const leveldb::Slice& value) {
  return GetRecordEntry(
      {value.data() + kRecordHeaderBytes, value.size() - kRecordHeaderBytes});
}

// Requires IsWhole.
std::optional<Slot> DecodeRecord(const leveldb::Slice& value) {
  const absl::string_view bytes(value.data(), value.size());
  Slot slot;
  slot.state = StateOf(value);
  slot.ballot.round = GetFixed(bytes, 13 + kIdBytes, 8);
  if (slot.ballot.round > 0) {
    slot.ballot.member = std::string(bytes.substr(21 + kIdBytes, kIdBytes));
  }
  if (slot.state == Slot::State::kFaulty) {
    slot.hash = std::string(bytes.substr(kRecordHeaderBytes));
    return slot;
  }
  slot.entry = EntryOf(value);
  if (slot.entry == nullptr) return std::nullopt;
  slot.hash = EntryHash(*slot.entry);
  return slot;
}

// Compares two intact records of one position.
bool IsBetter(const leveldb::Slice& record, const leveldb::Slice& other) {
  const bool learned = StateOf(record) == Slot::State::kLearned;
  if (learned != (StateOf(other) == Slot::State::kLearned)) return learned;
  const auto ballot = [](const leveldb::Slice& value) {
    const absl::string_view bytes(value.data(), value.size());
    return Ballot{GetFixed(bytes, 13 + kIdBytes, 8),
                  std::string(bytes.substr(21 + kIdBytes, kIdBytes))};
  };
  return ballot(other) <= ballot(record);
}

void AddHole(uint64_t begin, uint64_t end,
             std::map<uint64_t, uint64_t>* holes) {
  if (begin < end) holes->emplace(begin, end);
}

leveldb::Options OptionsOf(LevelDbEnv* env) {
  leveldb::Options options;
  options.env = env;
  // LevelDB can abort on a damaged block that it has not verified. With this
  // option it refuses to open instead, and the readable records are salvaged.
  options.paranoid_checks = true;
  options.compression = leveldb::kNoCompression;
  options.write_buffer_size = kMemtableBytes;
  options.max_file_size = kMemtableBytes;
  options.block_size = kTableBlockBytes;
  return options;
}

leveldb::ReadOptions ReadOptionsOf(bool fill_cache) {
  leveldb::ReadOptions options;
  options.verify_checksums = true;
  options.fill_cache = fill_cache;
  return options;
}

// Reads the records below `end`, and returns the first error.
leveldb::Status ReadBelow(leveldb::DB& db, uint64_t end) {
  const std::unique_ptr<leveldb::Iterator> record(
      db.NewIterator(ReadOptionsOf(false)));
  const std::string last = KeyOf(end);
  record->SeekToFirst();
  while (record->Valid() && record->key().compare(last) < 0) record->Next();
  return record->status();
}

}  // namespace

Records::Records(io::Disk& disk, const std::string& directory,
                 std::string cluster_id)
    : disk_(disk),
      directory_(directory),
      path_(absl::StrCat(directory, "/records")),
      cluster_id_(std::move(cluster_id)),
      env_(disk) {}

Records::~Records() { CloseDb(); }

void Records::CloseDb() {
  // LevelDB would wait for what is scheduled.
  env_.Drain();
  db_.reset();
}

absl::Status Records::Closed() const {
  absl::Status closed(
      unopened_.code(),
      absl::StrCat(path_, " could not be opened again: ", unopened_.message()));
  unopened_.ForEachPayload(
      [&](absl::string_view name, const absl::Cord& value) {
        closed.SetPayload(name, value);
      });
  return closed;
}

bool Records::WaitsForSpace() const {
  return absl::IsResourceExhausted(Closed());
}

absl::Status Records::Outcome(const absl::Status& status) const {
  return tolerant_ ? absl::OkStatus() : status;
}

absl::Status Records::Write(leveldb::DB& db,
                            const leveldb::WriteOptions& options,
                            leveldb::WriteBatch* batch) {
  absl::Status status = env_.Full();
  if (!status.ok()) return status;
  status = env_.Take(db.Write(options, batch));
  const bool flushes = env_.has_scheduled();
  if (flushes) memtable_bytes_ = memtable_writes_ = 0;
  env_.Drain();
  if (status.ok() && options.sync && flushes && env_.Full().ok()) {
    // LevelDB does not sync its old log when it switches memtables, so earlier
    // writes are durable only if the flush has succeeded. It reports a failed
    // flush as the result of the next write.
    leveldb::WriteBatch nothing;
    status = env_.Take(db.Write({}, &nothing));
    env_.Drain();
  }
  // No compaction after one that has found no space.
  return status.ok() ? env_.Full() : status;
}

absl::Status Records::OpenDb() {
  env_.Begin();
  leveldb::DB* db = nullptr;
  const leveldb::Status status =
      leveldb::DB::Open(OptionsOf(&env_), path_, &db);
  db_.reset(db);
  if (!status.ok()) env_.RemoveMade();
  env_.Drain();
  unopened_ = env_.Take(status);
  return unopened_;
}

// Renames `from`, durably.
absl::Status Records::Move(const std::string& from, const std::string& to) {
  absl::Status status = disk_.Rename(from, to);
  return status.ok() ? disk_.SyncDirectory(directory_) : status;
}

absl::StatusOr<bool> Records::Exists(const std::string& path) {
  absl::Status status = disk_.Stat(path).status();
  if (status.ok() || absl::IsNotFound(status)) return status.ok();
  return status;
}

absl::Status Records::Remove(const std::string& path) {
  absl::Status status = disk_.RemoveTree(path);
  return absl::IsNotFound(status) ? absl::OkStatus() : status;
}

absl::Status Records::Open() {
  ASSIGN_OR_RETURN(auto there, Exists(path_));
  if (!there) {
    ASSIGN_OR_RETURN(auto old, Exists(path_ + kOld));
    // The database is new, or a salvage or a rewrite was interrupted.
    if (!old) return Salvage();
    RETURN_IF_ERROR(Move(path_ + kOld, path_));
  }
  RETURN_IF_ERROR(Remove(path_ + kOld));
  absl::Status opened = OpenDb();
  if (!absl::IsDataLoss(opened)) return opened;
  LOG(ERROR) << path_ << " is damaged: " << opened.message();
  return Salvage();
}

// What is readable goes into a new directory. The old one is kept under
// another name, and is the source for as long as the new one is not complete.
absl::Status Records::Salvage() {
  CloseDb();
  // There may be space again.
  env_.Begin();
  const std::string damaged = path_ + kDamaged;
  ASSIGN_OR_RETURN(auto there, Exists(path_));
  if (there) {
    LOG(ERROR) << "copying the readable records of " << path_
               << "; the damaged directory is kept as " << damaged;
    absl::Status moved = Remove(damaged);
    if (moved.ok()) moved = Move(path_, damaged);
    if (!moved.ok()) return moved;
  }
  absl::Status built = Build(nullptr, 0, 0, damaged);
  if (built.ok()) built = Move(path_ + kNew, path_);
  return built.ok() ? OpenDb() : built;
}

// Builds a complete, durable copy under a temporary name. It has the records of
// `source`, if given, in [begin, end), and those readable in directory
// `damaged`.
absl::Status Records::Build(leveldb::DB* source, uint64_t begin, uint64_t end,
                            const std::string& damaged) {
  absl::Status status = Remove(path_ + kNew);
  if (!status.ok()) return status;
  leveldb::Options options = OptionsOf(&env_);
  options.create_if_missing = true;
  // The allocator would keep the memory of a large memtable after the copy.
  if (source != nullptr) options.write_buffer_size = kSmallMemtableBytes;
  leveldb::DB* db = nullptr;
  status = env_.Take(leveldb::DB::Open(options, path_ + kNew, &db));
  std::unique_ptr<leveldb::DB> target(db);
  env_.Drain();
  if (status.ok() && source != nullptr) {
    status = Copy(*source, begin, end, *target);
  }
  if (status.ok() && !damaged.empty()) status = Gather(damaged, *target);
  leveldb::WriteOptions durable;
  durable.sync = true;
  leveldb::WriteBatch nothing;
  if (status.ok()) status = Write(*target, durable, &nothing);
  return status;
}

absl::Status Records::Copy(leveldb::DB& source, uint64_t begin, uint64_t end,
                           leveldb::DB& target) {
  leveldb::WriteBatch batch;
  std::unique_ptr<leveldb::Iterator> record(
      source.NewIterator(ReadOptionsOf(false)));
  for (record->Seek(KeyOf(begin)); record->Valid(); record->Next()) {
    if (!IsWhole(record->key(), record->value(), cluster_id_)) continue;
    if (PositionOf(record->key()) >= end) break;
    batch.Put(record->key(), record->value());
    if (batch.ApproximateSize() < kCopyBatchBytes) continue;
    RETURN_IF_ERROR(Write(target, {}, &batch));
    batch.Clear();
  }
  absl::Status read = env_.Take(record->status());
  if (!read.ok() && !absl::IsDataLoss(read)) return read;
  return Write(target, {}, &batch);
}

// Collects the readable records from the files of a damaged LevelDB. LevelDB's
// own repair trusts its logs, and aborts if one read of a table fails.
absl::Status Records::Gather(const std::string& directory,
                             leveldb::DB& target) {
  ASSIGN_OR_RETURN(auto there, Exists(directory));
  if (!there) return absl::OkStatus();
  ASSIGN_OR_RETURN(auto names, disk_.List(directory));
  for (const std::string& name : names) {
    const std::string path = absl::StrCat(directory, "/", name);
    absl::Status status;
    if (absl::EndsWith(name, ".ldb") || absl::EndsWith(name, ".sst")) {
      status = GatherTable(path, target);
    } else if (absl::EndsWith(name, ".log")) {
      ASSIGN_OR_RETURN(auto log, disk_.ReadFile(path));
      ForEachPut(log, [&](absl::string_view key, absl::string_view value) {
        if (status.ok()) {
          status = Improve({key.data(), key.size()},
                           {value.data(), value.size()}, target);
        }
      });
    }
    if (!status.ok()) return status;
  }
  return absl::OkStatus();
}

absl::Status Records::GatherTable(const std::string& path,
                                  leveldb::DB& target) {
  ASSIGN_OR_RETURN(auto info, disk_.Stat(path));
  leveldb::RandomAccessFile* file = nullptr;
  absl::Status opened = env_.Take(env_.NewRandomAccessFile(path, &file));
  const std::unique_ptr<leveldb::RandomAccessFile> owned_file(file);
  leveldb::Table* table = nullptr;
  if (opened.ok()) {
    opened = env_.Take(
        leveldb::Table::Open(OptionsOf(&env_), file, info.size, &table));
  }
  if (!opened.ok()) return absl::IsDataLoss(opened) ? absl::OkStatus() : opened;
  const std::unique_ptr<leveldb::Table> owned_table(table);
  const std::unique_ptr<leveldb::Iterator> record(
      table->NewIterator(ReadOptionsOf(false)));
  absl::Status status;
  for (record->SeekToFirst(); record->Valid() && status.ok(); record->Next()) {
    // A table's keys end with a sequence number and a type: 1 for a value.
    constexpr size_t kSuffixBytes = 8;
    leveldb::Slice key = record->key();
    if (key.size() != kKeyBytes + kSuffixBytes || key[kKeyBytes] != 1) continue;
    status = Improve({key.data(), kKeyBytes}, record->value(), target);
  }
  const absl::Status read = env_.Take(record->status());
  if (status.ok() && !absl::IsDataLoss(read)) status = read;
  return status;
}

// Stores the record, unless `target` has a better one.
absl::Status Records::Improve(const leveldb::Slice& key,
                              const leveldb::Slice& record,
                              leveldb::DB& target) {
  if (!IsWhole(key, record, cluster_id_)) return absl::OkStatus();
  std::string old;
  const leveldb::Status got = target.Get(ReadOptionsOf(false), key, &old);
  if (!got.ok() && !got.IsNotFound()) return env_.Take(got);
  if (got.ok() && !IsBetter(record, old)) return absl::OkStatus();
  leveldb::WriteBatch batch;
  batch.Put(key, record);
  return Write(target, {}, &batch);
}

absl::StatusOr<Records::Contents> Records::Load(uint64_t base,
                                                uint64_t settled) {
  for (bool salvaged = false;; salvaged = true) {
    Contents contents;
    contents.settled = std::max(base, settled);
    absl::Status loaded = LoadOnce(base, &contents);
    if (loaded.ok()) {
      // Damage among the truncated records would fail every compaction, and
      // with it every write.
      const absl::Status truncated = env_.Take(ReadBelow(*db_, base));
      env_.Drain();
      if (!truncated.ok()) RETURN_IF_ERROR(Rewrite(base, ~uint64_t{0}));
      return contents;
    }
    if (salvaged || !absl::IsDataLoss(loaded)) return loaded;
    RETURN_IF_ERROR(Salvage());
  }
}

absl::Status Records::LoadOnce(uint64_t base, Contents* contents) {
  std::unique_ptr<leveldb::Iterator> record(
      db_->NewIterator(ReadOptionsOf(false)));
  uint64_t next = base;  // the first position that was not looked at
  for (record->Seek(KeyOf(base)); record->Valid(); record->Next()) {
    const leveldb::Slice key = record->key();
    if (!IsWhole(key, record->value(), cluster_id_)) continue;
    const uint64_t position = PositionOf(key);
    const bool learned = StateOf(record->value()) == Slot::State::kLearned;
    if (position < contents->settled && learned) {
      AddHole(next, position, &contents->holes);
      next = position + 1;
    } else if (position == contents->settled && learned &&
               contents->slots.empty()) {
      AddHole(next, position, &contents->holes);
      next = position + 1;
      contents->settled = next;
    } else if (position >= contents->settled) {
      std::optional<Slot> slot = DecodeRecord(record->value());
      if (slot.has_value()) contents->slots[position] = *std::move(slot);
    }
  }
  AddHole(next, contents->settled, &contents->holes);
  absl::Status status = env_.Take(record->status());
  record.reset();
  env_.Drain();
  if (Mutated(Bug::kIteratorStatusIgnored)) {
    contents->holes.clear();
    return absl::OkStatus();
  }
  return status;
}

absl::Status Records::Absorb(const std::vector<LearnedEntry>& entries) {
  if (db_ == nullptr) return Outcome(Closed());
  leveldb::WriteBatch batch;
  for (const LearnedEntry& learned : entries) {
    EncodeRecord(cluster_id_, learned.position, Slot::State::kLearned,
                 learned.ballot, learned.entry.get(), "", &scratch_);
    batch.Put(KeyOf(learned.position), scratch_);
  }
  absorbed_bytes_ += batch.ApproximateSize();
  memtable_bytes_ += batch.ApproximateSize();
  ++memtable_writes_;
  absl::Status status = Write(*db_, {}, &batch);
  // A disk that was just full may lack the space for a table.
  if (status.ok() && !reopened_ && memtable_writes_ >= kQuietWrites &&
      memtable_bytes_ >= kSmallMemtableBytes) {
    absorbed_bytes_ = 0;
    status = Write(*db_, {}, nullptr);
  }
  return Outcome(status);
}

bool Records::IsLearned(uint64_t position) {
  std::string record;
  const std::string key = KeyOf(position);
  const bool found = db_->Get(ReadOptionsOf(false), key, &record).ok();
  env_.Drain();
  return found && IsWhole(key, record, cluster_id_) &&
         StateOf(record) == Slot::State::kLearned;
}

absl::Status Records::Checkpoint(const std::map<uint64_t, Slot>& unsettled) {
  if (db_ == nullptr) return Outcome(Closed());
  // Syncing a long log of LevelDB would delay votes, so its entries go into a
  // table now, as they would later. A write without a batch does that. If the
  // table cannot be written, the write below fails. A disk that was just full
  // may lack the space for a table, and only syncs.
  const bool was_full = std::exchange(reopened_, false);
  const uint64_t bytes = std::exchange(absorbed_bytes_, 0);
  if (!was_full && burst_bytes_ > 0 && bytes > kBurstsPerTable * burst_bytes_) {
    RETURN_IF_ERROR(Outcome(Write(*db_, {}, nullptr)));
  }
  leveldb::WriteBatch batch;
  for (const auto& [position, slot] : unsettled) {
    // What was a vote when the checkpoint began may have been learned since.
    if (slot.state != Slot::State::kLearned && IsLearned(position)) continue;
    EncodeRecord(cluster_id_, position, slot.state, slot.ballot,
                 slot.entry.get(), slot.hash, &scratch_);
    batch.Put(KeyOf(position), scratch_);
  }
  leveldb::WriteOptions options;
  options.sync = true;
  return Outcome(Write(*db_, options, &batch));
}

absl::StatusOr<Storage::ReadResult> Records::Read(uint64_t position,
                                                  uint64_t end,
                                                  size_t max_bytes) {
  Storage::ReadResult result;
  if (db_ == nullptr) {
    if (!tolerant_ && !WaitsForSpace()) return Closed();
    result.damaged = true;
    return result;
  }
  std::unique_ptr<leveldb::Iterator> record(
      db_->NewIterator(ReadOptionsOf(false)));
  size_t bytes = 0;
  for (record->Seek(KeyOf(position)); position < end; record->Next()) {
    if (!result.entries.empty() && bytes >= max_bytes) break;
    Entry entry;
    if (record->Valid() &&
        IsWhole(record->key(), record->value(), cluster_id_) &&
        PositionOf(record->key()) == position &&
        StateOf(record->value()) == Slot::State::kLearned) {
      entry = EntryOf(record->value());
    }
    if (entry == nullptr) {
      result.damaged = true;
      break;
    }
    bytes += record->value().size();
    result.entries.push_back(std::move(entry));
    ++position;
  }
  absl::Status status = env_.Take(record->status());
  record.reset();
  env_.Drain();
  // The missing record already reports the damage.
  if (!status.ok() && !absl::IsDataLoss(status) && !tolerant_) return status;
  return result;
}

absl::StatusOr<Storage::ScrubResult> Records::Scrub(uint64_t position,
                                                    uint64_t end,
                                                    size_t max_bytes) {
  Storage::ScrubResult result;
  if (db_ == nullptr) {
    if (!tolerant_ && !WaitsForSpace()) return Closed();
    result.next = end;
    return result;
  }
  std::unique_ptr<leveldb::Iterator> record(
      db_->NewIterator(ReadOptionsOf(false)));
  size_t bytes = 0;
  const auto missing_until = [&](uint64_t until) {
    for (; position < until && result.damaged.size() < kMaxDamagedPerScrub;
         ++position) {
      result.damaged.push_back(position);
    }
    return position == until;
  };
  bool room = true;
  for (record->Seek(KeyOf(position));
       record->Valid() && position < end && bytes < max_bytes && room;
       record->Next()) {
    if (!IsWhole(record->key(), record->value(), cluster_id_) ||
        StateOf(record->value()) != Slot::State::kLearned) {
      continue;
    }
    // Other records do not count, or a large one would stop the scrub for good.
    bytes += record->value().size();
    const uint64_t found = PositionOf(record->key());
    room = missing_until(std::min(found, end));
    if (room && found < end) position = found + 1;
  }
  if (!record->Valid() && bytes < max_bytes && room) missing_until(end);
  result.next = std::min(position, end);
  absl::Status status = env_.Take(record->status());
  record.reset();
  env_.Drain();
  if (!status.ok() && !absl::IsDataLoss(status) && !tolerant_) return status;
  return result;
}

// LevelDB frees the space of deleted records only when a compaction reaches
// them. Little is left after a truncation, so that is copied instead.
absl::Status Records::DeleteBelow(uint64_t base) {
  if (db_ == nullptr) return Outcome(Closed());
  const std::string first = KeyOf(0);
  const std::string split = KeyOf(base);
  const std::string last = KeyOf(~uint64_t{0});
  const leveldb::Range ranges[] = {{first, split}, {split, last}};
  uint64_t sizes[2];
  db_->GetApproximateSizes(ranges, 2, sizes);
  if (sizes[0] < kWorthRewriting || sizes[0] < sizes[1]) {
    return absl::OkStatus();
  }
  return Rewrite(base, ~uint64_t{0});
}

absl::Status Records::DeleteFrom(uint64_t end) {
  if (db_ == nullptr) return Outcome(Closed());
  std::unique_ptr<leveldb::Iterator> record(
      db_->NewIterator(ReadOptionsOf(false)));
  record->Seek(KeyOf(end));
  const bool any = record->Valid();
  const absl::Status read = env_.Take(record->status());
  record.reset();
  env_.Drain();
  return read.ok() && any ? Rewrite(0, end) : Outcome(read);
}

// Only the records in [begin, end) are left.
absl::Status Records::Rewrite(uint64_t begin, uint64_t end) {
  absl::Status status = Build(db_.get(), begin, end, "");
  CloseDb();
  if (!status.ok()) {
    absl::Status opened = OpenDb();
    return Outcome(opened.ok() ? status : opened);
  }
  status = disk_.Rename(path_, path_ + kOld);
  if (status.ok()) status = Move(path_ + kNew, path_);
  if (status.ok()) status = Remove(path_ + kOld);
  unopened_ = status.ok() ? OpenDb() : status;
  return Outcome(unopened_);
}

absl::Status Records::Reopen() {
  reopened_ = true;
  CloseDb();
  unopened_ = Open();
  return Outcome(unopened_);
}

}  // namespace quorate::log
