// A replica's files on disk. All calls block.
//
//   superblock   the replica's identity and its promise; four copies
//   journal.0/1  what it has accepted, in the order of the votes: two
//                preallocated segments that take turns, so that a vote costs
//                one sync
//   records/     LevelDB: an entry for each position that is learned
//   reserve      space that is given back when the disk is full, for the
//                truncation that makes room
//   lock         one process at a time
//
// After Open, the storage has two halves for two work queues. A vote waits only
// for the journal half. The records half trails behind: it takes learned
// entries without a sync and makes them durable at a checkpoint, after which a
// journal segment can be reused.

#ifndef QUORATE_CORE_LOG_STORAGE_STORAGE_H_
#define QUORATE_CORE_LOG_STORAGE_STORAGE_H_

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "core/log/paxos/types.h"
#include "io/disk.h"

namespace quorate::log {

class Storage {
 public:
  struct Options {
    std::string directory;
    // The member id to use if the directory is missing or empty, and so has to
    // be formatted.
    MemberId fresh_id;
    // This process' nonce, for SuperblockProto.last_life.
    uint64_t boot_nonce = 0;
    uint64_t segment_bytes = uint64_t{32} << 20;
    uint64_t reserve_bytes = uint64_t{64} << 20;
    // For tools: a missing directory is not created, and the incarnation is not
    // incremented.
    bool inspect = false;
    io::Disk* disk = nullptr;  // For Persistence; as in LogOptions.
    // If set, it becomes SuperblockProto.address.
    std::string address = {};
    int64_t now_seconds = 0;  // For SuperblockProto.moved_at.
    // A vote's sync waits for whatever the disk is writing, so the records are
    // synced in bursts of about this size. 0 sets no limit.
    uint64_t burst_bytes = 512 << 10;
  };

  // Opens the storage and durably increments the incarnation. Returns
  // FailedPrecondition if another process uses it or there are records without
  // a superblock; DataLoss if no copy of the superblock is intact; Unavailable
  // for an I/O error (the second such Open in a row quarantines the replica);
  // ResourceExhausted if there is no space to format; NotFound if there is
  // nothing to inspect. Damage to the journal or the records is not an error:
  // TakeState shows what was lost.
  static absl::StatusOr<std::unique_ptr<Storage>> Open(io::Disk& disk,
                                                       const Options& options);

  virtual ~Storage() = default;

  // Returns the state that Open found. The slots are moved out.
  virtual ReplicaState TakeState() = 0;

  // --- The journal half ---

  virtual const SuperblockProto& identity() const = 0;
  // Stores the identity durably. Promise, base, settled and seen are unchanged.
  virtual absl::Status SetIdentity(const SuperblockProto& identity) = 0;

  struct JournalRoom {
    // True if a segment is full. A checkpoint and Recycle make it reusable.
    bool wants_checkpoint = false;
    // The approximate bytes of entries that fit before Recycle: in any write,
    // and in one with a truncation, for which space is reserved.
    uint64_t free_bytes = 0;
    uint64_t truncation_bytes = 0;
  };

  // Stores the write durably, split over frames as needed. After an error the
  // replica must send no more replies. Returns ResourceExhausted, with nothing
  // written, if there is no room.
  virtual absl::Status Apply(const DurableWrite& write) = 0;
  virtual JournalRoom room() const = 0;

  // Reports a finished checkpoint of the records half: every position below
  // `settled` is durable there, and so is `unsettled`, which has all votes at
  // or above it. A full segment becomes reusable, unless it holds votes that
  // arrived after `unsettled` was collected; then it waits for the next
  // checkpoint.
  virtual absl::Status Recycle(uint64_t settled,
                               const std::map<uint64_t, Slot>& unsettled) = 0;
  // Stores the base durably. This must precede deleting any record below it.
  virtual absl::Status SetBase(const Base& base) = 0;

  // --- The records half ---
  // ResourceExhausted: the disk is full; Reopen makes the half usable again.
  // DataLoss, of a write: LevelDB has met a damaged file; the next Open, or
  // Reopen, salvages what is left.

  // Stores learned entries without a sync. A crash may lose them, but the
  // journal still has the votes.
  virtual absl::Status Absorb(const std::vector<LearnedEntry>& entries) = 0;
  // Makes all absorbed entries and `unsettled` durable.
  virtual absl::Status Checkpoint(
      const std::map<uint64_t, Slot>& unsettled) = 0;

  struct ReadResult {
    // Consecutive entries from the requested position on: at least one, and
    // then as many as fit in the requested bytes.
    std::vector<Entry> entries;
    // True if the next record is damaged or missing, or is inaccessible until a
    // full disk has space.
    bool damaged = false;
  };
  // Reads learned entries of [position, end). Any error is an I/O error.
  virtual absl::StatusOr<ReadResult> Read(uint64_t position, uint64_t end,
                                          size_t max_bytes) = 0;
  // Discards the records below `base`. Their space is freed, by copying the
  // remaining records, once they outweigh those.
  virtual absl::Status DeleteBelow(uint64_t base) = 0;
  // Scrub finds the damaged or missing records in [position, end), reading at
  // most `max_bytes`; `next` is the position to continue from. It reports none
  // while the records are inaccessible.
  struct ScrubResult {
    std::vector<uint64_t> damaged;
    uint64_t next = 0;
  };
  virtual absl::StatusOr<ScrubResult> Scrub(uint64_t position, uint64_t end,
                                            size_t max_bytes) = 0;
  // Gives the reserve back to the file system, or takes it again.
  virtual absl::Status ReleaseReserve() = 0;
  virtual absl::Status TakeReserve() = 0;
  // Reopens the records after ResourceExhausted. The caller must absorb all
  // entries since the last checkpoint again.
  virtual absl::Status Reopen() = 0;

  // --- Both halves, for tools ---

  // Durably erases every vote, and every record at or above `end`. All
  // positions below `end` must be learned and checkpointed.
  virtual absl::Status CutOff(uint64_t end) = 0;
};

}  // namespace quorate::log

#endif  // QUORATE_CORE_LOG_STORAGE_STORAGE_H_
