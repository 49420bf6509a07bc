// The operations of several steps that move instances and volumes, or that
// follow a deployment.

#ifndef QUORATE_CORE_MARATHON_OPERATIONS_PARTS_H_
#define QUORATE_CORE_MARATHON_OPERATIONS_PARTS_H_

#include "core/marathon/engine/extension.h"
#include "core/marathon/operations/evacuations.h"
#include "core/marathon/operations/operations.h"

namespace quorate::marathon {

struct VolumeParts;

struct OperationParts {
  // `volumes` outlives this object.
  OperationParts(const EngineParts& engine, VolumeParts& volumes);

  Evacuations evacuations;
  StoredOperations stored;
};

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_MARATHON_OPERATIONS_PARTS_H_
