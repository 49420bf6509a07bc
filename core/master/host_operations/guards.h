// What a drain or a host's removal may do, and which steps it needs. These
// functions only read the cluster. A refusal is a FailedPrecondition.

#ifndef QUORATE_CORE_MASTER_HOST_OPERATIONS_GUARDS_H_
#define QUORATE_CORE_MASTER_HOST_OPERATIONS_GUARDS_H_

#include <set>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "core/master/host_operations/marathon_poll.h"

namespace quorate::master {

enum class AgentPhase {
  kActive,
  kDeactivated,
  kDraining,
  kDrained,
  kGone,
  kUnknown
};
AgentPhase PhaseOf(const Context& context, const std::string& agent_id);

// The operation's agents that are connected.
std::vector<std::string> ConnectedAgents(const Context& context,
                                         const HostOperation& operation);

// Whether the agents end as gone.
inline bool Retires(const HostOperation::Request& request) {
  return request.has_host() || request.mark_gone();
}

// What should not just be killed on the agents whose kills have not begun.
struct Occupants {
  std::set<std::string> marathons;  // Framework ids.
  std::vector<std::string> runs;    // The task ids of Chronos' runs.
  // Whether any task is no service, such as a run or another framework's task.
  bool has_other_tasks = false;
};
Occupants OccupantsOf(const Context& context, const HostOperation& operation);

// Tasks are given up only on request, and only on an agent that is away.
absl::Status CheckAgents(const Context& context,
                         const HostOperation& operation);
// Unimplemented if only a login of the user's own can convince that Marathon.
absl::Status CheckPermitted(const wire::EvacuationReport& report);
absl::Status CheckNoVolumes(const Context& context,
                            const HostOperation& operation,
                            const MarathonPoll::Reports& reports);

// Appends the steps that follow the checks.
void PlanSteps(const Context& context, HostOperation& operation);
// False once it has ended, or has begun something that is final.
bool IsCancellable(const HostOperation& operation);

}  // namespace quorate::master

#endif  // QUORATE_CORE_MASTER_HOST_OPERATIONS_GUARDS_H_
