// The deployment planner: a pure function from a change of the catalog to the
// steps that carry it out.

#ifndef QUORATE_CORE_MARATHON_STATE_PLAN_H_
#define QUORATE_CORE_MARATHON_STATE_PLAN_H_

#include <string>
#include <vector>

#include "core/definitions/catalog/catalog.h"
#include "core/definitions/catalog/change.h"

namespace quorate::marathon {

struct Action {
  // The numbers are stored.
  enum class Type { kStart = 0, kScale = 1, kRestart = 2, kStop = 3 };
  Type type = Type::kStart;
  std::string id;
  bool is_pod = false;

  // "StartApplication", "ScalePod", ...
  std::string Name() const;
  bool operator==(const Action&) const = default;
};

// The actions of a step run in parallel, and steps run one after another.
using Step = std::vector<Action>;

// When a deployment stops the apps and pods that it removes.
enum class Stops {
  kFirst,
  // Removed definitions serve until all else has succeeded, unless a new
  // definition needs one of their fixed host ports or writable host paths.
  kLast,
};

// `change` must not have been applied to `catalog` yet. The steps are:
//
//  1. Stop what is removed and must go first.
//  2. Start what is new, with no instances.
//  3. Scale or restart, dependencies before their dependants.
//  4. Stop the rest of what is removed.
//
// In 1 and in 4, dependants stop before their dependencies. No step is empty,
// and the actions of a step are sorted by id.
std::vector<Step> Plan(const Catalog& catalog, const Change& change,
                       Stops order);
// Plans the change with Stops::kLast.
std::vector<Step> Plan(const Catalog& catalog, const Change& change);

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_MARATHON_STATE_PLAN_H_
