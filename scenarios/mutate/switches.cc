#include "scenarios/mutate/switches.h"

#include <cstdint>

namespace quorate::mutate {
namespace {

struct SwitchUse {
  int number = 0;  // 0 in a free slot.
  bool agreed = false;
  uint64_t decisive = 0;
};

// The size of a hash table with linear probing. draw.py writes fewer switches.
constexpr unsigned kSlots = 1 << 16;

// These are initialized before any code runs, even that of static objects.
constinit SwitchUse switch_uses[kSlots];
constinit int enabled_mutant = 0;

}  // namespace

extern "C" bool QuorateSwitch(int number, bool mutant, bool original) {
  unsigned slot = number % kSlots;
  while (switch_uses[slot].number != number && switch_uses[slot].number != 0)
    slot = (slot + 1) % kSlots;
  SwitchUse& use = switch_uses[slot];
  use.number = number;
  use.agreed |= mutant == original;
  use.decisive += mutant != original;
  return number == enabled_mutant ? mutant : original;
}

void EnableMutant(int number) { enabled_mutant = number; }

std::string ReachedSwitches() {
  std::string text;
  for (const SwitchUse& use : switch_uses) {
    if (use.number == 0) continue;
    text += std::to_string(use.number);
    text += ':';
    text += std::to_string(use.decisive);
    text += use.agreed ? ":1 " : ":0 ";
  }
  return text;
}

}  // namespace quorate::mutate
