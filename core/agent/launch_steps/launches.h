// Questions that several launch steps ask about a container.

#ifndef QUORATE_CORE_AGENT_LAUNCH_STEPS_LAUNCHES_H_
#define QUORATE_CORE_AGENT_LAUNCH_STEPS_LAUNCHES_H_

#include <set>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "core/agent/containerizer/launch_step.h"
#include "core/protocol/launch_spec/docker_parameters.h"
#include "core/protocol/launch_spec/values.h"
#include "io/disk.h"
#include "io/sandbox_path.h"

namespace quorate::agent {

bool HasImage(const mesos::v1::ContainerInfo& container);

// The container's sandbox, relative to that of its executor.
io::SandboxPath SandboxOf(const Launch& launch);

std::set<std::string> IdsOf(const std::vector<Launch*>& launches);

// Removes each entry of `directory` whose name is not in `live`. An error with
// one entry does not spare the others.
absl::Status RemoveAllBut(const std::set<std::string>& live, io::Disk& disk,
                          const std::string& directory);

}  // namespace quorate::agent

#endif  // QUORATE_CORE_AGENT_LAUNCH_STEPS_LAUNCHES_H_
