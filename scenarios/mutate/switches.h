// The run-time switches of the mutants that `./dev mutate` writes into a copy
// of the sources. No program that ships links this.

#ifndef QUORATE_SCENARIOS_MUTATE_SWITCHES_H_
#define QUORATE_SCENARIOS_MUTATE_SWITCHES_H_

#include <string>

// Returns `mutant` if mutant `number` is enabled, and otherwise `original`.
// A mutated file declares this itself, so that no header changes.
extern "C" bool QuorateSwitch(int number, bool mutant, bool original);

namespace quorate::mutate {

// Enables one mutant, or none with 0.
void EnableMutant(int number);

// Lists the switches that this process has reached, as "NUMBER:COUNT:AGREED"
// separated by spaces. COUNT is how often the mutant would have decided
// otherwise than the original. AGREED is 1 if it ever decided the same, or 0.
std::string ReachedSwitches();

}  // namespace quorate::mutate

#endif  // QUORATE_SCENARIOS_MUTATE_SWITCHES_H_
