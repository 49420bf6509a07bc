#include "core/agent/checkpoint/journal.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "core/agent/checkpoint/records.h"
#include "core/agent/checkpoint/run_log.h"
#include "io/status_macros.h"

namespace quorate::agent {
namespace {

constexpr uint32_t kJournalVersion = 1;
// A record takes no more changes once it has this size.
constexpr size_t kFullRecord = 1 << 20;
// The journal is considered for compaction from this size on.
constexpr uint64_t kLongJournal = 1 << 20;
// Compaction copies shorter logs as they are, with their completed tasks.
constexpr size_t kLongLog = 256 << 10;

// A change holds the payload without its header. A torn JournalRecord would
// otherwise seem to be followed by intact records, which means damage.
void AddChange(const std::string& container_id, absl::string_view payload,
               bool begins, JournalRecord* record) {
  JournalRecord::Change& change = *record->add_changes();
  change.set_container_id(container_id);
  if (!payload.empty()) change.set_payload(payload.data(), payload.size());
  if (begins) change.set_begins(true);
}

// Encodes the record and clears it.
std::string Seal(JournalRecord* record) {
  record->set_version(kJournalVersion);
  return FrameRecord(std::exchange(*record, {}).SerializeAsString());
}

void Replay(const JournalRecord& record, RunLogs* logs) {
  for (const JournalRecord::Change& change : record.changes()) {
    if (change.begins()) (*logs)[change.container_id()].clear();
    const auto log = logs->find(change.container_id());
    if (log == logs->end()) continue;
    if (change.has_payload()) {
      log->second += FrameRecord(change.payload());
    } else {
      logs->erase(log);
    }
  }
}

// Decodes a journal that was synced in full, and encodes what is still needed.
absl::StatusOr<std::string> ShortJournal(absl::string_view file) {
  auto contents = DecodeJournal(file);
  if (!contents.ok()) return contents.status();
  RETURN_IF_ERROR(contents->damage);
  if (contents->valid_bytes != file.size()) {
    return absl::DataLossError("its last record is damaged");
  }
  for (auto& [container_id, log] : contents->logs) {
    if (log.size() < kLongLog) continue;
    auto shorter = ShortRunLog(log);
    if (!shorter.ok()) return shorter.status();
    log = *std::move(shorter);
  }
  return EncodeJournal(contents->logs);
}

}  // namespace

absl::StatusOr<JournalContents> DecodeJournal(absl::string_view file) {
  JournalContents contents;
  RecordLog log;
  contents.damage = SalvageRecords(file, &log);
  contents.valid_bytes = log.valid_bytes;
  if (log.payloads.empty()) {
    contents.damage = absl::DataLossError("its first record is damaged");
  }
  for (const absl::string_view payload : log.payloads) {
    JournalRecord record;
    if (!record.ParseFromArray(payload.data(),
                               static_cast<int>(payload.size()))) {
      contents.damage.Update(
          absl::DataLossError("a record is not a valid JournalRecord"));
    } else if (record.version() > kJournalVersion) {
      return absl::FailedPreconditionError(absl::StrCat(
          "it has format ", record.version(), ", and this version reads up to ",
          kJournalVersion, ". Start the version that wrote it"));
    } else {
      Replay(record, &contents.logs);
    }
  }
  return contents;
}

// No record holds two runs, so that damage costs as few runs as possible. The
// last record is empty, because damage to it would be taken for a torn write.
std::string EncodeJournal(const RunLogs& logs) {
  std::string file;
  JournalRecord record;
  for (const auto& [container_id, log] : logs) {
    bool begins = true;
    size_t bytes = 0;
    for (const absl::string_view payload : IntactPayloads(log)) {
      if (bytes >= kFullRecord) {
        file += Seal(&record);
        bytes = 0;
      }
      AddChange(container_id, payload, std::exchange(begins, false), &record);
      bytes += payload.size();
    }
    file += Seal(&record);
  }
  file += Seal(&record);
  return file;
}

Journal::Journal(io::Disk& disk, std::string path)
    : disk_(disk), path_(std::move(path)) {}

absl::Status Journal::Begin(const std::string& container_id,
                            absl::string_view record) {
  return Add(container_id, PayloadOf(record), /*begins=*/true);
}

absl::Status Journal::Append(const std::string& container_id,
                             absl::string_view record) {
  return Add(container_id, PayloadOf(record), /*begins=*/false);
}

absl::Status Journal::End(const std::string& container_id) {
  return Add(container_id, "", /*begins=*/false);
}

absl::Status Journal::Add(const std::string& container_id,
                          absl::string_view payload, bool begins) {
  AddChange(container_id, payload, begins, &pending_);
  pending_bytes_ += payload.size();
  return pending_bytes_ < kFullRecord ? failure_ : Commit();
}

absl::Status Journal::Commit() {
  if (failure_.ok() && !pending_.changes().empty()) {
    pending_bytes_ = 0;
    failure_ = Write(Seal(&pending_));
  }
  return failure_;
}

absl::Status Journal::Write(absl::string_view record) {
  if (file_ == nullptr) {
    auto opened = disk_.Open(path_, io::Disk::Mode::kReadWrite);
    if (absl::IsNotFound(opened.status())) {
      return disk_.WriteFileDurably(path_, record);
    }
    if (!opened.ok()) return opened.status();
    file_ = *std::move(opened);
  }
  RETURN_IF_ERROR(file_->Append(record));
  RETURN_IF_ERROR(file_->Sync());
  const auto size = file_->Size();
  if (!size.ok()) return size.status();
  const bool is_long = *size >= kLongJournal && *size >= 2 * compacted_bytes_;
  return is_long ? Compact(*size) : absl::OkStatus();
}

absl::Status Journal::Compact(uint64_t size) {
  std::string file;
  RETURN_IF_ERROR(file_->ReadAt(0, size, &file));
  const auto shorter = ShortJournal(file);
  if (!shorter.ok()) {
    return absl::DataLossError(
        absl::StrCat(path_, ": ", shorter.status().message()));
  }
  compacted_bytes_ = shorter->size();
  file_.reset();  // Replaced by another file.
  const absl::Status written = disk_.WriteFileDurably(path_, *shorter);
  if (!absl::IsResourceExhausted(written)) return written;
  // The long journal is still valid. Try again when it has doubled.
  compacted_bytes_ = size;
  const absl::Status removed = disk_.Remove(path_ + ".tmp");
  if (!removed.ok() && !absl::IsNotFound(removed)) return removed;
  return disk_.SyncDirectory(path_.substr(0, path_.rfind('/')));
}

}  // namespace quorate::agent
