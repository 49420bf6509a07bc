// Totals over all runs, for the progress line and the final summary.

#ifndef QUORATE_SCENARIOS_RUNNER_TOTALS_H_
#define QUORATE_SCENARIOS_RUNNER_TOTALS_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "scenarios/runner/job.h"
#include "scenarios/runner/options.h"
#include "sim/report/check_counts.h"

namespace quorate::scenarios {

class Totals {
 public:
  // The totals of one scenario.
  struct ScenarioTotals {
    uint64_t runs = 0;
    uint64_t failed = 0;
    uint64_t events = 0;
    // Stops at the largest duration, 292 years; simulated_seconds does not.
    io::Duration simulated{};
    uint64_t trace_hash = 0;  // The XOR of the hashes of all runs.
    double simulated_seconds = 0;
  };

  void Add(const Result& result);

  const std::map<size_t, ScenarioTotals>& by_scenario() const {
    return by_scenario_;
  }
  const std::vector<Result>& failures() const { return failures_; }
  // Returns the failure with the lowest scenario, seed and step, which does not
  // depend on how the runs were distributed. Requires at least one failure.
  Job LowestFailure() const;
  Ending worst() const { return worst_; }

  // Returns "1234 runs, 56.1/s, 7.8 simulated hours, 90 faults, 45 marks".
  std::string Line(double real_seconds) const;
  // Returns the totals of one scenario as a table row.
  std::string ScenarioLine(size_t scenario) const;
  // Returns "12 passed, 0 failed", counting scenarios.
  std::string Verdict() const;
  // Tables of the checks' exemptions and of the tolerated failures, by reason.
  // Empty if there were none.
  std::string ToleratedTable() const;
  // Returns "60 steps in 3 runs, 30.0 per CPU second" and a newline. It counts
  // only the runs in which the model took steps, and is empty without any.
  std::string StepsLine() const;
  // Returns all totals as one JSON object, for scripts.
  std::string Json(double real_seconds, uint64_t first_seed,
                   const Options& options) const;

 private:
  double StepsPerCpuSecond() const;

  std::map<size_t, ScenarioTotals> by_scenario_;
  std::vector<Result> failures_;
  std::set<std::string> marks_;
  sim::FaultCounts faults_;
  std::map<std::string, uint64_t> tolerated_;
  sim::CheckCounts checks_;
  uint64_t runs_ = 0;
  uint64_t runs_with_steps_ = 0;
  double cpu_seconds_with_steps_ = 0;
  double simulated_seconds_ = 0;
  Ending worst_ = Ending::kPassed;
};

}  // namespace quorate::scenarios

#endif  // QUORATE_SCENARIOS_RUNNER_TOTALS_H_
