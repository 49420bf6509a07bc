// The record of what users have done with a history, and the comparison of two
// such records.
//
// A leader writes a Mark before the entries of a user's request. One process
// writes into one history only, so two histories that have marks of the same
// process are equal up to the earlier of those marks. The last mark of each
// process therefore suffices to tell which history was used since their fork.

#ifndef QUORATE_CORE_LOG_PAXOS_USAGE_H_
#define QUORATE_CORE_LOG_PAXOS_USAGE_H_

#include <cstdint>
#include <string>

#include "core/log/paxos/types.h"

namespace quorate::log {

inline constexpr int kMaxMarks = 48;
inline constexpr int kMaxRecordedLeaders = 16;
inline constexpr size_t kMaxRequestBytes = 80;
// A history keeps this many missing changes, and as many accepted ones.
inline constexpr int kMaxLosses = 32;

// Adds what the entry at `position` says about the use of its history.
void RecordUsage(uint64_t position, const EntryProto& entry, Usage& usage);
// Returns an empty mark if there is none.
const Usage::Mark& LastMark(const Usage& usage);
bool IsUsage(const Usage& usage);
// Whether the term has ended between the mark and the change behind it.
bool IsCutOff(const Usage::Mark& mark);
// Whether `usage` has the last mark of every process that has written one at
// `position` or later.
bool KnowsAllMarksFrom(const Usage& usage, uint64_t position);

// Whether the history `other`, which is learned below `learned_upto`, provably
// has another entry in the place of the last mark of `own`.
bool LacksLastMark(const Usage& other, uint64_t learned_upto, const Usage& own);

// What has happened in one history since its fork from another one.
struct Use {
  uint64_t changes = 0;  // By users.
  bool moved = false;    // The operator has said that its host has moved.
  bool is_copy = false;  // The operator has last said that it is a copy.
};
// Sums over the logs of `own`. All changes count in a log that the other host
// does not have. If that host's log has only not answered, the fork is unknown,
// and only changes after a move count.
Use UseSinceFork(const Standing& own, const Standing& other);
// Whether that process has led the history.
bool HasLed(uint64_t boot_nonce, const Usage& usage);

// Returns, for example, "PUT /v2/apps/db at 2026-01-01T00:00:00Z".
std::string DescribeRequest(const std::string& request, int64_t time);
// Says which changes would be lost with `own`, as in "only it has 2 changes by
// users; the latest: ...". `other` is empty if nothing is known of it.
std::string DescribeOwnChanges(const Standing& own, const Standing& other);

}  // namespace quorate::log

#endif  // QUORATE_CORE_LOG_PAXOS_USAGE_H_
