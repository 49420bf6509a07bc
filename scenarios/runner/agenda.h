// The sequence of runs to do. With --extra_fault=each, the runs for a
// scenario's steps are added once a plain run has counted the steps.

#ifndef QUORATE_SCENARIOS_RUNNER_AGENDA_H_
#define QUORATE_SCENARIOS_RUNNER_AGENDA_H_

#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>
#include <set>
#include <vector>

#include "scenarios/runner/job.h"
#include "scenarios/runner/options.h"

namespace quorate::scenarios {

class Agenda {
 public:
  // `first_seed` is ignored if `options` names one seed. `options` must outlive
  // the agenda.
  Agenda(std::vector<size_t> scenarios, const Options& options,
         uint64_t first_seed);

  // Returns the next run, or nullopt if none is left. All seeds of one scenario
  // come before the next scenario; with --minutes, each seed runs in every
  // scenario before the next seed.
  std::optional<Job> Next();
  // Records that a run returned by Next has passed.
  void Passed(const Result& result);
  // Drop cancels the remaining runs of one scenario, and Stop those of all.
  void Drop(size_t scenario);
  void Stop();
  // True if Next will return no further run of `scenario`, unless Passed adds
  // some.
  bool Past(size_t scenario) const;

 private:
  // One run with a minor and one with a major fault at each step. With
  // --extra_fault_steps, only some steps are used, spread over the scenario and
  // shifted by the seed.
  struct Sweep {
    Job job;
    uint64_t steps = 0;  // The scenario's number of steps.
    uint64_t runs = 0;
    uint64_t begun = 0;
  };

  Job NextOf(Sweep& sweep);

  const std::vector<size_t> scenarios_;
  const Options& options_;
  const bool endless_;
  const uint64_t first_;
  const uint64_t count_;
  std::deque<Sweep> sweeps_;
  std::set<size_t> dropped_;
  size_t at_ = 0;       // An index into scenarios_.
  uint64_t seeds_ = 0;  // Seeds begun: of that scenario, or of all if endless_.
};

}  // namespace quorate::scenarios

#endif  // QUORATE_SCENARIOS_RUNNER_AGENDA_H_
