// Whose commands count: those of the newest reign.

#ifndef QUORATE_CORE_WIRE_LEADER_TERM_H_
#define QUORATE_CORE_WIRE_LEADER_TERM_H_

#include <optional>
#include <string>

#include "absl/strings/string_view.h"
#include "core/wire/agent.pb.h"

namespace quorate::wire {

// With it a master that leads says so to a framework that subscribes; a client
// that has seen a newer reign of the cluster leaves.
inline constexpr absl::string_view kTermHeader = "Quorate-Reign";

// "<cluster id in hex>/<generation>/<epoch>".
std::string TermText(const LeaderTerm& term);
std::optional<LeaderTerm> ParseTerm(absl::string_view text);

// Of the same cluster, and before.
bool IsOlder(const LeaderTerm& a, const LeaderTerm& b);
bool IsEarlier(const Launch& a, const Launch& b);

}  // namespace quorate::wire

#endif  // QUORATE_CORE_WIRE_LEADER_TERM_H_
