#include "core/agent/launch_steps/launches.h"

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/agent/launch_steps/disk_queue.h"
#include "io/status_macros.h"

namespace quorate::agent {

using mesos::v1::ContainerInfo;

bool HasImage(const ContainerInfo& container) {
  return launch_spec::IsDockerType(container) || container.mesos().has_image();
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

absl::Status RemoveAllBut(const std::set<std::string>& live, io::Disk& disk,
                          const std::string& directory) {
  ASSIGN_OR_RETURN(const auto ids, ListIfPresent(disk, directory));
  absl::Status status;
  for (const std::string& id : ids) {
    if (!live.contains(id))
      status.Update(disk.RemoveTree(absl::StrCat(directory, "/", id)));
  }
  return status;
}

}  // namespace quorate::agent
