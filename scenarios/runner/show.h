// Files that show one run: --trace, --html, --events.

#ifndef QUORATE_SCENARIOS_RUNNER_SHOW_H_
#define QUORATE_SCENARIOS_RUNNER_SHOW_H_

#include <cstdio>
#include <memory>
#include <string>

#include "scenarios/runner/job.h"
#include "scenarios/runner/options.h"
#include "scenarios/scenario.h"
#include "sim/report/observer_list.h"
#include "sim/report/event_log.h"
#include "sim/report/recording.h"

namespace quorate::scenarios {

// A file that cannot be written ends the program, with the reason.
class Show {
 public:
  // All outlive the show, which joins the audience.
  Show(const Job& job, const Options& options, sim::ObserverList& observers);

  // The run is over: writes the files.
  void Write(const Outcome& outcome, Ending ending);
  // The same in the middle of a run, as the program is about to die.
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
