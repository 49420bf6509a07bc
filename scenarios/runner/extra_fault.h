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

enum class FaultClass {
  kMinor,
  kMajor,
};

struct ExtraFault {
  uint64_t step = 0;
  FaultClass fault_class = FaultClass::kMinor;
  // If these are empty, both are drawn from the seed and the step.
  std::string kind;    // "suspend"
  std::string target;  // A host, "master0", or a link, "master0>agent1".
};

// Parses STEP:KIND:TARGET, as printed in replay commands, or STEP:minor or
// STEP:major for a random fault.
absl::StatusOr<ExtraFault> ParseExtraFault(absl::string_view text);
std::string ToString(const ExtraFault& fault);

struct ExtraOutcome {
  // Holds no failure if the failure was tolerated.
  Outcome outcome;
  // The injected fault; nullopt if the scenario has no such step or no suitable
  // target at that step.
  std::optional<ExtraFault> injected;
  // True if the world's fault counters show that the fault had an effect.
  bool took_effect = false;
};

// Returns the fault injected into the running scenario, for crash reports.
const std::optional<ExtraFault>& InjectedNow();

// Runs `scenario` and injects `fault`. `observer` may be null.
ExtraOutcome RunWithExtraFault(const Scenario& scenario, uint64_t seed,
                               const ExtraFault& fault,
                               sim::WorldObserver* observer = nullptr);

}  // namespace quorate::scenarios

#endif  // QUORATE_SCENARIOS_RUNNER_EXTRA_FAULT_H_
