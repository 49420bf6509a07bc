// Decides when an instance on a silent host is replaced. The host may only be
// cut off, so the instance may still run beside its replacement.

#ifndef QUORATE_CORE_MARATHON_SPEC_LOST_HOSTS_H_
#define QUORATE_CORE_MARATHON_SPEC_LOST_HOSTS_H_

#include "core/marathon/spec/run_spec.h"

namespace quorate::marathon {

// What may start while the host is suspected, and not yet unreachable.
enum class EarlyReplacement {
  kNone,
  kWithinCapacity,  // As many replacements as maximumOverCapacity has room for.
  kAll,
};

// kNone for a definition with data, whatever its LostHostPolicy says.
EarlyReplacement EarlyReplacementOf(const RunSpec& spec);

// True if a replacement starts as soon as the host is unreachable.
bool IsReplacedWhenUnreachable(const RunSpec& spec);

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_MARATHON_SPEC_LOST_HOSTS_H_
