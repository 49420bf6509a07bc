// Which runs there are to do, one after the other. With --extra_fault=each,
// those of a story's steps follow once it is known how many it has.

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
  // `first_seed` counts unless the options, which live on, name one seed.
  Agenda(std::vector<size_t> scenarios, const Options& options,
         uint64_t first_seed);

  // All seeds of one scenario and then of the next; without an end, a seed of
  // each and then the next seed. Nothing when there is no more to do.
  std::optional<Job> Next();
  // A run that Next has named has passed.
  void Passed(const Result& result);
  // No more of that one, or of any.
  void Drop(size_t scenario);
  void Stop();
  // Whether Next has come past that one for good, unless Passed brings more.
  bool Past(size_t scenario) const;

 private:
  // A run with a hiccup and one with a blow at each step; or at some of them,
  // spread over the story, and at others with the next seed.
  struct Sweep {
    Job job;
    uint64_t steps = 0;  // of the story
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
  size_t at_ = 0;       // of scenarios_
  uint64_t seeds_ = 0;  // done with, of that scenario or of all
};

}  // namespace quorate::scenarios

#endif  // QUORATE_SCENARIOS_RUNNER_AGENDA_H_
