// Decides whether a history lacks a change that a witness has seen committed.
//
// Paxos cannot notice that the disks of a whole quorum were reverted, but the
// cluster remembers: agents store the latest usage mark of each leader
// (core/protocol/witness), and members keep what they have learned. One process
// writes into one history only, so a history has a change exactly if it has a
// mark of the same process at that position or later.
//
// A leader that lacks a change records that in the log. From then on, no
// replica lets its application lead, until an operator accepts the loss or a
// member returns with the change (rivalry.h).
//
// The rule raises no alarm unless a committed entry is lost. It misses:
//
// * entries that no user's request has caused, except for an election of the
//   masters that an agent has seen;
// * a change whose witnesses are all gone, or were reverted too. A member that
//   loses power may forget what it has learned since its last checkpoint;
// * a change that is older than the marks that a history keeps (kMaxMarks);
// * a revert of a process with its memory, once that process has written a mark
//   at a later position.
//
// A replica of release 3.5 ignores these records, and its truncations drop
// them.

#ifndef QUORATE_CORE_LOG_PAXOS_MISSING_CHANGES_H_
#define QUORATE_CORE_LOG_PAXOS_MISSING_CHANGES_H_

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "core/log/paxos/types.h"
#include "core/protocol/witness/changes.pb.h"

namespace quorate::log {

// Returns what a witness may be told of a history that is learned below
// `learned_upto`, or nothing unless its last mark is a change. The caller adds
// the log's id.
std::optional<witness::Change> LatestChange(const Usage& usage,
                                            uint32_t generation,
                                            uint64_t learned_upto);

// The rule, for a change of the same log. A force or a restore has accepted all
// losses of the generations before it.
bool Lacks(const Usage& usage, uint32_t generation,
           const witness::Change& change);

// Whether the history provably has the change. One that is too old, or whose
// loss is accepted, is neither had nor lacked.
bool HasChange(const Usage& usage, uint32_t generation,
               const witness::Change& change);

// Returns the changes that the history is on record as lacking, and whose loss
// is not accepted.
std::vector<witness::Change> MissingChanges(const Usage& usage,
                                            uint32_t generation);

// Returns, for example, "it lacks a change that host-2 has seen (PUT
// /v2/apps/db at 2026-01-01T00:00:00Z), and maybe others".
std::string DescribeMissing(const std::vector<witness::Change>& missing);

}  // namespace quorate::log

#endif  // QUORATE_CORE_LOG_PAXOS_MISSING_CHANGES_H_
