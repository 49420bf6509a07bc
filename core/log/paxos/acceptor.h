// The Paxos acceptor, as a pure state machine: it takes messages and produces
// durable writes and replies. Each reply names the write that must be durable
// before it is sent.
//
// Invariants, which also hold across crashes: the promise never decreases; the
// ballot at which a position was accepted never decreases; a learned entry
// never changes; a position that was voted for is never reported as empty.
// Accepting raises the promise.

#ifndef QUORATE_CORE_LOG_PAXOS_ACCEPTOR_H_
#define QUORATE_CORE_LOG_PAXOS_ACCEPTOR_H_

#include <algorithm>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "core/log/paxos/types.h"

namespace quorate::log {

namespace testing {
struct MachineText;
}

class Acceptor {
 public:
  // The maximum number of positions kept beyond the learned prefix. A member
  // that is further behind must catch up before it accepts more.
  static constexpr uint64_t kMaxAhead = 10000;

  Acceptor(MemberId me, ReplicaState state);

  // While the acceptor does not vote, because its disk may have been rolled
  // back, it answers promises and writes with NOT_READY.
  void set_voting(bool voting) { voting_ = voting; }
  bool voting() const { return voting_; }
  // While the disk is full only truncations are accepted.
  void set_disk_full(bool full) { disk_full_ = full; }
  bool disk_full() const { return disk_full_; }
  // Limits the size of the entries in one durable write. An entry that would
  // exceed the limit is answered with NOT_READY, unless it is the first.
  void set_max_pending_bytes(uint64_t bytes) { max_pending_bytes_ = bytes; }
  // Lowers kMaxAhead for a disk that can hold fewer votes.
  void set_max_votes_ahead(uint64_t positions) {
    max_votes_ahead_ = std::min(positions, kMaxAhead);
  }

  // Each of these handles a request of member `from` and appends the reply to
  // `out`. OnWrite moves the entry out of `request`.
  void OnPromise(const MemberId& from, const Promise& request,
                 std::vector<Outgoing>* out);
  void OnSlotQuery(const MemberId& from, const SlotQuery& request,
                   std::vector<Outgoing>* out);
  void OnWrite(const MemberId& from, Write* request,
               std::vector<Outgoing>* out);
  void OnHeartbeat(const MemberId& from, const Heartbeat& request,
                   std::vector<Outgoing>* out);

  // Learns a chosen entry. An error means that the protocol was violated:
  // another value was learned at this position before. The process must exit.
  absl::Status OnLearned(uint64_t position, Entry entry,
                         const std::string& hash);
  // Reports that the entry with `hash`, proposed at `ballot`, is chosen. The
  // acceptor learns it if it has accepted it. Errors are as for OnLearned.
  absl::Status OnChosen(uint64_t position, const Ballot& ballot,
                        const std::string& hash);
  // The leader with this ballot, whose LEADER entry is at `epoch`, has learned
  // everything below `commit`.
  void OnCommit(const Ballot& ballot, uint64_t epoch, uint64_t commit);
  // Drops all positions below `base`, which this replica or a peer has
  // truncated.
  void AdoptBase(uint64_t base);
  // Reports that the LEADER entry of `ballot` is learned at `position`. No
  // lower ballot can ever choose a value above it, so votes that the disk has
  // lost no longer matter there.
  void OnLeader(uint64_t position, const Ballot& ballot);
  // This learned position turned out to be damaged on disk.
  void OnDamaged(uint64_t position);

  // Returns what must be written since the last call, which may be nothing.
  DurableWrite TakeWrite();
  // Requests a durable write although nothing was promised or accepted.
  void RequestWrite() { pending(); }
  const DurableWrite& next_write() const { return pending_; }
  // The size of the entries in next_write().
  uint64_t pending_bytes() const { return pending_bytes_; }

  // Returns the entries learned since the last call, for Storage. They are
  // unordered, and none is returned twice in one incarnation.
  std::vector<LearnedEntry> TakeLearned();

  const Ballot& promised() const { return promised_; }
  uint64_t base() const { return base_; }
  // Every position below this one is learned and undamaged.
  uint64_t learned_upto() const { return learned_upto_; }
  // Every position in [from, WholeUpto(from)) is learned and undamaged.
  uint64_t WholeUpto(uint64_t from) const;
  // One past the highest position that holds anything.
  uint64_t end() const;
  // One past the highest position voted for. A crash cannot lower it.
  uint64_t voted_end() const { return voted_end_; }
  // The disk may have lost votes below this position; see ReplicaState.
  uint64_t lost_votes_below() const { return lost_votes_below_; }
  // Whether a vote that is not learned yet may be for a change of the members.
  bool MayChangeMembers() const;
  uint64_t writes() const { return writes_; }
  // The number of damaged positions, which must be fetched from a peer.
  uint64_t damaged() const;
  // The lowest position, at or above `from`, whose entry is damaged.
  std::optional<uint64_t> FirstDamaged(uint64_t from) const;
  // Every position below this one is learned, though some may be damaged.
  uint64_t settled() const { return frontier(); }
  // Returns the votes at and above settled().
  std::map<uint64_t, Slot> Unsettled() const;

  SlotProto Describe(uint64_t position) const;
  void CheckInvariants() const;

 private:
  // The state space exploration reads the private state to compare states.
  friend struct testing::MachineText;

  uint64_t frontier() const;
  bool OnDisk(uint64_t position) const;
  bool InHole(uint64_t position) const;
  void FillHole(uint64_t position);
  DurableWrite& pending();
  void Promised(const Ballot& ballot);
  bool HasRoom(const EntryProto& entry) const;
  void Vote(uint64_t position, const Slot& slot);
  void Advance();
  Result Accept(const Ballot& ballot, uint64_t position, Write* request);
  Outgoing& Answer(const MemberId& to, std::vector<Outgoing>* out) const;

  const MemberId me_;
  bool voting_ = true;
  bool disk_full_ = false;
  Ballot promised_;
  uint64_t base_;
  uint64_t learned_upto_;
  // Positions in [learned_upto_, settled_) are learned and on disk, but for
  // the holes.
  uint64_t settled_;
  // Maps the begin of each damaged range to its end.
  std::map<uint64_t, uint64_t> holes_;
  // The positions at and above both learned_upto_ and settled_.
  std::map<uint64_t, Slot> slots_;
  // The positions whose votes an earlier incarnation cast.
  std::set<uint64_t> inherited_;
  uint64_t lost_votes_below_;
  const Ballot lost_votes_promise_;
  uint64_t voted_end_;
  uint64_t writes_ = 0;  // The number of the latest durable write.
  DurableWrite pending_;
  uint64_t pending_bytes_ = 0;
  uint64_t max_pending_bytes_ = UINT64_MAX;
  uint64_t max_votes_ahead_ = kMaxAhead;
  std::vector<LearnedEntry> learned_;
};

}  // namespace quorate::log

#endif  // QUORATE_CORE_LOG_PAXOS_ACCEPTOR_H_
