// Runs a scenario with the variations that the flags request: a changed plan
// (--set) or an extra fault (--extra_fault).

#ifndef QUORATE_SCENARIOS_RUNNER_VARIATION_H_
#define QUORATE_SCENARIOS_RUNNER_VARIATION_H_

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "scenarios/runner/job.h"
#include "scenarios/runner/options.h"
#include "scenarios/scenario.h"

namespace quorate::scenarios {

// Checks that --set and --extra_fault are valid for `scenarios`, which are
// indexes into All().
absl::Status CheckVariation(const Options& options,
                            const std::vector<size_t>& scenarios);

struct Varied {
  Outcome outcome;
  // The scenario's number of steps; 0 with an extra fault.
  uint64_t steps = 0;
};

// Requires that CheckVariation has passed. `observer` may be null.
Varied RunVaried(const Job& job, const Options& options,
                 sim::WorldObserver* observer);

// Returns the flags that a replay needs besides the seed: "" or "
// --set=kill=0".
std::string FlagsOf(const Job& job, const Options& options);

// Like HowToKeep in kept_seeds.h. Returns "" if the extra fault's kind and
// target are unknown.
std::string HowToKeep(const Job& job, const Options& options);

// Returns the plan that `seed` draws, with --set applied.
absl::StatusOr<sim::Plan> PlanOf(const Scenario& scenario, uint64_t seed,
                                 const Options& options);

}  // namespace quorate::scenarios

#endif  // QUORATE_SCENARIOS_RUNNER_VARIATION_H_
