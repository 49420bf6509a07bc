// Offer constraints: which agents a framework wants offers from, for one role.
//
// An agent qualifies if it satisfies all constraints of at least one group. A
// predicate on text holds for any attribute that is not text, so that the
// framework sees such agents and decides for itself.

#ifndef QUORATE_CORE_MASTER_OFFERS_CONSTRAINTS_H_
#define QUORATE_CORE_MASTER_OFFERS_CONSTRAINTS_H_

#include <functional>
#include <map>
#include <string>

#include "absl/status/statusor.h"
#include "core/protocol/api/scheduler.pb.h"

namespace quorate::master {

// Limits for all roles of a framework together.
inline constexpr size_t kMaxOfferConstraints = 20000;
inline constexpr size_t kMaxOfferConstraintBytes = 2 << 20;
inline constexpr size_t kMaxOfferRegexes = 1000;
// The memory that RE2 may use for one expression.
inline constexpr int64_t kMaxOfferRegexBytes = 64 << 10;

using AgentPredicate = std::function<bool(const mesos::v1::AgentInfo&)>;

// By role. InvalidArgument for constraints that are malformed, exceed a limit,
// or name a role that `framework` does not have.
absl::StatusOr<std::map<std::string, AgentPredicate>> CompileConstraints(
    const mesos::v1::scheduler::OfferConstraints& constraints,
    const mesos::v1::FrameworkInfo& framework);

}  // namespace quorate::master

#endif  // QUORATE_CORE_MASTER_OFFERS_CONSTRAINTS_H_
