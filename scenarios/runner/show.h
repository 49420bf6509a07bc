// Writes the files that show one run: --trace, --html and --events.

#ifndef QUORATE_SCENARIOS_RUNNER_SHOW_H_
#define QUORATE_SCENARIOS_RUNNER_SHOW_H_

#include <cstdio>
#include <memory>
#include <string>

#include "scenarios/runner/job.h"
#include "scenarios/runner/options.h"
#include "scenarios/scenario.h"
#include "sim/report/event_log.h"
#include "sim/report/observer_list.h"
#include "sim/report/recording.h"

namespace quorate::scenarios {

// If a file cannot be written, the program exits with the reason.
class Show {
 public:
  // Adds its recorders to `observers`. All arguments must outlive this object.
  Show(const Job& job, const Options& options, sim::ObserverList& observers);

  // Writes the files after the run has ended.
  void Write(const Outcome& outcome, Ending ending);
  // Writes the files in the middle of a run that is about to crash.
  void Write(const sim::World& world, Ending ending, const std::string& cause);

 private:
  struct Closed {
    void operator()(std::FILE* file) const;
  };

  void WriteFiles(io::Instant end, Ending ending, const std::string& cause);

  const Job& job_;
  const Options& options_;
  sim::Recording recording_;
  std::unique_ptr<std::FILE, Closed> events_file_;
  std::unique_ptr<sim::EventLog> events_;
};

}  // namespace quorate::scenarios

#endif  // QUORATE_SCENARIOS_RUNNER_SHOW_H_
