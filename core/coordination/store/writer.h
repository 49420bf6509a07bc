// The Store of one term. It merges waiting transactions into batches, writes
// one batch at a time to a Journal, and takes snapshots along the way. A batch
// of nothing but barriers is confirmed instead of written.

#ifndef QUORATE_CORE_COORDINATION_STORE_WRITER_H_
#define QUORATE_CORE_COORDINATION_STORE_WRITER_H_

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "core/coordination/store/journal.h"
#include "core/coordination/store/store.h"
#include "io/clock.h"

namespace quorate::store {

struct WriterOptions {
  std::string framework;
  // This instance, as "hostname:port" and "ip:port".
  std::string leader_name;
  std::string leader_endpoint;
  // See StoreOptions.
  size_t max_record_bytes = 0;
  size_t snapshot_slack_bytes = 0;
};

struct WriterCounters {
  uint64_t commits = 0;
  uint64_t records = 0;
  uint64_t record_bytes = 0;
  uint64_t snapshots = 0;
  uint64_t confirmations = 0;
};

class Writer final : public Store {
 public:
  // Waiting transactions are merged until the batch has this size.
  static constexpr size_t kMaxMergedBytes = 8 << 20;

  // The references outlive the writer. The journal must not complete an append
  // after the writer is destroyed, and a commit callback must not destroy it.
  Writer(io::Clock& clock, Journal& journal, WriterOptions options,
         WriterCounters& counters);

  const State& state() const override { return journal_.replay().state(); }
  void Commit(Transaction transaction,
              std::function<void()> on_durable) override;
  size_t pending_bytes() const override { return pending_bytes_; }

 private:
  struct Waiting {
    Transaction::Changes changes;
    size_t bytes = 0;
    std::function<void()> on_durable;
  };
  struct Writing {
    std::vector<std::string> records;
    size_t written = 0;
    size_t bytes = 0;  // The size of the batch's transactions.
    std::vector<std::function<void()>> callbacks;
  };
  struct Snapshot {
    // The position of the batch's first record, once that is durable.
    std::optional<uint64_t> position;
    std::string next_key;
    bool complete = false;
  };

  void WriteSoon();
  void WriteBatch();
  bool SnapshotIsDue() const;
  void CopyKeys(size_t bytes, Transaction::Changes* changes);
  uint64_t DigestAfter(const Transaction::Changes& changes) const;
  void AppendNextRecord();
  void OnAppended(uint64_t position);
  void CompleteBatch();

  io::Clock& clock_;
  Journal& journal_;
  const WriterOptions options_;
  WriterCounters& counters_;

  std::deque<Waiting> waiting_;
  size_t pending_bytes_ = 0;
  std::optional<Writing> writing_;
  std::optional<Snapshot> snapshot_;
  bool announced_ = false;
  bool scheduled_ = false;
  io::Timer next_batch_;
};

}  // namespace quorate::store

#endif  // QUORATE_CORE_COORDINATION_STORE_WRITER_H_
