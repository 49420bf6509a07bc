// What a user has seen of a run: commands, their output, instances and faults.

#ifndef QUORATE_SIM_CLUSTER_STACK_TRANSCRIPT_H_
#define QUORATE_SIM_CLUSTER_STACK_TRANSCRIPT_H_

#include <chrono>
#include <deque>
#include <string>

#include "absl/strings/str_cat.h"
#include "sim/world/world.h"

namespace quorate::sim::stack {

using std::chrono_literals::operator""min;
using std::chrono_literals::operator""s;
using std::chrono_literals::operator""ms;

class Transcript {
 public:
  explicit Transcript(World& world) : world_(world) {}

  // The line also goes to the log, for --verbose.
  template <typename... Words>
  void Add(const Words&... words) {
    AddLine(absl::StrCat(words...));
  }
  // Fails the run with this cause, followed by the latest lines.
  template <typename... Words>
  void Fail(const Words&... words) {
    world_.Fail(WithLines(absl::StrCat(words...)));
  }
  // The same for a scenario's expectation, which an extra fault may waive.
  template <typename... Words>
  void FailExpectation(const Words&... words) {
    world_.FailExpectation(WithLines(absl::StrCat(words...)));
  }

 private:
  void AddLine(const std::string& line);
  std::string WithLines(const std::string& cause);

  World& world_;
  std::deque<std::string> lines_;
};

}  // namespace quorate::sim::stack

#endif  // QUORATE_SIM_CLUSTER_STACK_TRANSCRIPT_H_
