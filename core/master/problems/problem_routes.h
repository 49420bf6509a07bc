// The routes for the list of problems, the webhooks and Prometheus' targets.

#ifndef QUORATE_CORE_MASTER_PROBLEMS_PROBLEM_ROUTES_H_
#define QUORATE_CORE_MASTER_PROBLEMS_PROBLEM_ROUTES_H_

#include <functional>

#include "core/master/problems/problem_watch.h"
#include "core/master/routing/dispatch.h"

namespace quorate::master {

void AddProblemRoutes(Dispatch& dispatch, Context& context,
                      ProblemWatch& watch);

// `route` passes a request to another route of this master.
void AddTargetRoutes(Dispatch& dispatch, Context& context, ProblemWatch& watch,
                     std::function<QuorumReport()> quorum, http::Handler route);

}  // namespace quorate::master

#endif  // QUORATE_CORE_MASTER_PROBLEMS_PROBLEM_ROUTES_H_
