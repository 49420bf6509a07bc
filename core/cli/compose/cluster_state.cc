#include "core/cli/compose/cluster_state.h"

#include <algorithm>
#include <string>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"

namespace quorate::cli::compose {

void DeployedMount::Read(const client::Field& in) {
  in.Required("containerPath", target);
  in.Optional("hostPath", source);
  in.Optional("external.name", source);
  in.Optional("external.provider", provider);
  in.Optional("mode", mode);
}

void DeployedApp::Read(const client::Field& in) {
  in.Required("id", id);
  in.Required("instances", instances);
  in.Optional("container.docker.image", image);
  in.Optional(absl::StrCat("labels.", kServiceLabel), service);
  in.Optional(absl::StrCat("labels.", kOriginLabel), origin);
  in.Optional("env", env);
  in.Read(source);
  in.Optional("container.volumes", mounts);
}

const DeployedApp* DeployedProject::Find(const std::string& id) const {
  const auto it = std::ranges::find(apps, id, &DeployedApp::id);
  return it == apps.end() ? nullptr : &*it;
}

void AgentPorts::Read(const client::Field& in) {
  struct Agent {
    std::string ports;  // "[53-53, 31000-32000]"
    void Read(const client::Field& agent) {
      agent.Optional("resources.ports", ports);
    }
  };
  std::vector<Agent> agents;
  in.Required("slaves", agents);
  for (const Agent& agent : agents) {
    for (const absl::string_view text :
         absl::StrSplit(agent.ports, absl::ByAnyChar("[],"))) {
      const std::pair<std::string, std::string> ends =
          absl::StrSplit(text, '-');
      std::pair<int64_t, int64_t> range;
      if (absl::SimpleAtoi(ends.first, &range.first) &&
          absl::SimpleAtoi(ends.second, &range.second))
        ranges.insert(range);
    }
  }
}

void DeployedProject::Read(const client::Field& in) {
  in.Required("apps", apps);
}

}  // namespace quorate::cli::compose
