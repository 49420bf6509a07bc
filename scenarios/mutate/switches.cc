#include "scenarios/mutate/switches.h"

#include <cstdint>

namespace quorate::mutate {
namespace {

struct SwitchUse {
  bool reached = false;
  uint64_t decisive = 0;
};

// These are initialized before any code runs, even that of static objects.
constinit SwitchUse switch_uses[kMaxMutants + 1];
constinit int enabled_mutant = 0;

}  // namespace

extern "C" bool QuorateSwitch(int number, bool mutant, bool original) {
  SwitchUse& use = switch_uses[number];
  use.reached = true;
  if (mutant != original) ++use.decisive;
  return number == enabled_mutant ? mutant : original;
}

void EnableMutant(int number) { enabled_mutant = number; }

std::string ReachedSwitches() {
  std::string text;
  for (int number = 1; number <= kMaxMutants; ++number) {
    if (!switch_uses[number].reached) continue;
    text += std::to_string(number);
    text += ':';
    text += std::to_string(switch_uses[number].decisive);
    text += ' ';
  }
  return text;
}

}  // namespace quorate::mutate
