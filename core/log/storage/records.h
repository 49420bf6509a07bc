// The records are a LevelDB database with an entry for each learned position,
// and with the accepted but unlearned entries as of the last checkpoint.
//
// Each record has its own checksum, which also covers the cluster id and the
// position, so no wrong entry is served whatever LevelDB reads from a damaged
// file. If LevelDB cannot use a file at all, the readable records are copied
// into a new directory, and the old directory is kept beside it.

#ifndef QUORATE_CORE_LOG_STORAGE_RECORDS_H_
#define QUORATE_CORE_LOG_STORAGE_RECORDS_H_

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "core/log/paxos/types.h"
#include "core/log/storage/leveldb_env.h"
#include "core/log/storage/storage.h"
#include "io/disk.h"

namespace leveldb {
class DB;
class WriteBatch;
struct WriteOptions;
}  // namespace leveldb

namespace quorate::log {

class Records {
 public:
  struct Contents {
    // Every position of [base, settled) has, or had, a learned record.
    uint64_t settled = 0;
    // The ranges whose records are damaged or missing.
    std::map<uint64_t, uint64_t> holes;
    std::map<uint64_t, Slot> slots;  // The records at and above `settled`.
  };

  // `directory` is the replica's.
  Records(io::Disk& disk, const std::string& directory, std::string cluster_id);
  ~Records();

  void set_cluster_id(std::string cluster_id) {
    cluster_id_ = std::move(cluster_id);
  }

  // As in Storage::Options.
  void set_burst_bytes(uint64_t bytes) {
    burst_bytes_ = bytes;
    env_.set_table_sync_bytes(bytes);
  }

  // For a disk that is known to fail: unreadable records count as damaged, and
  // records that cannot be stored are dropped.
  void set_tolerant() { tolerant_ = true; }

  // Creates a missing database and salvages a damaged one. ResourceExhausted
  // and Unavailable come from the disk.
  absl::Status Open();
  // Reads everything from `base` on. Positions below `settled` are known to
  // have been learned, and the learned ones that follow are found.
  absl::StatusOr<Contents> Load(uint64_t base, uint64_t settled);

  // These behave like the methods of Storage with the same names.
  absl::Status Absorb(const std::vector<LearnedEntry>& entries);
  absl::Status Checkpoint(const std::map<uint64_t, Slot>& unsettled);
  absl::StatusOr<Storage::ReadResult> Read(uint64_t position, uint64_t end,
                                           size_t max_bytes);
  absl::StatusOr<Storage::ScrubResult> Scrub(uint64_t position, uint64_t end,
                                             size_t max_bytes);
  absl::Status DeleteBelow(uint64_t base);
  // Deletes the records from `end` on, so that even a salvage cannot find them.
  absl::Status DeleteFrom(uint64_t end);
  absl::Status Reopen();

 private:
  absl::Status Write(leveldb::DB& db, const leveldb::WriteOptions& options,
                     leveldb::WriteBatch* batch);
  absl::Status OpenDb();
  void CloseDb();
  absl::Status Salvage();
  absl::Status Build(leveldb::DB* source, uint64_t begin, uint64_t end,
                     const std::string& damaged);
  absl::Status Gather(const std::string& directory, leveldb::DB& target);
  absl::Status GatherTable(const std::string& path, leveldb::DB& target);
  absl::Status Improve(const leveldb::Slice& key, const leveldb::Slice& record,
                       leveldb::DB& target);
  absl::Status Move(const std::string& from, const std::string& to);
  absl::StatusOr<bool> Exists(const std::string& path);
  absl::Status Remove(const std::string& path);
  absl::Status Copy(leveldb::DB& source, uint64_t begin, uint64_t end,
                    leveldb::DB& target);
  absl::Status Rewrite(uint64_t begin, uint64_t end);
  absl::Status LoadOnce(uint64_t base, Contents* contents);
  absl::Status Closed() const;
  bool WaitsForSpace() const;
  bool IsLearned(uint64_t position);
  absl::Status Outcome(const absl::Status& status) const;

  io::Disk& disk_;
  const std::string directory_;
  const std::string path_;
  std::string cluster_id_;
  LevelDbEnv env_;
  std::unique_ptr<leveldb::DB> db_;
  absl::Status unopened_;  // Why db_ is null, after an attempt to open it.
  std::string scratch_;
  bool tolerant_ = false;
  uint64_t burst_bytes_ = 0;
  // What has happened since the last checkpoint.
  uint64_t absorbed_bytes_ = 0;  // Without those in a small memtable's table.
  bool reopened_ = false;
  // What was absorbed since the last table was written.
  uint64_t memtable_bytes_ = 0;
  uint64_t memtable_writes_ = 0;
};

}  // namespace quorate::log

#endif  // QUORATE_CORE_LOG_STORAGE_RECORDS_H_
