// One fault more than a story tells of, at one of its steps. A step begins
// whenever the story begins to wait; World counts them.
//
//   auto fault = ParseExtraFault("3:sleep:master0");
//   Outcome outcome = RunWithExtraFault(story, 7, *fault);
//
// There are two classes. A *hiccup* is short: a host that sleeps for at most
// 300 ms, a link that carries nothing as long, connections that are reset, a
// slow disk, a slow process, a wall clock that jumps. Stories survive one as
// they are told: all that they expect must hold. A *blow* is not in the story:
// a process dies, a host loses its power, sleeps, or is cut off for long, its
// disk fails or is full. Then what the story expects is excused, and whether it
// ends, if its cluster recovers once all is well again; what checkers see is
// not.
//
// But for one thing, with either class. A story that restores a replica's disk
// leaves somebody who knows of the votes that are gone. If the fault silences
// him, what was chosen with them is lost (docs/replicated-log.md, "Limits").

#ifndef QUORATE_SCENARIOS_RUNNER_EXTRA_FAULT_H_
#define QUORATE_SCENARIOS_RUNNER_EXTRA_FAULT_H_

#include <cstdint>
#include <optional>
#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "scenarios/scenario.h"

namespace quorate::scenarios {

enum class FaultClass { kHiccup, kBlow };

struct ExtraFault {
  uint64_t step = 0;
  FaultClass fault_class = FaultClass::kHiccup;
  // Empty: both are drawn by seed and step.
  std::string kind;    // "suspend"
  std::string target;  // "master0", or of a link "master0>agent1"
};

// STEP:KIND:TARGET, as replay commands have it; or STEP:hiccup and STEP:blow
// for one that is drawn.
absl::StatusOr<ExtraFault> ParseExtraFault(absl::string_view text);
std::string ToString(const ExtraFault& fault);

struct ExtraOutcome {
  // Without a failure if that is excused.
  Outcome outcome;
  // What was injected; nothing if the story has no such step, or nobody whom it
  // could strike.
  std::optional<ExtraFault> injected;
  // It had an effect, by the world's own count.
  bool took_effect = false;
};

// What the story that runs now has suffered: for what a process says last when
// it dies of a bug.
const std::optional<ExtraFault>& InjectedNow();

// `spectator` may be null.
ExtraOutcome RunWithExtraFault(const Scenario& story, uint64_t seed,
                               const ExtraFault& fault,
                               sim::Spectator* spectator = nullptr);

}  // namespace quorate::scenarios

#endif  // QUORATE_SCENARIOS_RUNNER_EXTRA_FAULT_H_
