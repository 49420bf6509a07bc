// One run of one scenario, and its result.

#ifndef QUORATE_SCENARIOS_RUNNER_JOB_H_
#define QUORATE_SCENARIOS_RUNNER_JOB_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <set>
#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "scenarios/runner/options.h"
#include "scenarios/scenario.h"

namespace quorate::scenarios {

struct Job {
  size_t scenario = 0;  // An index into All().
  uint64_t seed = 0;
  std::string extra_fault;  // Input for ParseExtraFault, or empty.
};

// How a run ended, from the least to the most serious.
enum class Ending {
  kPassed,
  kExpectation,
  kStuck,
  kNotDeterministic,
  kCrash,
  kViolation,
};
inline constexpr Ending kWorstEnding = Ending::kViolation;
Ending EndingOf(const Outcome& outcome);
// Returns a name such as "violation".
const char* NameOf(Ending ending);
// Returns the runner's exit code for `ending`.
int ExitCodeOf(Ending ending);
inline constexpr int kExitUsage = 2;

struct Result {
  Job job;
  Ending ending = Ending::kPassed;
  std::string cause;   // Empty if the run passed.
  std::string report;  // The cause, the last events and the replay command.
  uint64_t trace_hash = 0;
  uint64_t events = 0;
  uint64_t steps = 0;  // The scenario's steps; 0 with an extra fault.
  io::Duration simulated{};
  sim::FaultCounts faults;
  std::map<std::string, uint64_t> tolerated;  // Tolerated failures, by reason.
  // The marks that the process which ran the job had not reached before.
  std::set<std::string> marks;
  double cpu_seconds = 0;
};

// Encode and decode a result as one line, for the pipe from a worker.
std::string ToLine(const Result& result);
absl::StatusOr<Result> FromLine(absl::string_view line);

// Returns the result for a failure that the simulator cannot report itself: the
// process crashed or timed out.
Result Failed(const Job& job, const Options& options, Ending ending,
              const std::string& cause,
              const std::vector<std::string>& last_events = {});

// Runs `job` in this process. If `shown` is set, writes the files that
// `options` names, even if the run crashes. `observer` may be null.
Result RunJob(const Job& job, const Options& options, bool shown,
              sim::WorldObserver* observer = nullptr);

// Calls `report` with the result if a CHECK fails during a job. Call it once.
void OnCrash(void (*report)(const Result& result));

}  // namespace quorate::scenarios

#endif  // QUORATE_SCENARIOS_RUNNER_JOB_H_
