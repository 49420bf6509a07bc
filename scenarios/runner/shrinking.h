// Shrinks a failed swarm run: fewer faults, a smaller cluster, an earlier end.

#ifndef QUORATE_SCENARIOS_RUNNER_SHRINKING_H_
#define QUORATE_SCENARIOS_RUNNER_SHRINKING_H_

#include <chrono>
#include <functional>
#include <string>

#include "scenarios/runner/job.h"
#include "scenarios/runner/options.h"

namespace quorate::scenarios {

// Returns the report of the smallest run found that fails in the same way. Each
// attempt runs in its own process, and none continues long after `at_most`.
// `tick` is called periodically. No attempt starts once `may_go_on` returns
// false.
std::string ShrinkFailure(const Result& failed, const Options& options,
                          std::chrono::seconds at_most,
                          const std::function<void()>& tick,
                          const std::function<bool()>& may_go_on);

}  // namespace quorate::scenarios

#endif  // QUORATE_SCENARIOS_RUNNER_SHRINKING_H_
