// Random operations of the registry.

#ifndef QUORATE_SIM_SWARMS_COMPONENTS_REGISTRY_OPERATIONS_H_
#define QUORATE_SIM_SWARMS_COMPONENTS_REGISTRY_OPERATIONS_H_

#include "core/coordination/registry/registry.pb.h"
#include "io/random.h"

namespace quorate::sim {

// Draws the kind and the fields from the message's descriptor, so that a new
// operation needs no code here. Strings and numbers have few values, so that
// operations often meet each other's agents, tokens and times.
registry::Operation DrawRegistryOperation(io::Random& random);

}  // namespace quorate::sim

#endif  // QUORATE_SIM_SWARMS_COMPONENTS_REGISTRY_OPERATIONS_H_
