// Chronos' part of the cluster's list of problems.

#ifndef QUORATE_CORE_CHRONOS_PROBLEMS_H_
#define QUORATE_CORE_CHRONOS_PROBLEMS_H_

#include <vector>

#include "core/chronos/engine/job_table.h"
#include "core/protocol/problems/problem.h"
#include "core/protocol/problems/report.h"

namespace quorate::chronos {

void AddJobProblems(const JobTable& table, Millis now,
                    std::vector<problems::Problem>& out);
void AddSecretUsers(const JobTable& table, problems::UsersBySecret& users);
// Sets `secret_needs` from the jobs of projects, which may lag behind Marathon.
void AddSecretNeeds(const JobTable& table, problems::Findings& findings);

}  // namespace quorate::chronos

#endif  // QUORATE_CORE_CHRONOS_PROBLEMS_H_
