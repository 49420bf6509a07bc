// Decides whether an agent that restarts with other flags may keep its id and
// its tasks (--reconfiguration_policy).

#ifndef QUORATE_CORE_AGENT_LIFECYCLE_RECONFIGURATION_H_
#define QUORATE_CORE_AGENT_LIFECYCLE_RECONFIGURATION_H_

#include "absl/status/status.h"
#include "core/protocol/api/mesos.pb.h"

namespace quorate::agent {

enum class Reconfiguration {
  // Host name, port, resources and attributes are the same, in any order.
  kEqual,
  // Resources and attributes may also be added, and amounts and ranges may
  // grow. Every decision that a framework made about the agent stays valid.
  kAdditive,
};

// FailedPrecondition, naming each difference that `policy` forbids.
absl::Status CheckReconfiguration(const mesos::v1::AgentInfo& before,
                                  const mesos::v1::AgentInfo& now,
                                  Reconfiguration policy);

}  // namespace quorate::agent

#endif  // QUORATE_CORE_AGENT_LIFECYCLE_RECONFIGURATION_H_
