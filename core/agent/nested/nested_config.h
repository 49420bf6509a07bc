// From a call that launches a nested container to its ContainerConfig.

#ifndef QUORATE_CORE_AGENT_NESTED_NESTED_CONFIG_H_
#define QUORATE_CORE_AGENT_NESTED_NESTED_CONFIG_H_

#include <string>

#include "absl/status/statusor.h"
#include "core/agent/containerizer/launch_step.h"
#include "core/agent/state/model.h"
#include "core/protocol/api/agent.pb.h"

namespace quorate::agent {

// The containerizer's name for `id`: the values from the outermost parent
// inwards, joined by dots. InvalidArgument if a value cannot be part of one.
absl::StatusOr<std::string> FlattenId(const mesos::v1::ContainerID& id);

struct NestedRequest {
  std::string id;  // Flattened.
  mesos::v1::agent::Call::LaunchContainer call;
  bool session = false;
  bool network_only = false;
};

// `parent` is the running container around the new one, and `executor` owns the
// outermost. PermissionDenied for a user that neither the executor nor one of
// its tasks runs as.
absl::StatusOr<ContainerConfig> MakeNestedConfig(const NestedRequest& request,
                                                 const Launch& parent,
                                                 const Executor& executor,
                                                 const std::string& agent_ip);

}  // namespace quorate::agent

#endif  // QUORATE_CORE_AGENT_NESTED_NESTED_CONFIG_H_
