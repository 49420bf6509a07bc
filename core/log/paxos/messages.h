// Validates the messages of other replicas. The state machines see only valid
// messages and rely on that.

#ifndef QUORATE_CORE_LOG_PAXOS_MESSAGES_H_
#define QUORATE_CORE_LOG_PAXOS_MESSAGES_H_

#include <cstddef>
#include <cstdint>
#include <string>

#include "absl/strings/string_view.h"
#include "core/log/paxos/types.h"

namespace quorate::log {

inline constexpr size_t kMemberIdBytes = 16;
inline constexpr size_t kHashBytes = 16;
inline constexpr int kMaxMembers = 19;
inline constexpr size_t kMaxReasonBytes = 256;
inline constexpr int kMaxRemoved = 2 * kMaxMembers;
// Rounds and positions stay below this, so that adding to one cannot overflow.
inline constexpr uint64_t kMaxNumber = uint64_t{1} << 62;

// Returns false if `bytes` do not parse, or if the message lacks a field that
// its type needs or has an invalid id, ballot, position or member.
bool ParseMessage(absl::string_view bytes, LogMessage* message);

// Returns true if `config` has a window of 1 and between one and kMaxMembers
// distinct members, sorted so that each set has a single encoding.
bool IsConfig(const Config& config);

// Abbreviates an id for messages to operators.
std::string ShortId(const MemberId& id);

}  // namespace quorate::log

#endif  // QUORATE_CORE_LOG_PAXOS_MESSAGES_H_
