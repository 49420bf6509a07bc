// Mutations (deliberate bugs), each with a scenario that must detect it. They
// show that the checkers work.

#ifndef QUORATE_SCENARIOS_TOOLS_MUTATIONS_H_
#define QUORATE_SCENARIOS_TOOLS_MUTATIONS_H_

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "core/base/mutation.h"

namespace quorate::scenarios {

struct Mutation {
  using Knobs = std::array<const char*, 2>;  // Unused entries are null.

  Bug bug;
  const char* name;
  const char* scenario;  // The scenario that detects the mutation soonest.
  const char* sees;      // A substring of the expected failure.
  Knobs knobs = {};      // The knobs of a swarm that expose the mutation.
};

const std::vector<Mutation>& Mutations();
// Returns the mutation with this name, or null.
const Mutation* FindMutation(absl::string_view name);

// Returns NAME if `argument` is --mutation=NAME.
std::optional<std::string> ParseMutationFlag(absl::string_view argument);

// Whether the plan that `seed` draws enables all of the mutation's knobs.
bool HasKnobs(const Mutation& mutation, uint64_t seed);

struct Verdict {
  // The first seed that detected the mutation; nullopt if it survived.
  std::optional<uint64_t> seed;
  // The first line of the failure, or why the search failed.
  std::string finding;
};

// Runs the mutation's scenario with the mutation enabled, from seed 1 on. A
// failure other than the expected one does not count. A seed that also fails
// without the mutation ends the search unsuccessfully. Seeds without the
// mutation's knobs are not run, but count towards `max_seeds`.
Verdict Hunt(const Mutation& mutation, uint64_t max_seeds);

}  // namespace quorate::scenarios

#endif  // QUORATE_SCENARIOS_TOOLS_MUTATIONS_H_
