// The rules for an app whose replicas have volumes of their own: each replica
// has another host, and only as many stop as the upgradeStrategy allows.

#ifndef QUORATE_CORE_MARATHON_ENGINE_VOLUMES_REPLICAS_H_
#define QUORATE_CORE_MARATHON_ENGINE_VOLUMES_REPLICAS_H_

#include <string>
#include <vector>

#include "absl/status/status.h"
#include "core/definitions/spec/named_mounts.h"
#include "core/marathon/state/state.h"

namespace quorate::marathon {

// The indexes of `spec` that need an instance, in ascending order.
std::vector<int> VacantReplicas(const Workload& workload, const RunSpec& spec);

// True if other replicas than `index` leave no place on the host of `agent`.
// Those that were scaled away count, as do those that are moving there.
bool IsTakenByOtherReplicas(const State& state, const RunSpec& spec, int index,
                            const Agent& agent);

// True if a replica of some app should run on this volume.
bool IsReplicaVolume(const State& state, const std::string& volume);
// The app that runs one of several replicas on `volume`, or null.
RunSpecPtr ReplicatedUserOf(const State& state, const std::string& volume);
// The same for advice. An app that is being removed runs on, but takes no
// command, so this leaves it out.
RunSpecPtr ReplaceableUserOf(const State& state, const std::string& volume);
// True unless the replica that has `volume` should run, and is not available.
bool ReplicaServes(const Workload& workload, const std::string& volume);
// True if an app cannot do without the replica that has `volume` just now.
bool CoversForAnotherReplica(const State& state, const std::string& volume);

// True if the replicas of `spec` each have volumes of their own, and no others.
bool HasSeparateReplicas(const RunSpec& spec);
// The current copies of its replicas' volumes, by name. They include those of
// replicas that were scaled away.
std::vector<const VolumeCopy*> CopiesOfReplicas(const State& state,
                                                const RunSpec& spec);
// True if the master has removed the agent, or has given up waiting for it.
bool IsLostAgent(const State& state, const Agent& agent);
// True if the replicas that should run have volumes, and only on such agents.
bool HasLostAllReplicas(const State& state, const RunSpec& spec);
// The advice for that case.
std::string AdviceForLostReplicas(const std::string& app_id);

// Whether the other replicas can fill an empty one in the place of `index`.
absl::Status CheckReplaceable(const Workload& workload, int index);

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_MARATHON_ENGINE_VOLUMES_REPLICAS_H_
