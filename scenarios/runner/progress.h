// Shows the progress of long work: as one updating line on a terminal, and as
// occasional new lines elsewhere.

#ifndef QUORATE_SCENARIOS_RUNNER_PROGRESS_H_
#define QUORATE_SCENARIOS_RUNNER_PROGRESS_H_

#include <chrono>
#include <cstdio>
#include <functional>
#include <string>

namespace quorate::scenarios {

class Progress {
 public:
  // Writes to `out`, and calls `line` for the text each time.
  Progress(std::FILE* out, std::function<std::string()> line);
  ~Progress() { Clear(); }

  // Updates the display if an update is due. Call it often.
  void Tick();
  // Erases the line. Call it before printing anything else.
  void Clear();

 private:
  using RealTime = std::chrono::steady_clock::time_point;

  std::FILE* const out_;
  const bool terminal_;
  const std::function<std::string()> line_;
  RealTime shown_;
  bool visible_ = false;
};

}  // namespace quorate::scenarios

#endif  // QUORATE_SCENARIOS_RUNNER_PROGRESS_H_
