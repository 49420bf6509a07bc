// The model of Swarm.Launches: what a task may ask for, what its container must
// get for that, and what a client may do with it. README.md has the language of
// the files in rules/.

#ifndef QUORATE_SCENARIOS_AGENT_LAUNCHES_RULES_H_
#define QUORATE_SCENARIOS_AGENT_LAUNCHES_RULES_H_

#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include "io/random.h"
#include "scenarios/agent/launches/facts.h"

namespace quorate::scenarios {

using Traits = std::set<std::string>;

// "verb text", or the fact "key verb text".
struct RuleLine {
  std::string place;  // "FILE:LINE"
  std::string key;
  std::string verb;
  std::string text;
};

using RuleLines = std::vector<const RuleLine*>;

struct DrawOdds {
  uint64_t feature_percent = 0;
  uint64_t refusal_percent = 0;
};

// Returns the lines of the rules for one task, and adds to its traits.
RuleLines DrawLaunch(io::Random& random, const DrawOdds& odds, Traits& traits);

// Returns the lines of an operation that fits a task with these traits.
RuleLines DrawOperation(io::Random& random, const Traits& traits);

// Replaces each name of `variables`, such as "$ID", with its value, in which
// it does the same.
std::string Expand(const std::string& text, const Facts& variables);

// Changes `expected` as the fact `line` says.
void ApplyFact(const RuleLine& line, const Facts& variables, Facts& expected);

// Returns "" if the fact `line` holds, and otherwise what is wrong.
std::string CheckFact(const RuleLine& line, const Facts& variables,
                      const Facts& actual);

}  // namespace quorate::scenarios

#endif  // QUORATE_SCENARIOS_AGENT_LAUNCHES_RULES_H_
