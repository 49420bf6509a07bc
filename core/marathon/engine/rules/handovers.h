// A deployment may move a published port or a host name from one service to
// another. The first keeps that route until the second answers there, whatever
// the order of their steps.

#ifndef QUORATE_CORE_MARATHON_ENGINE_RULES_HANDOVERS_H_
#define QUORATE_CORE_MARATHON_ENGINE_RULES_HANDOVERS_H_

#include "core/marathon/state/state.h"

namespace quorate::marathon {

// The definition of `workload` that has the routes, if these must also lead to
// the instances of the definition without them. Otherwise null.
RunSpecPtr DefinitionWithKeptRoutes(const State& state,
                                    const Workload& workload);

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_MARATHON_ENGINE_RULES_HANDOVERS_H_
