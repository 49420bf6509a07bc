// What a framework or an operator may ask for in an operation, beyond the rules
// of core/resources/operations.h. Pure.

#ifndef QUORATE_CORE_MASTER_TASKS_OPERATION_VALIDATION_H_
#define QUORATE_CORE_MASTER_TASKS_OPERATION_VALIDATION_H_

#include <cstddef>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "core/master/state/cluster.h"

namespace quorate::master {

inline constexpr size_t kMaxOperationBytes = 256 << 10;
// The operations of one framework on one agent that are not acknowledged. The
// agent stores them, and lists them all when it registers.
inline constexpr size_t kMaxOpenOperations = 1000;
inline constexpr size_t kMaxOpenOperationBytes = 4 << 20;

// A copy with only the fields of its type, and with resources in the refined
// form and without allocation marks. InvalidArgument for invalid resources.
absl::StatusOr<mesos::v1::Offer::Operation> Normalized(
    const mesos::v1::Offer::Operation& operation);

// The following take a normalized operation.

// InvalidArgument unless new reservations and volumes name `principal`. An
// empty principal may name any.
absl::Status ValidatePrincipal(const mesos::v1::Offer::Operation& operation,
                               const std::string& principal);

// InvalidArgument unless the framework may do this with an offer for `role`.
absl::Status ValidateForFramework(const mesos::v1::Offer::Operation& operation,
                                  const Framework& framework,
                                  const std::string& role);

// InvalidArgument if the agent lacks a capability; ResourceExhausted if it has
// too many open operations of the framework, which is empty for an operator.
absl::Status ValidateForAgent(const mesos::v1::Offer::Operation& operation,
                              const Agent& agent,
                              const std::string& framework_id);

// ResourceExhausted if an agent with these resources could not register.
absl::Status ValidateTotal(const Resources& total);

}  // namespace quorate::master

#endif  // QUORATE_CORE_MASTER_TASKS_OPERATION_VALIDATION_H_
