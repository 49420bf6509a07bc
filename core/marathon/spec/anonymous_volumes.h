// The volumes that a Compose file does not name, such as those for the VOLUMEs
// of an image. They lie below their service's id. As in Docker, each replica
// has its own, and replicas may share a host.

#ifndef QUORATE_CORE_MARATHON_SPEC_ANONYMOUS_VOLUMES_H_
#define QUORATE_CORE_MARATHON_SPEC_ANONYMOUS_VOLUMES_H_

#include "core/marathon/spec/service.h"

namespace quorate::marathon {

// Replica 1 omits this end of a name, so it keeps its data when the service is
// scaled up from one instance, or back.
inline constexpr char kReplicaSuffix[] = ".replica{{.Task.Slot}}";

// False if the replicas share a volume or a network namespace, or if one of
// them may run twice.
bool MayReplicateVolumes(const RunSpec& spec);
// Gives each replica its own copy of the service's volumes.
void ReplicateVolumes(Service& service);
// Does that if `spec` could not have its number of instances otherwise.
void ReplicateVolumesIfScaled(RunSpec& spec);

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_MARATHON_SPEC_ANONYMOUS_VOLUMES_H_
