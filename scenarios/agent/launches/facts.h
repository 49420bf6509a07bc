// Flat descriptions of what the swarm observes, which its rules can compare:
// {"root": {"readonly": true}} becomes the fact "root.readonly" = "true".

#ifndef QUORATE_SCENARIOS_AGENT_LAUNCHES_FACTS_H_
#define QUORATE_SCENARIOS_AGENT_LAUNCHES_FACTS_H_

#include <map>
#include <string>

#include "absl/strings/string_view.h"
#include "core/base/json/value.h"

namespace quorate::scenarios {

using Facts = std::map<std::string, std::string>;

// Adds the members of `value` below `key`. The scalars of an array are joined
// by spaces. Its objects are named by their id, or else by their index.
void AddFacts(const json::Value& value, const std::string& key, Facts& facts);

// Likewise for the configuration of an OCI runtime or a CNI plugin. Each object
// in an array becomes one fact, and sets are sorted.
void AddConfiguration(const json::Value& value, const std::string& key,
                      Facts& facts);

// Adds `word` to a sorted set of words, or removes it.
void ChangeWords(std::string& words, absl::string_view word, bool add);

// Describes the facts that differ. The expected value "?" matches any other.
std::string DifferenceOf(const Facts& expected, const Facts& actual);

}  // namespace quorate::scenarios

#endif  // QUORATE_SCENARIOS_AGENT_LAUNCHES_FACTS_H_
