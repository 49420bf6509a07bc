// How often each check has judged, and how often it was exempted and why.
//
//   CountJudged(world, "a request succeeds", /*under_faults=*/true);
//   CountExempted(world, "a request succeeds", "Marathon fails over");
//
// The counts leave a run as entries of World::tolerated.

#ifndef QUORATE_SIM_REPORT_CHECK_COUNTS_H_
#define QUORATE_SIM_REPORT_CHECK_COUNTS_H_

#include <cstdint>
#include <map>
#include <string>

#include "absl/strings/string_view.h"
#include "core/base/json/writer.h"
#include "sim/world/world.h"

namespace quorate::sim {

// The model counts its steps under this name. It is not listed as a check.
inline constexpr char kStepIsTaken[] = "a step is taken";

// `under_faults` is true from a run's first fault until its faults are healed.
void CountJudged(World& world, absl::string_view check, bool under_faults);
void CountExempted(World& world, absl::string_view check,
                   absl::string_view reason, bool under_faults);

// Follows CountExempted, if the check knows whether it would have failed.
void CountCovered(World& world, absl::string_view check,
                  absl::string_view reason, bool has_failed);

// The sums over several runs.
class CheckCounts {
 public:
  // Adds an entry of World::tolerated. Returns false if it is not such a count.
  bool Add(absl::string_view entry, uint64_t count);

  uint64_t steps() const { return steps_; }

  // A table of the checks that were never exempted, and one of the others with
  // their reasons. Empty without counts.
  std::string Table() const;
  // Writes an object with a member for each check.
  void Write(json::JsonWriter& json) const;

 private:
  struct Counts {
    uint64_t judged = 0;
    std::map<std::string, uint64_t> exempted;  // By reason.
    // The failures among those. A reason is missing if they are unknown.
    std::map<std::string, uint64_t> covered;
    uint64_t judged_under_faults = 0;
    uint64_t exempted_under_faults = 0;
  };

  std::map<std::string, Counts> checks_;
  uint64_t steps_ = 0;
};

}  // namespace quorate::sim

#endif  // QUORATE_SIM_REPORT_CHECK_COUNTS_H_
