// Offer operations that convert resources: RESERVE, UNRESERVE, CREATE, DESTROY,
// GROW_VOLUME and SHRINK_VOLUME. Pure; master and agent compute the same
// result.
//
//   absl::StatusOr<Resources> after = ApplyOperation(total, operation);
//
// Allocation marks in an operation are ignored, and no result has any. These
// functions do not check whether a role or principal may ask for an operation.

#ifndef QUORATE_CORE_RESOURCES_OPERATIONS_H_
#define QUORATE_CORE_RESOURCES_OPERATIONS_H_

#include "absl/status/statusor.h"
#include "core/protocol/api/mesos.pb.h"
#include "core/resources/resources.h"

namespace quorate {

inline constexpr int kMaxResourcesPerOperation = 1000;

// An operation replaces `consumed` with `converted`. The two differ only in
// their reservations and volumes, never in quantity.
struct Conversion {
  Resources consumed;
  Resources converted;
};

// InvalidArgument if the operation is malformed or is none of the six above.
absl::StatusOr<Conversion> ConversionOf(
    const mesos::v1::Offer::Operation& operation);

// FailedPrecondition if `total` lacks the consumed resources, AlreadyExists if
// a role would have two volumes with one id.
absl::StatusOr<Resources> ApplyConversion(const Resources& total,
                                          const Conversion& conversion);

// ConversionOf, then ApplyConversion.
absl::StatusOr<Resources> ApplyOperation(
    const Resources& total, const mesos::v1::Offer::Operation& operation);

// `resources` with all volumes destroyed and all dynamic reservations removed.
// No operation changes this value.
Resources WithoutOperations(const Resources& resources);

Resources PersistentVolumes(const Resources& resources);

// InvalidArgument unless each persistent volume among the resources of a task
// or executor names a path inside the sandbox, and no other source.
absl::Status ValidateVolumeMounts(const Resources::Protos& resources);

}  // namespace quorate

#endif  // QUORATE_CORE_RESOURCES_OPERATIONS_H_
