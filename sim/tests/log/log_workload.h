// A short workload for a replica's storage, and a model of what the storage
// must contain afterwards.

#ifndef QUORATE_SIM_TESTS_LOG_LOG_WORKLOAD_H_
#define QUORATE_SIM_TESTS_LOG_LOG_WORKLOAD_H_

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <utility>

#include "core/log/storage/storage.h"
#include "sim/world/file_system.h"
#include "sim/world/process_disk.h"

namespace quorate::log {

inline constexpr char kLogDirectory[] = "/var/lib/log";
inline const MemberId kMe(16, 'm');
inline const MemberId kOther(16, 'o');

Entry EntryOf(const std::string& payload, EntryType type = APPEND);
Slot VoteOf(const Ballot& ballot, const Entry& entry);
SuperblockProto ActiveIdentity(SuperblockProto identity);

// A disk whose calls can be observed and made to fail.
class WatchedDisk {
 public:
  explicit WatchedDisk(sim::FileSystem& files);

  io::Disk& disk() { return disk_; }
  uint64_t calls() const { return calls_; }
  // Runs before each call. An error becomes the result of that call.
  std::function<absl::Status()> on_call;

 private:
  uint64_t calls_ = 0;
  sim::ProcessDisk disk_;
};

Storage::Options SmallOptions();

// What the storage has reported as durable, and everything ever written to it.
struct Memory {
  bool formatted = false;
  Ballot promised;
  Ballot attempted;  // The highest promise that was attempted.
  std::map<uint64_t, Slot> votes;
  std::map<std::pair<uint64_t, Ballot>, Entry> proposed;
  std::map<uint64_t, Entry> chosen;
  uint64_t settled = 0;
  uint64_t base = 0;

  // Returns "" if `storage` contains all of this and nothing else. After
  // damage, the storage may report anything except the promise as lost.
  std::string Missing(Storage& storage, bool damaged) const;
  // What a replica in this state holds at and above `from`.
  std::map<uint64_t, Slot> Unsettled(uint64_t from) const;

 private:
  std::string MissingReads(Storage& storage, const ReplicaState& state,
                           bool damaged) const;
  std::string MissingVotes(const ReplicaState& state, bool damaged) const;
};

// Calls Storage and keeps a Memory up to date.
class Replica {
 public:
  Replica(io::Disk& disk, const Storage::Options& options, Memory* memory)
      : disk_(disk), options_(options), memory_(*memory) {}

  absl::Status Open();
  absl::Status Join();
  absl::Status Promise(const Ballot& ballot);
  absl::Status Vote(std::map<uint64_t, Slot> votes);
  absl::Status VoteFor(uint64_t position, const Ballot& ballot,
                       const std::string& payload);
  // Learns what was last proposed at [begin, end).
  absl::Status Learn(uint64_t begin, uint64_t end);
  // Settles everything learned so far. `meanwhile` runs before the journal
  // records the checkpoint.
  absl::Status Checkpoint(
      const std::function<absl::Status()>& meanwhile = nullptr);
  absl::Status Truncate(uint64_t base);
  // Checkpoints, if the journal asks for it.
  absl::Status MakeRoom();

  Storage& storage() { return *storage_; }
  void Close() { storage_.reset(); }

 private:
  io::Disk& disk_;
  const Storage::Options options_;
  Memory& memory_;
  std::unique_ptr<Storage> storage_;
  uint64_t number_ = 0;
};

// Runs the workload: promises; small and large votes, which are repeated at
// another ballot and learned; several turns of the journal; a truncation; and
// restarts.
absl::Status RunWorkload(io::Disk& disk, const Storage::Options& options,
                         Memory* memory);

}  // namespace quorate::log

#endif  // QUORATE_SIM_TESTS_LOG_LOG_WORKLOAD_H_
