// Agents are witnesses of the replicated logs, so that a leader notices when
// its disks were reverted (core/log/paxos/missing_changes.h).
//
// The leader of each log publishes its latest change by a user. The master
// passes that to all agents, which store it, and report what they have stored
// whenever they register. The master checks its own log against such a report,
// and passes the rest to the frameworks that own the other logs.

#ifndef QUORATE_CORE_PROTOCOL_WITNESS_CHANGES_H_
#define QUORATE_CORE_PROTOCOL_WITNESS_CHANGES_H_

#include <cstddef>

#include "absl/strings/string_view.h"
#include "core/protocol/witness/changes.pb.h"

namespace quorate::witness {

// The executor id of MESSAGE calls and events with an empty agent id, whose
// data is a Changes. A call publishes. An event reports what others have seen,
// and precedes all events about the agent that has reported it.
inline constexpr char kChannel[] = "quorate/seen-changes";

// An agent remembers this many leaders of each owner, and of this many owners.
inline constexpr int kLeadersPerOwner = 4;
inline constexpr int kMaxOwners = 16;
inline constexpr size_t kMaxTextBytes = 255;

// An agent also knows the latest epoch of the masters. Its master states that
// as a change of no process, whose mark is the epoch.
inline bool IsElection(const Change& change) { return !change.has_process(); }

// Whether the two are of one leader, and `later` is at least as late.
bool Covers(const Change& later, const Change& earlier);

// Adds `change` in the place of an earlier one of its leader, and forgets the
// leaders beyond the limits. Returns false if `known` covers it already.
bool Add(const Change& change, Changes& known,
         int leaders_per_owner = kLeadersPerOwner);

// Returns no changes if the bytes are malformed or exceed a limit.
Changes Parse(absl::string_view bytes);

}  // namespace quorate::witness

#endif  // QUORATE_CORE_PROTOCOL_WITNESS_CHANGES_H_
