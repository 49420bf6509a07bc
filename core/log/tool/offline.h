// The operations of mesos-log on the directory of a stopped replica. Every
// function holds the replica's lock while it works and opens the records, which
// tidies LevelDB's files and salvages damaged ones. The errors are
// FailedPrecondition if the replica is running, NotFound if there is none,
// PermissionDenied if it cannot be written, and InvalidArgument for bad input.
// Their messages say what to do.

#ifndef QUORATE_CORE_LOG_TOOL_OFFLINE_H_
#define QUORATE_CORE_LOG_TOOL_OFFLINE_H_

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "core/log/paxos/log.pb.h"
#include "core/log/storage/storage.h"
#include "io/clock.h"
#include "io/disk.h"
#include "io/random.h"

namespace quorate::log_tool {

// The state of a stopped replica.
struct Summary {
  log::SuperblockProto identity;
  uint64_t base = 0;
  // The positions below `learned` are learned; `damaged` of them have no
  // readable record.
  uint64_t learned = 0;
  uint64_t damaged = 0;
  // The number of higher positions that are accepted, and the number of those
  // for which only the ballot is left.
  uint64_t accepted = 0;
  uint64_t faulty = 0;
  bool lost_votes = false;  // Votes were lost without a trace.
  // True if LevelDB's files were damaged. The originals are kept in
  // DIR/records.damaged.
  bool salvaged = false;
};
absl::StatusOr<Summary> Summarize(io::Disk& disk, const std::string& directory);

// Formats a missing or empty directory and returns the new member's id.
absl::StatusOr<std::string> Format(io::Disk& disk, const std::string& directory,
                                   io::Random& random);
// As Format, but the directory may be formatted already, and its replica will
// form a log even without LogOptions::auto_initialize.
absl::StatusOr<std::string> Initialize(io::Disk& disk,
                                       const std::string& directory,
                                       io::Random& random);
// Parses a hexadecimal id into its 16 bytes, ignoring surrounding spaces.
absl::StatusOr<std::string> ParseMemberId(absl::string_view text);
// Returns a genesis token for a cluster of these members (16-byte ids).
absl::StatusOr<std::string> MakeGenesis(std::vector<std::string> members,
                                        io::Random& random);
// Makes a formatted replica, which the token names, part of that cluster.
absl::Status ApplyGenesis(io::Disk& disk, const std::string& directory,
                          const std::string& token);

struct SlotView {
  uint64_t position = 0;
  std::string state;  // "learned", "accepted", "faulty", "damaged"
  uint64_t round = 0;
  std::string proposer;  // 16 bytes, or empty
  std::string hash;      // 16 bytes, or empty
  log::EntryProto entry;
};
// Visits every non-empty position of [from, to) in order.
absl::Status ForEachSlot(io::Disk& disk, const std::string& directory,
                         uint64_t from, uint64_t to,
                         const std::function<void(const SlotView&)>& visit);

struct BackedUp {
  log::BackupHeader header;
  // The replica has learned or accepted some entries in [header.end(),
  // seen_upto), which are not in the backup.
  uint64_t seen_upto = 0;
};
// Verifies the learned entries and copies them to `file`. Returns AlreadyExists
// if the file exists.
absl::StatusOr<BackedUp> Backup(io::Disk& disk, const std::string& directory,
                                const std::string& file);
// Reads a backup to its end; DataLoss where it is damaged.
absl::StatusOr<log::BackupHeader> VerifyBackup(io::Disk& disk,
                                               const std::string& file);

// Generations advance in steps of this size. The remainder distinguishes
// generations that were forced on different members: an operator may force two
// survivors, and their logs must not mix. The lower generation stops when it
// learns of the higher one.
inline constexpr uint32_t kGenerationStep = 1'000'000;

// Agents and frameworks refuse a generation below one that they have accepted,
// which a backup or a survivor may not know of. These values raise the new one.
struct GenerationFloor {
  // A generation that is known to have been in use; the new one is higher.
  uint32_t after = 0;
  // The new generation, if it is above both `after` and the old one.
  uint32_t preferred = 0;
};

// Returns a generation that grows with each second, so that a later restore of
// a backup outranks an earlier one. It is the Unix time plus an offset below
// kGenerationOffsets that depends on `host`, so that simultaneous restores on
// different hosts differ. Returns 0 if `now` is out of range.
inline constexpr uint32_t kGenerationOffsets = 1000;
uint32_t GenerationAt(io::WallTime now, absl::string_view host);

struct Forced {
  std::string member_id;
  std::string cluster_id;
  uint32_t generation = 0;
  // The positions below `vouched` hold the entries that the replica or backup
  // had learned. Entries that it had only accepted follow them.
  uint64_t vouched = 0;
  uint64_t end = 0;
};
// Force recovers from the loss of a majority of the disks: the survivor
// continues alone in a new generation, which rejects all replicas of the old
// one. Acknowledged entries that had not reached it are lost. Restore does the
// same from a backup, into an empty directory. After an interruption the
// directory is quarantined; repeat Force, or Restore into another directory.
// Only the file sizes in `sizes` are used. Both return InvalidArgument if no
// higher generation exists.
absl::StatusOr<Forced> Force(io::Disk& disk, const std::string& directory,
                             const GenerationFloor& floor = {});
absl::StatusOr<Forced> Restore(io::Disk& disk, const std::string& file,
                               const std::string& directory, io::Random& random,
                               const log::Storage::Options& sizes = {},
                               const GenerationFloor& floor = {});

struct Contents {
  std::string cluster_id;
  uint32_t generation = 0;
  std::vector<std::string> payloads;
};
// Like Restore, for a log that is known only by what its user needs of it.
absl::StatusOr<Forced> Create(io::Disk& disk, const Contents& contents,
                              const std::string& directory, io::Random& random,
                              const log::Storage::Options& sizes = {},
                              const GenerationFloor& floor = {});

}  // namespace quorate::log_tool

#endif  // QUORATE_CORE_LOG_TOOL_OFFLINE_H_
