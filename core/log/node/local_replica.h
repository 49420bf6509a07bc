// LocalReplica owns this replica's durable state: its identity, its acceptor
// and the disk behind both. Every write to the disk passes through it. It sends
// no messages; it reports each completed write, so that the replies that depend
// on the write can leave.

#ifndef QUORATE_CORE_LOG_NODE_LOCAL_REPLICA_H_
#define QUORATE_CORE_LOG_NODE_LOCAL_REPLICA_H_

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "core/log/log_node.h"
#include "core/log/paxos/acceptor.h"
#include "core/log/paxos/handshake.h"
#include "core/log/paxos/types.h"
#include "core/log/storage/persistence.h"
#include "io/environment.h"
#include "io/random.h"

namespace quorate::log {

// The limit on the entries of one disk read, and thus of one FetchReply.
inline constexpr size_t kMaxReadBytes = 4 << 20;

class LocalReplica final : private Persistence::Listener {
 public:
  class Listener {
   public:
    virtual ~Listener() = default;
    // The acceptor's write with this number is on disk.
    virtual void OnWriteDurable(uint64_t number) = 0;
    // The disk has become full, or has space again.
    virtual void OnDiskSpaceChanged() = 0;
    // SaveIdentity has finished and has run its `done`.
    virtual void OnIdentitySaved() = 0;
  };

  // `random` supplies the member id for an empty directory. The other
  // references and `listener` outlive the object.
  LocalReplica(io::Environment& environment, const LogOptions& options,
               io::Random& random, uint64_t boot_nonce, Listener* listener);

  // Opens the disk, or ends the process if that fails. `done` must call
  // Restore, ReportOpened and MarkReady, in this order.
  void Open(std::function<void(ReplicaState)> done);
  // Creates the acceptor.
  void Restore(ReplicaState state);
  // Reports what the disk held to the observer and in the process's log.
  void ReportOpened();
  void MarkReady() { ready_ = true; }
  // Takes on the cluster id of the durable identity.
  void Activate() { cluster_id_ = identity().cluster_id(); }

  bool opened() const { return acceptor_.has_value(); }
  // Input may be handled: the disk is open and no identity is being written.
  bool ready() const { return ready_; }
  // The replica belongs to a cluster.
  bool active() const { return !cluster_id_.empty(); }
  // The disk has failed or the protocol was violated; the process is ending.
  bool failed() const { return failed_; }

  const SuperblockProto& identity() const { return persistence_.identity(); }
  const MemberId& me() const { return identity().member_id(); }
  // The cluster id is empty before Activate.
  const std::string& cluster_id() const { return cluster_id_; }
  uint64_t boot_nonce() const { return boot_nonce_; }
  bool quarantined() const { return identity().status() == QUARANTINED; }
  bool superseded() const { return identity().superseded(); }
  // Makes the identity durable and then runs `done`. The replica is not ready()
  // in between.
  void SaveIdentity(SuperblockProto identity, std::function<void()> done);
  // Saves the acceptor's bound on lost votes if a LEADER entry has lowered it,
  // so that the lower bound survives a restart.
  void SaveLostVotesBound();
  // Whatever runs at the former address later is that member's successor, and
  // no stranger, if another member of `config` is there.
  void ForgetFormerAddressOfMember(const Config& config);

  // Records the generation of a peer. The replica is outdated once it has seen
  // a later generation of its log.
  void NoteGeneration(uint32_t generation);
  bool outdated() const { return newest_generation_ > identity().generation(); }
  std::string OutdatedReason() const;

  // The acceptor exists once the replica is opened(). Its promises and votes
  // reach the disk with the next Flush.
  Acceptor& acceptor() { return *acceptor_; }
  const Acceptor& acceptor() const { return *acceptor_; }
  // Starts the acceptor's pending write, together with the changes of
  // `history`. One write runs at a time; what arrives meanwhile shares the
  // next.
  void Flush(PeerHistory& history);
  // Acceptor::OnWrite, with LogOptions::appends_on_full_disk applied.
  void OnWrite(const MemberId& from, Write* write, bool is_alone,
               std::vector<Outgoing>* answers);
  bool AppendsOnFullDisk() const;
  // Returns the learned entry if it waits in memory for space, or else null.
  Entry WaitingEntry(uint64_t position) const;

  // These report a chosen entry to the acceptor, as Acceptor::OnLearned and
  // Acceptor::OnChosen do. A second value at one position ends the process.
  void Learn(uint64_t position, Entry entry, const std::string& hash);
  void LearnAccepted(uint64_t position, const Ballot& ballot,
                     const std::string& hash);
  // Learns the initial configuration at position 0, unless that is truncated.
  void LearnGenesis();
  // Marks a learned entry that could not be read as needing repair.
  void NoteDamaged(uint64_t position);
  // Discards everything below `base`, in the acceptor and on disk.
  void Truncate(Base base);

  // These store and read learned entries; Persistence has their contracts.
  void Store(std::vector<LearnedEntry> entries) {
    persistence_.Absorb(std::move(entries));
  }
  void Checkpoint() { persistence_.Checkpoint(); }
  void Read(uint64_t position, uint64_t end, size_t max_bytes,
            Persistence::OnRead done) {
    persistence_.Read(position, end, max_bytes, std::move(done));
  }
  void Scrub(uint64_t position, uint64_t end, size_t max_bytes,
             Persistence::OnScrubbed done) {
    persistence_.Scrub(position, end, max_bytes, std::move(done));
  }

  const Persistence& disk() const { return persistence_; }
  // Every position below the result is learned and survives a power loss.
  uint64_t StoredUpto() const;
  size_t max_entry_bytes() const {
    return std::min<uint64_t>(kMaxEntryBytes, options_.segment_bytes / 2);
  }
  uint64_t damaged_found() const { return damaged_found_; }

 private:
  void OnDurable(const DurableWrite& write) override;
  void OnDiskFailed(const absl::Status& status) override;
  void OnDiskFull(bool full) override;
  std::map<uint64_t, Slot> Unsettled() override;
  uint64_t SettledUpto() override;

  void ObserveOpened();
  void CheckAgreement(const absl::Status& learned);
  void Fail(int code, const absl::Status& status);

  io::Environment& environment_;
  const LogOptions& options_;
  const uint64_t boot_nonce_;
  Listener* const listener_;
  Persistence persistence_;

  std::optional<Acceptor> acceptor_;
  std::string cluster_id_;
  bool ready_ = false;
  bool failed_ = false;
  uint64_t flushed_write_ = 0;  // The latest write that was given to the disk.
  uint32_t newest_generation_ = 0;
  uint64_t damaged_found_ = 0;
  uint64_t last_asked_ = 0;  // The position of the latest Write.
  uint64_t last_unfit_ = 0;  // That of the latest one that had no room.
};

}  // namespace quorate::log

#endif  // QUORATE_CORE_LOG_NODE_LOCAL_REPLICA_H_
