// The guarantees and limits of a top-level role together with its descendants.

#ifndef QUORATE_CORE_MASTER_ALLOCATOR_QUOTA_H_
#define QUORATE_CORE_MASTER_ALLOCATOR_QUOTA_H_

#include <cstdint>
#include <map>
#include <string>

namespace quorate::allocator {

// Scalar resources by name, in thousandths (ToMillis in core/resources).
using Scalars = std::map<std::string, int64_t>;

struct Quota {
  // These amounts are withheld from other roles until the role has them. No
  // guarantee exceeds its limit.
  Scalars guarantees;
  // A resource that is not named is unlimited; a limit of 0 allows none.
  Scalars limits;

  bool empty() const { return guarantees.empty() && limits.empty(); }
  friend bool operator==(const Quota&, const Quota&) = default;
};

}  // namespace quorate::allocator

#endif  // QUORATE_CORE_MASTER_ALLOCATOR_QUOTA_H_
