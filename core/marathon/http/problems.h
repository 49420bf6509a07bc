// Marathon's part of the cluster's list of problems.

#ifndef QUORATE_CORE_MARATHON_HTTP_PROBLEMS_H_
#define QUORATE_CORE_MARATHON_HTTP_PROBLEMS_H_

#include <vector>

#include "core/marathon/http/call.h"
#include "core/problems/problem.h"

namespace quorate::marathon {

// Covers apps, certificates, load balancers, volumes and their backups. `call`
// stands for an administrator's request for all volumes.
void AddProblems(const Call& call, std::vector<problems::Problem>& out);

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_MARATHON_HTTP_PROBLEMS_H_
