// A ZooKeeper that no retry can reach, for Swarm.Election.

#ifndef QUORATE_SIM_SWARMS_COMPONENTS_REFUSING_ZOOKEEPER_H_
#define QUORATE_SIM_SWARMS_COMPONENTS_REFUSING_ZOOKEEPER_H_

#include "core/coordination/election/group.h"
#include "io/random.h"
#include "sim/world/machine.h"

namespace quorate::sim {

// Starts a lookup of the cluster record or a detector on `host`. Either the
// client library refuses its options, or the servers refuse its credentials.
// The run fails unless the program exits and names that cause.
void CheckRefusedClient(Host& host, const election::GroupOptions& group,
                        io::Random& random);

}  // namespace quorate::sim

#endif  // QUORATE_SIM_SWARMS_COMPONENTS_REFUSING_ZOOKEEPER_H_
