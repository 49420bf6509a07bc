// Enables the mutant that QUORATE_MUTANT names in a fuzz target, and prints the
// switches that it has reached when it exits.

#include <cstdio>
#include <cstdlib>

#include "scenarios/mutate/switches.h"

namespace quorate::mutate {
namespace {

[[gnu::constructor]] void EnableNamedMutant() {
  if (const char* number = std::getenv("QUORATE_MUTANT"))
    EnableMutant(static_cast<int>(std::strtol(number, nullptr, 10)));
  std::atexit([] { std::printf("switches: %s\n", ReachedSwitches().c_str()); });
}

}  // namespace
}  // namespace quorate::mutate
