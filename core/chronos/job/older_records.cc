#include "core/chronos/job/older_records.h"

#include <algorithm>

#include "core/chronos/job/job.pb.h"

namespace quorate::chronos {

// Releases 3.3 to 3.5 gave the job of a project a constraint that no agent
// meets, so that release 3.2 would not launch it.
void ConvertOlderJob(JobDefinition& job) {
  if (job.service_task().empty()) return;
  auto& constraints = *job.mutable_constraints();
  constraints.erase(std::remove_if(constraints.begin(), constraints.end(),
                                   [](const Constraint& each) {
                                     return each.attribute() == "@chronos";
                                   }),
                    constraints.end());
}

}  // namespace quorate::chronos
