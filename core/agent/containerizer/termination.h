// How a container ended.

#ifndef QUORATE_CORE_AGENT_CONTAINERIZER_TERMINATION_H_
#define QUORATE_CORE_AGENT_CONTAINERIZER_TERMINATION_H_

#include <optional>
#include <string>

#include "core/protocol/api/mesos.pb.h"

namespace quorate::agent {

struct Termination {
  std::optional<int> wait_status;  // As from wait(2); absent if unknown.
  // Set if the agent ended the container, which makes its tasks TASK_FAILED.
  std::optional<mesos::v1::TaskStatus::Reason> reason;
  std::string message;
  // The resources whose limit was exceeded.
  std::optional<mesos::v1::TaskResourceLimitation> limitation;
};

}  // namespace quorate::agent

#endif  // QUORATE_CORE_AGENT_CONTAINERIZER_TERMINATION_H_
