// Runs a checker in a world of its own, for the checkers' tests.

#ifndef QUORATE_SIM_CHECKERS_TESTING_VERDICT_H_
#define QUORATE_SIM_CHECKERS_TESTING_VERDICT_H_

#include <functional>
#include <string>

#include "sim/world/world.h"

namespace quorate::sim {

// Returns the failure that the checker reports for `scenario`, or "".
template <typename Checker>
std::string Verdict(const std::function<void(Checker&)>& scenario) {
  World world(1);
  Checker checker(world);
  scenario(checker);
  return world.failure().value_or("");
}

}  // namespace quorate::sim

#endif  // QUORATE_SIM_CHECKERS_TESTING_VERDICT_H_
