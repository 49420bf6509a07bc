#include "core/agent/launch_steps/launches.h"

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"

namespace quorate::agent {

using mesos::v1::ContainerInfo;

bool IsDockerType(const ContainerInfo& container) {
  return container.has_type() && container.type() == ContainerInfo::DOCKER;
}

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

absl::StatusOr<std::string> NormalizePath(absl::string_view path) {
  if (path.find('\0') != path.npos) {
    return absl::InvalidArgumentError("a path must not contain a NUL byte");
  }
  std::vector<absl::string_view> parts;
  for (absl::string_view part : absl::StrSplit(path, '/', absl::SkipEmpty())) {
    if (part == ".") continue;
    if (part != "..") {
      parts.push_back(part);
    } else if (!parts.empty()) {
      parts.pop_back();
    } else {
      return absl::InvalidArgumentError(
          absl::StrCat("'", path, "' leaves its directory through '..'"));
    }
  }
  return absl::StrCat(absl::StartsWith(path, "/") ? "/" : "",
                      absl::StrJoin(parts, "/"));
}

}  // namespace quorate::agent
