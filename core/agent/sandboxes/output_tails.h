// The output of a task that has failed on a full disk explains the failure, so
// its end outlasts the rest of the sandbox.

#ifndef QUORATE_CORE_AGENT_SANDBOXES_OUTPUT_TAILS_H_
#define QUORATE_CORE_AGENT_SANDBOXES_OUTPUT_TAILS_H_

#include <cstddef>
#include <string>

#include "io/disk.h"

namespace quorate::agent {

inline constexpr size_t kOutputTailBytes = 32 << 10;

// Removes all but the ends of stdout and stderr, and needs no free space.
// Returns false if there is no output or a step fails; the caller should then
// remove the whole sandbox.
bool ReduceToOutputTails(io::Disk& disk, const std::string& sandbox);

}  // namespace quorate::agent

#endif  // QUORATE_CORE_AGENT_SANDBOXES_OUTPUT_TAILS_H_
