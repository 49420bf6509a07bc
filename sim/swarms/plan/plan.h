// The parameters of a swarm run: the cluster's size and configuration, its
// workload, and the kinds and rates of faults. A plan is drawn from a seed,
// printed with every failure, and can be changed by knob name:
//
//   Plan plan = DrawLogPlan(7);
//   plan.Set("kill", 0);
//   plan.ToString();  // "quorum=2 fault-phase-ms=41000 append=2000 ..."
//
// Each fault has its own random stream, so removing one fault leaves the others
// unchanged, and a run with a shorter fault phase is identical up to that
// point. This is what makes shrinking work.

#ifndef QUORATE_SIM_SWARMS_PLAN_PLAN_H_
#define QUORATE_SIM_SWARMS_PLAN_PLAN_H_

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"

namespace quorate::sim {

class Plan {
 public:
  enum class Kind {
    kSize,      // of the cluster
    kTime,      // milliseconds
    kOption,    // of the programs: legal, maybe hostile
    kWork,      // how often in 1,000 seconds
    kFault,     // how often in 1,000 seconds
    kStrength,  // of faults
    kSet,       // one bit for each member
  };
  struct Knob {
    const char* name;
    Kind kind;
    uint64_t value = 0;
    // The mildest value: no such fault, the default option, or the smallest
    // size.
    uint64_t tame = 0;
    uint64_t most = 0;  // Set rejects larger values.
  };

  // The knob's name must be a literal, and new to this plan.
  void Add(const Knob& knob);
  // Returns the value of a knob, which must exist.
  uint64_t at(absl::string_view name) const;
  // Returns NotFound or OutOfRange with a message for the user.
  absl::Status Set(absl::string_view name, uint64_t value);

  const std::vector<Knob>& knobs() const { return knobs_; }
  // Lists the sizes and the knobs that are not tame, as "name=value" separated
  // by spaces.
  std::string ToString() const;
  // Returns the --set value that turns `drawn` into this plan: "kill=0,...".
  std::string Difference(const Plan& drawn) const;

 private:
  std::vector<Knob> knobs_;
};

struct Setting {
  std::string name;
  uint64_t value = 0;
};
// Parses a list such as "kill=0,fault-phase-ms=500".
absl::StatusOr<std::vector<Setting>> ParseSettings(absl::string_view text);

// Returns the smallest plan found that still fails. It removes faults, shrinks
// the cluster and shortens the fault phase until nothing helps or `may_go_on`
// returns false. `fails` runs a plan; `failing` is known to fail.
Plan Shrink(Plan failing, const std::function<bool(const Plan&)>& fails,
            const std::function<bool()>& may_go_on);

}  // namespace quorate::sim

#endif  // QUORATE_SIM_SWARMS_PLAN_PLAN_H_
