// Explains the end of a container in which the kernel killed a process for lack
// of memory.

#ifndef QUORATE_CORE_AGENT_CONTAINERIZER_MEMORY_SHORTAGE_H_
#define QUORATE_CORE_AGENT_CONTAINERIZER_MEMORY_SHORTAGE_H_

#include <cstdint>

#include "core/agent/containerizer/containerizer.h"

namespace quorate::agent {

// The message names the largest of the other containers. Those of another role
// may belong to another team, so only the log has their names.
Termination HostOutOfMemory(const Containerizer& containerizer,
                            const Launch& victim, uint64_t peak_bytes);

// Whether the container has ended because of an OOM kill. A Compose service
// outlives the kill of a worker, so only a main process that was killed counts,
// or a shell or init that passes its child's kill on as the status 137.
bool EndedByOomKill(const Launch& launch, const io::ContainerExit& exit);

}  // namespace quorate::agent

#endif  // QUORATE_CORE_AGENT_CONTAINERIZER_MEMORY_SHORTAGE_H_
