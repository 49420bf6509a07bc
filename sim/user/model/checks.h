// The two kinds of invariant. Safety holds under any fault. Progress and time
// limits hold while the cluster is calm: it has recovered from the last fault,
// or has had the time to work around one that is permanent.
//
//   checks.Always("a restore keeps the data that it replaces", is_kept, name);
//   checks.WhenCalm("a move stops its service briefly", began, gap < 20s);
//
// Shrinking compares the invariants of two failures, so an invariant names no
// object.

#ifndef QUORATE_SIM_USER_MODEL_CHECKS_H_
#define QUORATE_SIM_USER_MODEL_CHECKS_H_

#include <functional>
#include <optional>
#include <set>
#include <string>

#include "sim/cluster/stack/stack.h"
#include "sim/report/check_counts.h"

namespace quorate::sim::stack::model {

class Checks {
 public:
  // `stack` outlives this object.
  explicit Checks(Stack& stack)
      : stack_(stack), calm_since_(io::Instant::min()) {}

  template <typename... Words>
  void Always(const char* invariant, bool holds, const Words&... details) {
    CountJudged(stack_.world, invariant,
                !calm_since_ || stack_.faults.lasting());
    if (!holds)
      stack_.transcript.Fail("it is not true that ", invariant, "\n",
                             details...);
  }
  template <typename... Words>
  void WhenCalm(const char* invariant, io::Instant since, bool holds,
                const Words&... details) {
    if (IsCalmSince(since)) Always(invariant, holds, details...);
  }
  // Waits until `deviation` returns "", or else fails the run.
  void Await(const char* invariant, io::Duration within,
             const std::function<std::string()>& deviation) {
    World& world = stack_.world;
    const io::Instant began = world.now();
    std::string found = deviation();
    while (!found.empty() && world.now() < began + within && !world.failure()) {
      world.RunFor(std::max<io::Duration>(1s, (world.now() - began) / 6));
      found = deviation();
    }
    Always(invariant, found.empty(), found);
  }

  bool is_calm() const { return calm_since_.has_value(); }
  bool IsCalmSince(io::Instant time) const {
    return calm_since_ && *calm_since_ <= time;
  }
  // Whether all faults since the last calm began at `time`.
  bool HasOnlyFaultAt(io::Instant time) const {
    return first_fault_ == time && last_fault_ == time &&
           !stack_.faults.lasting();
  }

  // Whether a fault since the last calm may have hit the host at `address`. One
  // of a server reaches all hosts, and only it counts for the empty address.
  bool HasFaultAt(const std::string& address) const {
    return places_.contains("") || places_.contains(address);
  }
  // Whether programs have at most restarted or briefly stalled, since before
  // `time`. That ends no process.
  bool IsSoundSince(io::Instant time) const {
    return sound_since_ && *sound_since_ <= time && !stack_.faults.lasting();
  }
  io::Instant first_fault() const { return first_fault_; }

  void OnFault(const std::string& address = "", bool is_mild = false) {
    last_fault_ = stack_.world.now();
    if (calm_since_) first_fault_ = last_fault_;
    calm_since_.reset();
    if (!is_mild) sound_since_.reset();
    places_.insert(address);
  }
  void OnRecovered() {
    calm_since_ = calm_since_.value_or(stack_.world.now());
    sound_since_ = sound_since_.value_or(*calm_since_);
    places_.clear();
  }

 private:
  Stack& stack_;
  std::optional<io::Instant> calm_since_;
  std::optional<io::Instant> sound_since_ = calm_since_;
  std::set<std::string> places_;
  io::Instant first_fault_;
  io::Instant last_fault_;
};

}  // namespace quorate::sim::stack::model

#endif  // QUORATE_SIM_USER_MODEL_CHECKS_H_
