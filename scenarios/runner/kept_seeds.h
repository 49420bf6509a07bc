// The seeds that once failed, which are run again for ever:
// the seeds.txt beside their scenario.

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
  std::string story;
  uint64_t seed = 0;
  std::optional<ExtraFault> extra_fault;
  std::optional<sim::Plan> plan;  // of a run of the swarm
  std::string why;
};

// Lines as HowToKeep has them; those that begin with '#' are comments. Knobs
// that a plan does not name are tame: what is added later changes no run that
// was kept. The error names the line, and says what is wrong with it.
absl::StatusOr<std::vector<KeptSeed>> ParseKeptSeeds(absl::string_view text);

// For the report of a run that has failed: the line that keeps it.
// `extra_fault` is as in --extra_fault, or empty; `plan` is null for a story.
std::string HowToKeep(const Scenario& scenario, uint64_t seed,
                      const std::string& extra_fault, const sim::Plan* plan);
// Adds that to the failure, if there is one.
void SayHowToKeep(const Scenario& scenario, uint64_t seed,
                  const std::string& extra_fault, const sim::Plan* plan,
                  Outcome* outcome);

Outcome RunKeptSeed(const KeptSeed& kept);

}  // namespace quorate::scenarios

#endif  // QUORATE_SCENARIOS_RUNNER_KEPT_SEEDS_H_
