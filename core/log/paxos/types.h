// The basic types of the protocol: ballots, entries, slots and quorums.

#ifndef QUORATE_CORE_LOG_PAXOS_TYPES_H_
#define QUORATE_CORE_LOG_PAXOS_TYPES_H_

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "core/log/paxos/log.pb.h"

namespace quorate::log {

// 16 random bytes, made when a directory is formatted, never reused.
using MemberId = std::string;

// A Paxos ballot; the higher one wins. Round 0 means no ballot.
struct Ballot {
  uint64_t round = 0;
  MemberId member;

  friend bool operator==(const Ballot& a, const Ballot& b) {
    return a.round == b.round && a.member == b.member;
  }
  friend bool operator!=(const Ballot& a, const Ballot& b) { return !(a == b); }
  friend bool operator<(const Ballot& a, const Ballot& b) {
    return std::tie(a.round, a.member) < std::tie(b.round, b.member);
  }
  friend bool operator>(const Ballot& a, const Ballot& b) { return b < a; }
  friend bool operator<=(const Ballot& a, const Ballot& b) { return !(b < a); }
};

inline Ballot FromProto(const BallotProto& proto) {
  return {proto.round(), proto.member()};
}
inline BallotProto ToProto(const Ballot& ballot) {
  BallotProto proto;
  proto.set_round(ballot.round);
  proto.set_member(ballot.member);
  return proto;
}

// Entries are large and pass between state machines and work queues, so they
// are shared and immutable.
using Entry = std::shared_ptr<const EntryProto>;

inline bool SameEntry(const EntryProto& a, const EntryProto& b) {
  if (a.type() != b.type() || a.payload_size() != b.payload_size()) {
    return false;
  }
  for (int i = 0; i < a.payload_size(); ++i) {
    if (a.payload(i) != b.payload(i)) return false;
  }
  return true;
}

inline std::vector<MemberId> MembersOf(const Config& config) {
  std::vector<MemberId> ids;
  for (const Member& member : config.members()) ids.push_back(member.id());
  return ids;
}
inline bool IsMember(const Config& config, const MemberId& id) {
  for (const Member& member : config.members()) {
    if (member.id() == id) return true;
  }
  return false;
}

// Whether the entry truncates the log. Only such an entry may use the reserve
// of a full disk.
bool FreesSpace(const EntryProto& entry);

// Returns a 16-byte hash that detects accidents, but not forgery.
std::string EntryHash(const EntryProto& entry);

// What a replica holds at a position that is not empty.
struct Slot {
  enum class State {
    kAccepted,
    kLearned,
    kFaulty,  // Accepted at `ballot`, but the entry is damaged.
  };
  State state = State::kAccepted;
  Ballot ballot;
  Entry entry;       // Null if the slot is faulty.
  std::string hash;  // The EntryHash of the accepted entry.
};

struct LearnedEntry {
  uint64_t position = 0;
  // The ballot at which the entry was accepted here; none if it was only
  // learned.
  Ballot ballot;
  Entry entry;
};

// What a replica knows of another one.
struct Seen {
  uint64_t incarnation = 0;
  uint64_t boot_nonce = 0;
  Ballot promised;
  // One past the highest position that the other replica voted for.
  uint64_t end = 0;
};

// A replica's state as recovered from its disk.
struct ReplicaState {
  Ballot promised;
  // Every position in [base, settled) is learned. Its record is in Storage,
  // except in the holes.
  uint64_t base = 0;
  uint64_t settled = 0;
  // Maps the begin of each range of damaged learned positions to its end.
  std::map<uint64_t, uint64_t> holes;
  // The non-empty positions at and above `settled`.
  std::map<uint64_t, Slot> slots;
  // The disk may have lost votes below this position: a position in [settled,
  // lost_votes_below) that is not in `slots` may have been accepted.
  uint64_t lost_votes_below = 0;
  // The lost votes were cast under this promise or a lower one.
  Ballot lost_votes_promise;
  // True if the reserve file is used up and there is no space for a new one.
  bool disk_full = false;
  std::map<MemberId, Seen> seen;
};

// Writes that must reach the disk together, the promise before the slots.
struct DurableWrite {
  uint64_t number = 0;
  std::optional<Ballot> promised;
  std::map<uint64_t, Slot> accepted;
  std::map<MemberId, Seen> seen;
  // Earlier votes at the positions of `accepted`, without their entries. They
  // are not written, but count once the later votes are durable.
  std::vector<std::pair<uint64_t, Slot>> superseded;

  bool empty() const {
    return !promised.has_value() && accepted.empty() && seen.empty();
  }
};

// The size of a phase-2 quorum, whose votes make a value chosen.
inline size_t WriteQuorum(size_t members) { return members / 2 + 1; }
// The size of a phase-1 quorum, which intersects every phase-2 quorum.
inline size_t PromiseQuorum(size_t members) {
  return members - WriteQuorum(members) + 1;
}

// Why the log makes no progress, and what an operator can do about it.
struct Explanation {
  std::string why;     // Empty if the log makes progress.
  std::string remedy;  // Empty if the operator can only wait.
};

// A message to one member. It may be sent only when the durable write with this
// number, and all before it, have reached the disk.
struct Outgoing {
  MemberId to;
  LogMessage message;
  uint64_t after_write = 0;
};

}  // namespace quorate::log

#endif  // QUORATE_CORE_LOG_PAXOS_TYPES_H_
