// A run as the flags want it: with a plan that is changed, or with a fault more
// than its story tells of.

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

// Whether --set and --extra_fault are understood by these, of All().
absl::Status CheckVariation(const Options& options,
                            const std::vector<size_t>& scenarios);

struct Varied {
  Outcome outcome;
  // Of the story as it is told; 0 with an extra fault.
  uint64_t steps = 0;
};

// CheckVariation has said yes. `spectator` may be null.
Varied RunVaried(const Job& job, const Options& options,
                 sim::WorldObserver* observer);

// What a replay needs beside the seed: "" or " --set=kill=0".
std::string FlagsOf(const Job& job, const Options& options);

// As HowToKeep of kept_seeds.h; empty when it is not known what exactly the
// extra fault was.
std::string HowToKeep(const Job& job, const Options& options);

// The plan of that seed, changed by --set.
absl::StatusOr<sim::Plan> PlanOf(const Scenario& scenario, uint64_t seed,
                                 const Options& options);

}  // namespace quorate::scenarios

#endif  // QUORATE_SCENARIOS_RUNNER_VARIATION_H_
