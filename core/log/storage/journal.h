// The journal stores a replica's votes in the order in which they were cast, so
// that a vote costs one sync.
//
// Two files are used in turn. Each is a sequence of frames in space that was
// preallocated by writing zeros, so that a vote's sync never waits for the file
// system's own journal.
//
// A small frame is written twice, and synced once: either copy is enough. A
// large one is written once, and when it is durable a small one with its
// identifiers follows; only then is the vote durable. A lost record therefore
// leaves its identifier, and is reported as faulty, never as if nothing had
// been accepted. A frame that a crash has torn was never acknowledged, and is
// ignored.
//
// Invariant: a frame is started only when the previous one is durable. Any
// sector of a later frame therefore proves that the earlier frame was durable,
// and each frame names its predecessor.

#ifndef QUORATE_CORE_LOG_STORAGE_JOURNAL_H_
#define QUORATE_CORE_LOG_STORAGE_JOURNAL_H_

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "core/log/paxos/types.h"
#include "core/log/storage/frame.h"
#include "io/disk.h"

namespace quorate::log {

// Returns whether the votes include a truncation, for which space is reserved.
bool MakesRoom(const std::map<uint64_t, Slot>& accepted);

class Journal {
 public:
  // A frame with a payload up to this size is written twice: on the disks that
  // were measured, a second sync costs more than the extra bytes. The limit is
  // lower for small files.
  static constexpr uint64_t kSmallBytes = 256 << 10;

  // The journal's parameters, as recorded in the superblock.
  struct Options {
    std::string directory;
    MemberId member;  // The journal's owner.
    uint64_t segment_bytes = 0;
    uint64_t incarnation = 0;  // Distinguishes the frames of different runs.
    // Frames with lower numbers are obsolete.
    uint64_t from = 0;
    // The frame with this number is known to have been durable; 0 if none is.
    uint64_t upto = 0;
    // Votes lost without a trace in frames up to this number are already
    // accounted for.
    uint64_t lost_frames_through = 0;
    // For positions below this one, only the identifiers are read.
    uint64_t settled = 0;
    // If set, a read error counts as damage instead of failing.
    bool tolerant = false;
  };

  // What the files hold.
  struct Contents {
    // The vote with the highest ballot at each position, faulty where only its
    // identifier is left.
    std::map<uint64_t, Slot> slots;
    std::map<MemberId, Seen> seen;
    // True if votes were lost together with their identifiers.
    bool lost_votes = false;
  };

  // Creates files that are missing; the caller syncs the directory.
  static absl::StatusOr<std::unique_ptr<Journal>> Open(io::Disk& disk,
                                                       const Options& options,
                                                       Contents* contents);

  // Must precede the first Append. Makes the recovered frames durable, erases
  // torn ones, and stores the identifiers of `faulty` as far as there is room.
  absl::Status Begin(const std::map<uint64_t, Slot>& faulty);

  // The votes are durable if this returns OK. Returns ResourceExhausted, with
  // nothing written, if there is no room. After any other error the journal's
  // state is unknown.
  absl::Status Append(const std::map<uint64_t, Slot>& accepted,
                      const std::map<MemberId, Seen>& seen);

  // True if the inactive file is full and waits for Recycle.
  bool wants_recycle() const { return full_; }
  // The bytes of entries that one Append can take before Recycle: for any
  // votes, and for votes that include a truncation.
  uint64_t free_bytes() const;
  uint64_t truncation_bytes() const;

  // Prepares Recycle, given that all votes below `settled` and those in
  // `unsettled` are durable elsewhere. Durably stores the identifiers of
  // `unsettled`, provided that the full file holds no other votes; more may
  // have arrived since `unsettled` was collected.
  absl::Status Prepare(uint64_t settled,
                       const std::map<uint64_t, Slot>& unsettled);
  // Frees the full file for reuse if Prepare allowed that. The value of from()
  // must be durable first.
  void Recycle();

  // The first frame that is still needed and the last frame, for the Options of
  // the next Open.
  uint64_t from() const { return prepared_ ? first_[active_] : oldest(); }
  uint64_t upto() const { return last_; }
  // The first frame in the file that is being written.
  uint64_t first() const { return first_[active_]; }

 private:
  struct Group;
  struct Frame;
  struct Scan;
  enum class Use { kVotes, kTruncation, kCarriedOver };
  // Where the next frame goes.
  struct Head {
    int active = 0;
    uint64_t offset = 0;
    bool full = false;  // True if the inactive file is full.
  };

  Journal(io::Disk& disk, const Options& options);

  uint64_t oldest() const {
    return full_ ? first_[1 - active_] : first_[active_];
  }
  absl::Status Load(const Options& options, Contents* contents);
  absl::Status ReadSectors(int file, const Options& options, Scan* scan);
  Frame Assemble(const Scan& scan, uint64_t number, uint64_t settled) const;
  std::vector<Frame> FollowChain(const Scan& scan, const Options& options,
                                 bool* lost_votes);
  void TakeOver(std::vector<Frame> chain, const Options& options,
                Contents* contents);

  uint64_t EndOf(int file) const;
  bool Place(uint64_t bytes, Use use, Head* head) const;
  uint64_t Room(Use use) const;
  absl::Status Extend(int file, uint64_t end);
  absl::Status ExtendAhead();
  absl::Status Sync(int file);
  absl::Status WriteFrame(const FrameHeader& header,
                          const std::map<uint64_t, Slot>& slots,
                          bool with_entries,
                          const std::map<MemberId, Seen>& seen);
  absl::Status WriteVotes(const std::map<uint64_t, Slot>& votes,
                          const std::map<MemberId, Seen>& seen, Use use);

  io::Disk& disk_;
  const uint32_t salt_;
  const uint64_t segment_bytes_;
  const uint64_t small_bytes_;
  std::unique_ptr<io::File> files_[2];
  uint64_t allocated_[2] = {0, 0};
  // True if the disk had no space to extend a file.
  bool disk_full_ = false;
  uint64_t first_[2] = {0, 0};  // The number of each file's first frame.
  // The votes in each file, for Prepare.
  std::vector<std::pair<uint64_t, Ballot>> votes_[2];
  int active_ = 0;
  uint64_t offset_ = 0;  // The write offset in the active file.
  bool full_ = false;    // True if the inactive file is full.
  bool prepared_ = false;
  uint64_t next_;             // The number of the next frame.
  uint64_t last_ = 0;         // The number of the last durable frame.
  uint64_t before_last_ = 0;  // The number of the durable frame before that.
  // The work that Open leaves for Begin: torn extents to erase, frames to
  // rewrite, and the identifiers of a large frame at the end.
  struct Extent {
    int file;
    uint64_t begin;
    uint64_t end;
  };
  struct Repair {
    int file;
    uint64_t offset;
    std::string bytes;
  };
  std::vector<Extent> torn_;
  std::vector<Repair> repairs_;
  std::map<uint64_t, Slot> unnoted_;
};

}  // namespace quorate::log

#endif  // QUORATE_CORE_LOG_STORAGE_JOURNAL_H_
