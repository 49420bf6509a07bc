// What a definition names, and the cluster is known to lack.

#ifndef QUORATE_CORE_MARATHON_STATE_SHORTAGES_H_
#define QUORATE_CORE_MARATHON_STATE_SHORTAGES_H_

#include <string>

#include "core/marathon/state/state.h"

namespace quorate::marathon {

// Names the fixed host ports of `spec` that no agent has, with the remedy, as a
// clause. Empty if there are none.
std::string MissingPortsText(const State& state, const RunSpec& spec);

// False for a secret outside the scope of `spec`, so that no team learns which
// secrets another has.
bool LacksSecret(const State& state, const RunSpec& spec,
                 const std::string& source);
// A sentence with the remedy.
std::string MissingSecretText(const std::string& source);

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_MARATHON_STATE_SHORTAGES_H_
