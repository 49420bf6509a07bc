// Orders leader terms. Only commands of the newest term are accepted.

#ifndef QUORATE_CORE_PROTOCOL_WIRE_LEADER_TERM_H_
#define QUORATE_CORE_PROTOCOL_WIRE_LEADER_TERM_H_

#include <cstdint>
#include <optional>
#include <string>

#include "absl/strings/string_view.h"
#include "core/protocol/wire/agent.pb.h"

namespace quorate::wire {

// The header in which the leading master sends its term to a subscribing
// framework. A client that has seen a newer term of the cluster disconnects.
inline constexpr absl::string_view kTermHeader = "Quorate-Reign";

// The text form of a term is "<cluster id in hex>/<generation>/<epoch>".
std::string TermText(const LeaderTerm& term);
std::optional<LeaderTerm> ParseTerm(absl::string_view text);

// Returns true if both terms belong to one cluster and `a` precedes `b`.
bool IsOlder(const LeaderTerm& a, const LeaderTerm& b);
// Tells an operator why `term` is refused by a process that has accepted the
// later term `newest`.
std::string DescribeStaleTerm(const LeaderTerm& term, const LeaderTerm& newest);
// What to do if a restored log has a generation below `accepted`.
std::string StaleGenerationRemedy(uint32_t accepted);
bool IsEarlier(const Launch& a, const Launch& b);

}  // namespace quorate::wire

#endif  // QUORATE_CORE_PROTOCOL_WIRE_LEADER_TERM_H_
