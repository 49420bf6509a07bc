// Injects one additional fault at one step of a scenario. A step begins
// whenever the scenario starts to wait.
//
//   auto fault = ParseExtraFault("3:sleep:master0");
//   Outcome outcome = RunWithExtraFault(scenario, 7, *fault);
//
// A minor fault (kMinor) is short: a host or link that stops for at most 300
// ms, reset connections, a slow disk or process, a jump of the wall clock. The
// scenario must still pass as written.
//
// A major fault (kMajor) kills a process, cuts a host's power, suspends or
// isolates it for long, or makes its disk fail or fill up. Missed expectations
// are then tolerated if the cluster recovers after healing. The scenario still
// runs to its last safety check, and checkers apply as usual.
//
// One violation is tolerated with either class. A scenario that restores a
// replica's disk leaves a member that knows of the forgotten votes. If the
// fault silences that member, entries chosen with those votes can be lost; see
// "Limits" in docs/internals/replicated-log.md.

#ifndef QUORATE_SCENARIOS_RUNNER_EXTRA_FAULT_H_
#define QUORATE_SCENARIOS_RUNNER_EXTRA_FAULT_H_

#include <cstdint>
#include <optional>
#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "scenarios/scenario.h"

namespace quorate::scenarios {

enum class FaultClass { kMinor, kMajor };

struct ExtraFault {
  uint64_t step = 0;
  FaultClass fault_class = FaultClass::kMinor;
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
                               sim::WorldObserver* observer = nullptr);

}  // namespace quorate::scenarios

#endif  // QUORATE_SCENARIOS_RUNNER_EXTRA_FAULT_H_
