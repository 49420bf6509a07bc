// The Paxos proposer: one member's attempt to lead the log, and its term. It
// is a pure state machine, and each attempt has a new proposer.
//
// It first has its own acceptor promise the ballot, durably, before any other
// member sees it, so that no ballot is used twice. Then it collects promises
// from a quorum, finishes every position that an earlier leader may have left
// half done, and writes its LEADER entry. When that is chosen it leads, and its
// position is the epoch. One position is in flight at a time, so that the
// configuration of each is known exactly: after a CONFIG entry the promises of
// the new members are needed before anything else is written.
//
// Invariants: a ballot proposes at most one value at a position. Only members
// of the position's configuration count, each once, even if replies are
// duplicated. A damaged record never counts as "nothing was accepted". Once the
// proposer leads, it alone chooses entries, so an entry learned from elsewhere
// deposes it.

#ifndef QUORATE_CORE_LOG_PAXOS_PROPOSER_H_
#define QUORATE_CORE_LOG_PAXOS_PROPOSER_H_

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "core/log/paxos/types.h"

namespace quorate::log {

namespace testing {
struct MachineText;
}

class Proposer {
 public:
  enum class Phase {
    kSelf,     // The local promise is being made durable.
    kPromise,  // Collecting the other members' promises.
    kRecover,  // Finding out what a position holds.
    kWrite,    // Writing an entry at position().
    kIdle,     // Leading, with nothing to write.
    kDeposed,  // Superseded by another ballot. This phase is final.
    kRaise,    // Leading, and collecting promises for a higher ballot.
  };

  struct Chosen {
    uint64_t position;
    Entry entry;
    std::string hash;
    bool own;  // True for an entry from Propose and for the LEADER entry.
  };

  // The effects of a step, which the caller carries out.
  struct Output {
    std::vector<Outgoing> messages;
    std::vector<Chosen> chosen;
    // A member and a position that it has learned; fetch the entry from it.
    std::optional<std::pair<MemberId, uint64_t>> fetch;
    // The epoch, if this step won the election.
    std::optional<uint64_t> elected;
    bool deposed = false;
  };

  // The local acceptor has learned every position below `learned_upto`.
  // `members` is the configuration at that position and includes `me`.
  Proposer(MemberId me, std::vector<MemberId> members, Ballot ballot,
           uint64_t learned_upto);

  // Distinguishes the LEADER entry from that of a copied or reverted member.
  void set_boot_nonce(uint64_t nonce) { boot_nonce_ = nonce; }

  void Start(Output* out);
  void OnPromiseReply(const MemberId& from, const PromiseReply& reply,
                      Output* out);
  void OnSlotReply(const MemberId& from, const SlotReply& reply, Output* out);
  void OnWriteReply(const MemberId& from, const WriteReply& reply, Output* out);
  // The local acceptor has learned every position below `learned_upto`,
  // including those chosen here. `members` is the configuration there.
  void OnLearned(uint64_t learned_upto, const std::vector<MemberId>& members,
                 Output* out);
  // Resends the requests that have not been answered.
  void OnRetry(Output* out);

  // Requests a promise from a non-member, before a configuration that includes
  // it is proposed. Requires leading().
  void AskPromise(const MemberId& member, Output* out);
  bool HasPromised(const MemberId& member) const {
    return promised_.count(member) != 0;
  }

  // Requires leading() and idle(). Once the entry is chosen, it appears in
  // Output::chosen with `own` set.
  void Propose(Entry entry, Output* out);

  // Continues the term with a ballot above `round`, so that a member which has
  // promised that round votes again. Requires a member that is leading() and
  // idle(), and is idle again once a quorum has promised. Only members that
  // hold nothing from position() on count, so no other leader can have chosen
  // anything.
  void Raise(uint64_t round, Output* out);

  bool leading() const { return epoch_.has_value() && !deposed(); }
  bool idle() const { return phase_ == Phase::kIdle; }
  bool deposed() const { return phase_ == Phase::kDeposed; }
  Phase phase() const { return phase_; }
  const Ballot& ballot() const { return ballot_; }
  // The ballot for which promises are requested. It is above ballot() only in
  // Phase::kRaise.
  const Ballot& requested_ballot() const { return requested_ballot_; }
  uint64_t position() const { return position_; }
  std::optional<uint64_t> epoch() const { return epoch_; }
  // The highest round that a rejection has named.
  uint64_t highest_round() const { return highest_round_; }
  // Returns the members whose replies are awaited; none if no request is
  // outstanding.
  std::vector<MemberId> Awaited() const;
  // Members that answered that they do not vote now.
  const std::set<MemberId>& not_ready() const { return not_ready_; }
  // Returns why the position cannot be decided although a quorum has answered,
  // because every reachable copy is damaged. Otherwise returns "".
  std::string Blocked() const;

  void CheckInvariants() const;

  // Overrides the quorum size, for the mutation Bug::kQuorumOfFlag.
  void MutateQuorum(size_t quorum) { mutated_quorum_ = quorum; }

 private:
  // The state space exploration reads the private state to compare states.
  friend struct testing::MachineText;

  struct Promised {
    uint64_t end = 0;
    uint64_t lost_votes_below = 0;
  };

  size_t promise_quorum() const {
    return mutated_quorum_ > 0 ? mutated_quorum_
                               : PromiseQuorum(members_.size());
  }
  size_t write_quorum() const {
    return mutated_quorum_ > 0 ? mutated_quorum_ : WriteQuorum(members_.size());
  }
  size_t CountPromised() const;
  size_t CountRefused() const;

  void SendPromise(const MemberId& to, Output* out) const;
  void OnRaiseReply(const MemberId& from, const PromiseReply& reply,
                    Output* out);
  void NextPosition(Output* out);
  void Query(Output* out);
  void Decide(Output* out);
  bool Take(const std::map<MemberId, SlotProto>& slots, Output* out);
  std::map<MemberId, SlotProto> KnownSlots() const;
  void WriteEntry(Entry entry, bool own, Output* out);
  void SendWrite(const MemberId& to, Output* out) const;
  // Records a rejection, and gives up if `needed` votes are no longer possible.
  void Refused(const MemberId& from, const BallotProto& promised, size_t needed,
               Output* out);
  void Depose(Output* out);
  bool Counts(const MemberId& from) const;

  const MemberId me_;
  std::vector<MemberId> members_;  // The configuration at position_.
  Ballot ballot_;
  Ballot requested_ballot_;
  Phase phase_ = Phase::kSelf;
  uint64_t position_;
  uint64_t highest_round_ = 0;
  std::optional<uint64_t> boot_nonce_;

  // Includes the promises of non-members.
  std::map<MemberId, Promised> promised_;
  std::map<MemberId, Promised> raised_;  // The promises of Phase::kRaise.
  std::set<MemberId> refused_;
  std::set<MemberId> not_ready_;
  std::map<MemberId, SlotProto> slots_;  // Each member's slot at position_.
  Entry entry_;       // The entry being written at position_.
  std::string hash_;  // The hash of entry_.
  bool own_ = false;
  std::set<MemberId> accepted_;
  uint64_t duplicates_ = 0;    // Counted only by Bug::kDuplicateVotes.
  size_t mutated_quorum_ = 0;  // 0 unless MutateQuorum was called.
  // True if entry_ is chosen and the local acceptor will learn it next.
  bool chosen_ = false;
  // The hash of the entry at position_ - 1 if this ballot chose it, or empty.
  std::string previous_hash_;
  // For each member, one past its highest vote in this ballot.
  std::map<MemberId, uint64_t> acked_;
  std::optional<uint64_t> epoch_;
};

// What may be written at a position, given the members' slots there.
struct Decision {
  enum class Kind {
    kWait,    // More answers are needed.
    kFree,    // No value was or can be chosen at a lower ballot.
    kForced,  // `slot` may have been chosen.
  };
  Kind kind = Kind::kWait;
  const SlotProto* slot = nullptr;
  // Set with kWait if a phase-1 quorum has answered, but every known copy of
  // the value of this ballot is damaged.
  std::optional<Ballot> damaged;
};

// Applies the Paxos rule for selecting a value, extended for faulty disks: a
// damaged record never counts as "nothing was accepted". `members` is the size
// of the configuration. `slots` holds the members' answers, none of which is
// LEARNED or TRUNCATED.
Decision Decide(const std::map<MemberId, SlotProto>& slots, size_t members);

}  // namespace quorate::log

#endif  // QUORATE_CORE_LOG_PAXOS_PROPOSER_H_
