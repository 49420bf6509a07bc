// The journal format: how batches of changes become records, and how records
// become a state again.
//
// A snapshot is not a separate kind of record. The leader writes all keys
// again, a few with each batch, and then truncates the journal where it began.
// Replaying to the end from that point, or from any earlier one, gives the
// same state.

#ifndef QUORATE_CORE_COORDINATION_STORE_REPLAY_H_
#define QUORATE_CORE_COORDINATION_STORE_REPLAY_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "core/coordination/store/store.h"

namespace quorate::store {

class Batch;

// The version of everything in journal.proto and of the backup file.
inline constexpr uint32_t kFormat = 1;

// FailedPrecondition, with the remedy, if this release cannot read `format`.
absl::Status CheckFormat(uint32_t format);

// The digest of a state is the sum of the digests of its entries.
uint64_t EntryDigest(absl::string_view key, absl::string_view value);

// At least one record, each with at most `max_bytes` of the batch.
std::vector<std::string> SplitIntoRecords(const Batch& batch, size_t max_bytes);

// The state that a sequence of records leads to.
class Replay {
 public:
  // Each record counts as this much larger than it is, which bounds the number
  // of znodes as well as their size.
  static constexpr uint64_t kRecordOverhead = 1024;

  // DataLoss if the record does not parse; the errors of CheckFormat.
  absl::Status Apply(absl::string_view record);

  // Meaningful at the end of the journal. DataLoss if the state differs from
  // the one that the last writer had; FailedPrecondition if it belongs to
  // another framework.
  absl::Status Verify(absl::string_view framework) const;

  const State& state() const { return state_; }
  uint64_t digest() const { return digest_; }
  // The size of all keys and values.
  uint64_t state_bytes() const { return state_bytes_; }
  // The size of the records since the last complete snapshot began.
  uint64_t journal_bytes() const { return journal_bytes_; }

  // The latest leader that has written, as "hostname:port" and "ip:port".
  const std::string& leader_name() const { return leader_name_; }
  const std::string& leader_endpoint() const { return leader_endpoint_; }

 private:
  void ApplyBatch(Batch batch, uint64_t bytes);
  void Erase(const std::string& key);

  State state_;
  uint64_t digest_ = 0;
  uint64_t state_bytes_ = 0;
  uint64_t journal_bytes_ = 0;
  uint64_t bytes_since_snapshot_began_ = 0;

  // The batch whose parts are arriving. No part is expected while the rest of
  // a truncated batch is skipped.
  std::string parts_;
  std::optional<uint32_t> expected_part_;

  uint64_t recorded_digest_ = 0;
  std::string framework_;
  std::string leader_name_;
  std::string leader_endpoint_;
};

}  // namespace quorate::store

#endif  // QUORATE_CORE_COORDINATION_STORE_REPLAY_H_
