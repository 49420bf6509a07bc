// Decides how long each task takes: as given on the command line, or else as
// measured in the export, or else by a guess.

#ifndef QUORATE_SIM_SIMULATE_TASK_TIMER_H_
#define QUORATE_SIM_SIMULATE_TASK_TIMER_H_

#include <chrono>
#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "io/random.h"
#include "sim/simulate/cluster/stand_in_agent.h"
#include "sim/simulate/snapshot/snapshot.h"

namespace quorate::whatif {

// A value here overrides what the export shows.
struct TaskTimes {
  static constexpr io::Duration kDefaultStart = std::chrono::seconds(5);
  static constexpr io::Duration kDefaultHealth = std::chrono::seconds(10);
  static constexpr io::Duration kDefaultRun = std::chrono::minutes(1);

  std::optional<io::Duration> start;
  std::optional<io::Duration> health;
  std::optional<io::Duration> run;
  // Takes the longest of the measured times, and very long ones for guesses.
  bool worst_case = false;
};

class TaskTimer {
 public:
  // `snapshot` outlives the timer.
  TaskTimer(const Snapshot& snapshot, const TaskTimes& times, uint64_t seed)
      : snapshot_(snapshot), times_(times), random_(seed) {}

  // `spec` is null if the definition is not known.
  StandInAgent::Schedule OfInstance(const std::string& app,
                                    const marathon::RunSpec* spec);
  StandInAgent::Schedule OfRun(const std::string& task_id);

  // Whether an event is still to come. Without one, a slow start only delays
  // the end, unless the app has a deadline.
  void set_events_pending(bool pending) { events_pending_ = pending; }

  // What the worst case has guessed, each with the flag that replaces it.
  const std::set<std::string>& guesses() const { return guesses_; }
  // True if the worst case has made a run of the job endless.
  bool IsEndless(const std::string& job) const {
    return endless_.contains(job);
  }

 private:
  std::optional<io::Duration> Known(std::optional<io::Duration> given,
                                    const std::vector<io::Duration>& measured);

  const Snapshot& snapshot_;
  const TaskTimes times_;
  io::SeededRandom random_;
  bool events_pending_ = false;
  std::set<std::string> guesses_;
  std::set<std::string> endless_;
};

}  // namespace quorate::whatif

#endif  // QUORATE_SIM_SIMULATE_TASK_TIMER_H_
