// Which container the kernel kills first when the machine runs out of memory.

#ifndef QUORATE_PROD_CONTAINERS_OOM_SCORE_H_
#define QUORATE_PROD_CONTAINERS_OOM_SCORE_H_

#include <sys/types.h>

#include "absl/status/status.h"
#include "io/isolation.h"

namespace quorate::prod {

// Raises the oom_score_adj of a new container's first process if the container
// may use more memory than it has requested: the smaller the request, the
// higher the score, as in Mesos. A container without memory limits of its own
// gets the score of the process `parent`, unless that is 0.
absl::Status AdjustOomScore(pid_t pid, const io::ContainerLimits& limits,
                            pid_t parent);

// With `unlimited_first`, a container that has a memory limit outlasts those
// that have none, whatever their sizes.
absl::Status AdjustOomScore(pid_t pid, const io::ContainerLimits& limits,
                            pid_t parent, bool unlimited_first);

}  // namespace quorate::prod

#endif  // QUORATE_PROD_CONTAINERS_OOM_SCORE_H_
