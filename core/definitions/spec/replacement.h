// Decides whether a new definition needs new instances.

#ifndef QUORATE_CORE_DEFINITIONS_SPEC_REPLACEMENT_H_
#define QUORATE_CORE_DEFINITIONS_SPEC_REPLACEMENT_H_

#include "core/definitions/spec/run_spec.h"

namespace quorate::marathon {

// For a Compose service, true only if its containers would differ: running
// instances adopt new policies, routes, dependencies and labels. For any other
// app or pod, every change but that of `instances` counts, as in Marathon.
bool NeedsNewInstances(const RunSpec& before, const RunSpec& after);

// Two stored versions of a definition with the same result differ at most in
// `instances`.
Version SettingsVersionOf(const RunSpec& spec);

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_DEFINITIONS_SPEC_REPLACEMENT_H_
