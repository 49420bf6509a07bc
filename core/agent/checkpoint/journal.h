// Keeps the logs of all runs (run_log.h) in one file, so that one sync makes
// the changes of any number of runs durable.
//
//   Journal journal(disk, path);
//   RETURN_IF_ERROR(journal.Begin("c1", first));
//   RETURN_IF_ERROR(journal.Append("c2", update));
//   RETURN_IF_ERROR(journal.Commit());  // One write and one sync.
//
// The file is a series of JournalRecords (records.h), each synced before the
// next is written, so a crash can tear only the last one. It never exists
// without a record. Whenever it has doubled, it is rewritten without the runs
// that have ended. Space beyond its end is reserved, so it outlasts a full
// disk. A call that returns ResourceExhausted may be repeated. After any other
// failed write, all later writes fail as well.

#ifndef QUORATE_CORE_AGENT_CHECKPOINT_JOURNAL_H_
#define QUORATE_CORE_AGENT_CHECKPOINT_JOURNAL_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "core/agent/checkpoint/journal.pb.h"
#include "io/disk.h"

namespace quorate::agent {

// The log of each run that has not ended, by container id.
using RunLogs = std::map<std::string, std::string>;

struct JournalContents {
  RunLogs logs;
  // The length of the file without a torn last record.
  size_t valid_bytes = 0;
  // Describes the first damaged record. `logs` lacks the changes of such
  // records, and has those of all others.
  absl::Status damage;
};

// Returns FailedPrecondition if a later version has written the file.
absl::StatusOr<JournalContents> DecodeJournal(absl::string_view file);
std::string EncodeJournal(const RunLogs& logs);

class SpareFiles;

class Journal {
 public:
  struct Options {
    // The file is compacted from this size on, and reserves as many bytes.
    uint64_t long_bytes = 1 << 20;
    // Creates the file on a full disk. It outlives the journal, or is null.
    SpareFiles* spares = nullptr;
  };

  // `disk` outlives the object. The directory of `path` must be durable, and
  // the file, if there is one, must not end in a torn record.
  Journal(io::Disk& disk, std::string path);
  Journal(io::Disk& disk, std::string path, Options options);

  // These three are durable after the next Commit. `record` is a result of
  // EncodeRecord.
  absl::Status Begin(const std::string& container_id, absl::string_view record);
  absl::Status Append(const std::string& container_id,
                      absl::string_view record);
  absl::Status End(const std::string& container_id);

  absl::Status Commit();

 private:
  absl::Status Add(const std::string& container_id, absl::string_view payload,
                   bool begins);
  absl::Status Write(absl::string_view record);
  // Returns `status`. Unless it is OK, all later writes fail.
  absl::Status FailForGood(const absl::Status& status);
  absl::Status Open();
  absl::Status Reserve();
  absl::Status Compact();

  io::Disk& disk_;
  const std::string path_;
  const Options options_;
  std::unique_ptr<io::File> file_;  // Opened when it is needed.
  uint64_t size_ = 0;      // The length of the whole records in `file_`.
  uint64_t reserved_ = 0;  // The size up to which `file_` has reserved space.
  JournalRecord pending_;
  size_t pending_bytes_ = 0;
  uint64_t compacted_bytes_ = 0;  // The size after the last compaction.
  absl::Status failure_;
};

}  // namespace quorate::agent

#endif  // QUORATE_CORE_AGENT_CHECKPOINT_JOURNAL_H_
