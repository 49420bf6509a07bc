// The run-time switches of the mutants that `./dev mutate` writes into a copy
// of the sources. No program that ships links this.

#ifndef QUORATE_SCENARIOS_MUTATE_SWITCHES_H_
#define QUORATE_SCENARIOS_MUTATE_SWITCHES_H_

#include <string>

// Returns `mutant` if mutant `number` is enabled, and otherwise `original`.
// A mutated file declares this itself, so that no header changes.
extern "C" bool QuorateSwitch(int number, bool mutant, bool original);

namespace quorate::mutate {

// Mutants are numbered from 1 to this; draw.py has the same limit.
inline constexpr int kMaxMutants = 10000;

// Enables one mutant, or none with 0.
void EnableMutant(int number);

// Lists the switches that this process has reached, as "NUMBER:COUNT" separated
// by spaces. COUNT is how often the mutant would have decided otherwise than
// the original; it may be 0.
std::string ReachedSwitches();

}  // namespace quorate::mutate

#endif  // QUORATE_SCENARIOS_MUTATE_SWITCHES_H_
