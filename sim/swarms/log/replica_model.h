// What a replica's storage was given and what it has acknowledged, and so what
// it must show at its next start.

#ifndef QUORATE_SIM_SWARMS_LOG_REPLICA_MODEL_H_
#define QUORATE_SIM_SWARMS_LOG_REPLICA_MODEL_H_

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <utility>

#include "core/log/storage/storage.h"

namespace quorate::sim {

// The damage since the last start. None of it permits a vote that is missing
// without a trace, or a wrong entry.
enum class Harm {
  kNone,
  kJournalSector,  // It may cost peer history, and the entries of a large
                   // write.
  kJournal,        // It may cost peer history, and votes.
  kRecords,        // It may cost any entry, but no vote's identifier.
};

// A value that only grows. After a failed write the disk may hold either.
template <typename Value>
struct Growing {
  bool Admits(const Value& found) const {
    return acknowledged <= found && found <= attempted;
  }
  void Acknowledge() { acknowledged = attempted; }

  Value acknowledged{};
  Value attempted{};
};

// Returns the record of a peer's history with this serial number.
log::Seen NumberedHistory(const log::MemberId& peer, uint64_t number);

struct ReplicaModel {
  using VoteId = std::pair<uint64_t, log::Ballot>;

  // Returns what is wrong with the state that a start has found, or "".
  std::string Judge(const log::ReplicaState& state, Harm harm) const;
  // The replica relies on that state from now on, so no later start may lose
  // it.
  void Adopt(const log::ReplicaState& state);
  // Returns what is wrong with a read and a scrub of [begin, end), or "".
  std::string JudgeRecords(log::Storage& storage, uint64_t begin, uint64_t end,
                           size_t max_bytes) const;
  // Returns the end of the positions that are learned or damaged.
  uint64_t Frontier() const;
  // Returns the votes from the frontier on, as an acceptor passes them to a
  // checkpoint.
  std::map<uint64_t, log::Slot> Unsettled() const;

  Growing<log::Ballot> promise;
  Growing<uint64_t> base;
  std::map<log::MemberId, Growing<uint64_t>> histories;
  uint64_t settled = 0;
  uint64_t lost_votes_below = 0;

  // Every vote and every learned entry that the storage was ever given.
  std::map<VoteId, log::Entry> proposed;
  std::map<uint64_t, log::Entry> chosen;
  // The votes of writes that the journal may have stored only once.
  std::set<VoteId> large;
  // The ballot of the latest vote that Apply has acknowledged, by position.
  std::map<uint64_t, log::Ballot> acknowledged;
  // The votes that the running replica knows of.
  std::map<uint64_t, log::Slot> held;
  // The positions whose learned entries are readable, and those of them that
  // are durable.
  std::set<uint64_t> learned;
  std::set<uint64_t> stored;
};

}  // namespace quorate::sim

#endif  // QUORATE_SIM_SWARMS_LOG_REPLICA_MODEL_H_
