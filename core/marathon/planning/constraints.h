// Marathon's placement constraints.
//
// Constraints count only the instances of the current configuration. Otherwise
// "hostname UNIQUE" would block the upgrade of an app that runs on every agent.
// GROUP_BY may fill one group to its even share ahead of the others, since an
// upgrade may have freed room only there.

#ifndef QUORATE_CORE_MARATHON_PLANNING_CONSTRAINTS_H_
#define QUORATE_CORE_MARATHON_PLANNING_CONSTRAINTS_H_

#include <memory>
#include <vector>

#include "core/definitions/spec/parts.h"
#include "core/marathon/state/instance.h"
#include "core/marathon/state/instance_set.h"

namespace re2 {
class RE2;
}

namespace quorate::marathon {

// The validated constraints of one definition, with their patterns compiled.
class Constraints {
 public:
  explicit Constraints(const std::vector<Constraint>& constraints);

  // What GROUP_BY needs to know to fill a group ahead of the others.
  struct Target {
    int instances = 0;  // The number that is to run in the end.
    // Where the instances of earlier configurations run. May be null.
    const Spread* outdated = nullptr;
  };

  // True if one more instance may run on `agent`, given where the others run.
  // An agent that lacks a constraint's field passes only UNLIKE.
  bool Allow(const Agent& agent, const Spread& spread) const;
  bool Allow(const Agent& agent, const Spread& spread,
             const Target& target) const;

  // True if UNIQUE or MAX_PER refuses `agent` when both spreads count.
  bool ExceedsLimitWithOutdated(const Agent& agent, const Spread& spread,
                                const Spread& outdated) const;

 private:
  struct Compiled {
    Constraint constraint;
    int number = 0;                           // For GROUP_BY and MAX_PER.
    std::shared_ptr<const re2::RE2> pattern;  // For LIKE and UNLIKE.

    bool Allows(const Agent& agent, const Spread& spread,
                const Target& target) const;
  };

  std::vector<Compiled> compiled_;
};

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_MARATHON_PLANNING_CONSTRAINTS_H_
