#include "core/protocol/launch_spec/lint.h"

#include "core/protocol/launch_spec/docker_parameters.h"
#include "core/protocol/launch_spec/uri.h"

namespace quorate::launch_spec {

std::vector<std::string> LintDockerParameters(
    const std::vector<std::pair<std::string, std::string>>& parameters) {
  std::vector<std::string> problems;
  DockerParameters parsed;
  for (const auto& [key, value] : parameters) {
    const absl::Status status = AddDockerParameter(key, value, &parsed);
    if (!status.ok()) problems.emplace_back(status.message());
  }
  // A refused parameter leaves `parsed` incomplete.
  if (!problems.empty()) return problems;
  const absl::Status status = CheckLogOptions(parsed.log);
  if (!status.ok()) problems.emplace_back(status.message());
  return problems;
}

std::vector<std::string> LintUri(const std::string& uri,
                                 const std::string& output_file) {
  mesos::v1::CommandInfo::URI request;
  request.set_value(uri);
  request.set_output_file(output_file);
  // An agent with --frameworks_home accepts relative paths.
  const auto item = PlanFetch(request, /*frameworks_home=*/"/home");
  if (item.ok()) return {};
  return {std::string(item.status().message())};
}

}  // namespace quorate::launch_spec
