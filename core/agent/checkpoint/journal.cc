#include "core/agent/checkpoint/journal.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/agent/checkpoint/run_log.h"
#include "core/agent/checkpoint/spare_files.h"
#include "core/base/mutation.h"
#include "core/protocol/work_dir/records.h"
#include "io/status_macros.h"

namespace quorate::agent {
namespace {

constexpr uint32_t kJournalVersion = 1;
// A record takes no more changes once it has this size.
constexpr size_t kFullRecord = 1 << 20;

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
    if (Mutated(NamedBug("agent.journal_replays_one_change"))) return;
  }
}

// Decodes a journal that was synced in full, and encodes what is still needed.
// Logs shorter than `long_log` are copied with their completed tasks.
absl::StatusOr<std::string> ShortJournal(absl::string_view file,
                                         size_t long_log) {
  ASSIGN_OR_RETURN(auto contents, DecodeJournal(file));
  RETURN_IF_ERROR(contents.damage);
  if (contents.valid_bytes != file.size()) {
    return absl::DataLossError("its last record is damaged");
  }
  for (auto& [container_id, log] : contents.logs) {
    if (log.size() < long_log) continue;
    ASSIGN_OR_RETURN(log, ShortRunLog(log));
  }
  return EncodeJournal(contents.logs);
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
    : Journal(disk, std::move(path), Options()) {}

Journal::Journal(io::Disk& disk, std::string path, Options options)
    : disk_(disk), path_(std::move(path)), options_(options) {}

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
  if (pending_bytes_ >= kFullRecord) RETURN_IF_ERROR(Commit());
  AddChange(container_id, payload, begins, &pending_);
  pending_bytes_ += payload.size();
  return failure_;
}

absl::Status Journal::Commit() {
  if (!failure_.ok() || pending_.changes().empty()) return failure_;
  pending_.set_version(kJournalVersion);
  absl::Status status = Write(FrameRecord(pending_.SerializeAsString()));
  // The next attempt is at least as long, and overwrites any part of this one.
  if (absl::IsResourceExhausted(status)) return status;
  pending_ = {};
  pending_bytes_ = 0;
  if (status.ok() &&
      size_ >= std::max(options_.long_bytes, 2 * compacted_bytes_)) {
    status = Compact();
  }
  if (status.ok()) status = Reserve();
  return FailForGood(status);
}

absl::Status Journal::FailForGood(const absl::Status& status) {
  // A caller that waits for space must learn that this will not help.
  failure_ = absl::IsResourceExhausted(status)
                 ? absl::UnavailableError(status.message())
                 : status;
  return status;
}

absl::Status Journal::Open() {
  if (file_ != nullptr) return absl::OkStatus();
  ASSIGN_OR_RETURN(auto file, disk_.Open(path_, io::Disk::Mode::kReadWrite));
  ASSIGN_OR_RETURN(const auto size, file->Size());
  file_ = std::move(file);
  reserved_ = size_ = size;
  return absl::OkStatus();
}

absl::Status Journal::Write(absl::string_view record) {
  const absl::Status opened = Open();
  if (absl::IsNotFound(opened)) {
    const absl::Status created =
        options_.spares != nullptr
            ? options_.spares->WriteDurably(path_, record)
            : disk_.WriteFileDurably(path_, record);
    // If the file exists after all, another attempt would repeat the record.
    return created.ok() || disk_.Stat(path_).ok() ? FailForGood(created)
                                                  : created;
  }
  RETURN_IF_ERROR(opened);
  RETURN_IF_ERROR(file_->WriteAt(size_, record));
  size_ += record.size();
  return FailForGood(file_->Sync());
}

absl::Status Journal::Reserve() {
  RETURN_IF_ERROR(Open());
  if (reserved_ >= size_ + options_.long_bytes / 2 ||
      Mutated(NamedBug("agent.full_disk_is_fatal")))
    return absl::OkStatus();
  const absl::Status status = file_->Reserve(size_ + options_.long_bytes);
  // The next commit tries again.
  if (absl::IsResourceExhausted(status)) return absl::OkStatus();
  reserved_ = size_ + options_.long_bytes;
  return absl::IsUnimplemented(status) ? absl::OkStatus() : status;
}

absl::Status Journal::Compact() {
  std::string file;
  RETURN_IF_ERROR(file_->ReadAt(0, size_, &file));
  const auto shorter = ShortJournal(file, options_.long_bytes / 4);
  if (!shorter.ok()) {
    return absl::DataLossError(
        absl::StrCat(path_, ": ", shorter.status().message()));
  }
  compacted_bytes_ = shorter->size();
  if (!Mutated(NamedBug("agent.journal_appends_to_replaced_file")))
    file_.reset();
  const absl::Status written = disk_.WriteFileDurably(path_, *shorter);
  if (!absl::IsResourceExhausted(written)) return written;
  // The long journal is still valid. Try again when it has doubled.
  compacted_bytes_ = size_;
  const absl::Status removed = disk_.Remove(path_ + ".tmp");
  if (!removed.ok() && !absl::IsNotFound(removed)) return removed;
  return disk_.SyncDirectory(path_.substr(0, path_.rfind('/')));
}

}  // namespace quorate::agent
