// A change of the catalog that is being carried out, and how earlier ones
// ended.

#ifndef QUORATE_CORE_MARATHON_STATE_DEPLOYMENT_H_
#define QUORATE_CORE_MARATHON_STATE_DEPLOYMENT_H_

#include <cstddef>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "core/definitions/catalog/change.h"
#include "core/marathon/state/plan.h"
#include "io/clock.h"

namespace quorate::marathon {

using ChangePtr = std::shared_ptr<const Change>;

struct DeploymentPlan {
  std::string id;
  // The change's version is the deployment's version and start time. The
  // deployment locks the ids in change->specs.
  ChangePtr change;
  std::vector<Step> steps;
  // The deployment that this one rolls back, if any. A rollback has no
  // deadline.
  std::string rollback_of;
  // New instances must stay up, or the deployment fails.
  bool verify = false;
  // The deployments that have taken over unfinished actions of this one. Its
  // next step waits until they end, and it is rolled back if one of them fails.
  std::set<std::string> awaited;
};
using DeploymentPlanPtr = std::shared_ptr<const DeploymentPlan>;

struct Deployment {
  DeploymentPlanPtr plan;
  size_t step = 0;  // The index of the running step.
};

// A change that was accepted.
struct Submitted {
  std::string deployment_id;
  ChangePtr change;
};

struct DeploymentOutcome {
  // The numbers are stored.
  enum class Result {
    kSucceeded = 0,
    kFailed = 1,     // A deadline passed, or new instances failed.
    kCancelled = 2,  // By a request, or by a forced deployment.
  };
  std::string id;
  Version version;
  Result result = Result::kSucceeded;
  std::string reason;       // Empty for kSucceeded.
  std::string rollback_id;  // The deployment that rolls it back, if any.
  io::WallTime finished_at;
  // The task whose output may explain a failure, or empty.
  std::string task_id;
  std::string agent_id;
  std::vector<std::string> codes = {};  // See client/causes.h.
};

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_MARATHON_STATE_DEPLOYMENT_H_
