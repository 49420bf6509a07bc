// Regression seeds: runs that once failed and are replayed by every test run.
// They are listed in the seeds.txt beside their scenario.

#ifndef QUORATE_SCENARIOS_RUNNER_KEPT_SEEDS_H_
#define QUORATE_SCENARIOS_RUNNER_KEPT_SEEDS_H_

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "scenarios/runner/extra_fault.h"

namespace quorate::scenarios {

struct KeptSeed {
  std::string scenario;  // The name of the scenario.
  uint64_t seed = 0;
  std::optional<ExtraFault> extra_fault;
  std::optional<sim::Plan> plan;  // Set only for a swarm.
  std::string why;
};

// Parses lines in the format of HowToKeep; lines that begin with '#' are
// comments. Knobs that a plan omits get their harmless value, so a knob added
// later changes no kept run. An error names the line and the problem.
absl::StatusOr<std::vector<KeptSeed>> ParseKeptSeeds(absl::string_view text);

// Returns the seeds.txt line for a failed run, with instructions. `extra_fault`
// is a value of --extra_fault, or empty; `plan` is null for a scripted
// scenario.
std::string HowToKeep(const Scenario& scenario, uint64_t seed,
                      const std::string& extra_fault, const sim::Plan* plan);
// Appends HowToKeep to the failure in `outcome`, if there is one.
void SayHowToKeep(const Scenario& scenario, uint64_t seed,
                  const std::string& extra_fault, const sim::Plan* plan,
                  Outcome* outcome);

Outcome RunKeptSeed(const KeptSeed& kept);

}  // namespace quorate::scenarios

#endif  // QUORATE_SCENARIOS_RUNNER_KEPT_SEEDS_H_
