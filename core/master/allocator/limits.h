// The minimum size of an offer and the limits of offer filters.

#ifndef QUORATE_CORE_MASTER_ALLOCATOR_LIMITS_H_
#define QUORATE_CORE_MASTER_ALLOCATOR_LIMITS_H_

#include <cstddef>

#include "io/clock.h"

namespace quorate::allocator {

inline constexpr io::Duration kDefaultFilterDuration = std::chrono::seconds(5);
inline constexpr io::Duration kMaxFilterDuration = std::chrono::hours(24 * 365);
// The maximum number of filters of one framework and role on one agent.
inline constexpr size_t kMaxFiltersPerAgent = 32;

// An offer holds at least one of these.
inline constexpr double kMinOfferedCpus = 0.01;
inline constexpr double kMinOfferedMem = 32;

}  // namespace quorate::allocator

#endif  // QUORATE_CORE_MASTER_ALLOCATOR_LIMITS_H_
