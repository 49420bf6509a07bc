// Keeps each sidecar in the network namespace of an instance of its owner,
// which is a Compose service of the same project; see NetworkOwnerOf.
//
// A sidecar waits for such an instance, starts on its agent, and is replaced
// when it stops. Nothing is stored, because the two have the same address.

#ifndef QUORATE_CORE_MARATHON_ENGINE_RULES_SIDECARS_H_
#define QUORATE_CORE_MARATHON_ENGINE_RULES_SIDECARS_H_

#include <string>
#include <vector>

#include "core/marathon/state/state.h"
#include "core/protocol/api/mesos.pb.h"

namespace quorate::marathon {

std::vector<const Workload*> SidecarsOf(const State& state,
                                        const std::string& owner);

// The id of the owner if it has no instance to join, and otherwise "".
std::string AwaitedNetworkOwner(const State& state, const Workload& workload);
// The ids of the instances whose owner's instance has stopped.
std::vector<std::string> StrandedSidecars(const State& state,
                                          const Workload& workload);

// False if a sidecar would lack its owner on `agent`, or if an owner's sidecars
// would lack their volumes.
bool KeepsSidecarsTogether(const State& state, const RunSpec& spec,
                           const Agent& agent);

// In the launch of a sidecar, replaces the owner's name by the id of its task.
void JoinNetworkOwner(const State& state, const RunSpec& spec,
                      const Agent& agent, mesos::v1::Offer::Operation& launch);

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_MARATHON_ENGINE_RULES_SIDECARS_H_
