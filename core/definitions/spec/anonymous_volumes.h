// The volumes that a Compose file does not name, such as those for the VOLUMEs
// of an image. They lie below their service's id. As in Docker, each replica
// has its own, and replicas may share a host.

#ifndef QUORATE_CORE_DEFINITIONS_SPEC_ANONYMOUS_VOLUMES_H_
#define QUORATE_CORE_DEFINITIONS_SPEC_ANONYMOUS_VOLUMES_H_

#include "core/definitions/spec/service.h"

namespace quorate::marathon {

// Replica 1 omits this end of a name, so it keeps its data when the service is
// scaled up from one instance, or back.
inline constexpr char kReplicaSuffix[] = ".replica{{.Task.Slot}}";

// False if the replicas share a network namespace, if one of them may run
// twice, or if the service has another volume that allows only one writer.
bool MayReplicateVolumes(const RunSpec& spec);
// Gives each replica its own copy of the volumes that allow only one writer.
void ReplicateVolumes(Service& service);
// Does that if `spec` could not have its number of instances otherwise.
void ReplicateVolumesIfScaled(RunSpec& spec);
// True if the replicas have such copies, and also mount a volume together. All
// of those volumes are then on one host.
bool HasOwnAndCommonVolumes(const RunSpec& spec);

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_DEFINITIONS_SPEC_ANONYMOUS_VOLUMES_H_
