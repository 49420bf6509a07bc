#include "core/agent/launch_steps/launches.h"

#include "absl/strings/match.h"

namespace quorate::agent {

using mesos::v1::ContainerInfo;

bool HasImage(const ContainerInfo& container) {
  return IsDockerType(container) || container.mesos().has_image();
}

io::SandboxPath SandboxOf(const Launch& launch) {
  const Launch* top = &launch;
  while (top->parent != nullptr) top = top->parent;
  const std::string& root = top->config.sandbox;
  const std::string& sandbox = launch.config.sandbox;
  if (!absl::StartsWith(sandbox, root + "/")) return {sandbox, ""};
  return {root, sandbox.substr(root.size() + 1)};
}

std::set<std::string> IdsOf(const std::vector<Launch*>& launches) {
  std::set<std::string> ids;
  for (const Launch* launch : launches) ids.insert(launch->config.id);
  return ids;
}

}  // namespace quorate::agent
