// Runs one input of the fuzz target `log` on whole replicas: the node, its
// Paxos machines and its storage, on simulated disks.
//
// An input is a sequence of steps of equal size, so that a mutation of one step
// leaves the meaning of the others unchanged. The first step chooses the
// cluster's settings and how the run ends. After the last step, a majority is
// healed and must make progress. Then everything is healed.

#ifndef QUORATE_FUZZ_REPLICA_STEPS_H_
#define QUORATE_FUZZ_REPLICA_STEPS_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>

#include "absl/strings/string_view.h"

namespace quorate::fuzz {

inline constexpr size_t kStepBytes = 5;
inline constexpr size_t kMaxSteps = 80;

// What RunSteps checks and what it leaves out, for the user.
extern const char kLogProperties[];

struct Counts {
  uint64_t inputs = 0;
  uint64_t elections = 0;
  uint64_t commits = 0;
  uint64_t crashes = 0;
  uint64_t changes = 0;  // Of the members.
};

// Returns the violated property, if any. With `narrates`, it prints a
// transcript to the standard output.
std::optional<std::string> RunSteps(absl::string_view input, Counts& counts,
                                    bool narrates);

}  // namespace quorate::fuzz

#endif  // QUORATE_FUZZ_REPLICA_STEPS_H_
