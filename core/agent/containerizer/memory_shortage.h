// Explains the end of a container that was killed for its host's lack of
// memory.

#ifndef QUORATE_CORE_AGENT_CONTAINERIZER_MEMORY_SHORTAGE_H_
#define QUORATE_CORE_AGENT_CONTAINERIZER_MEMORY_SHORTAGE_H_

#include <cstdint>

#include "core/agent/containerizer/containerizer.h"

namespace quorate::agent {

// The message names the largest of the other containers. Those of another role
// may belong to another team, so only the log has their names.
Termination HostOutOfMemory(const Containerizer& containerizer,
                            const Launch& victim, uint64_t peak_bytes);

}  // namespace quorate::agent

#endif  // QUORATE_CORE_AGENT_CONTAINERIZER_MEMORY_SHORTAGE_H_
