#include "core/definitions/compose/cluster_state.h"

#include <algorithm>
#include <string>

#include "absl/strings/str_cat.h"
#include "core/definitions/spec/labels.h"

namespace quorate::cli::compose {

void DeployedMount::Read(const client::Field& in) {
  in.Required("containerPath", target);
  in.Optional("hostPath", source);
  in.Optional("external.name", source);
  in.Optional("external.provider", provider);
}

void DeployedApp::Read(const client::Field& in) {
  in.Required("id", id);
  in.Optional("container.docker.image", image);
  in.Optional(absl::StrCat("labels.", marathon::kComposeOriginLabel), origin);
  in.Optional("env", env);
  in.Optional("labels", labels);
  in.Optional("instances", instances);
  in.Read(source);
  in.Optional("container.volumes", mounts);
}

const DeployedApp* DeployedProject::Find(const std::string& id) const {
  const auto it = std::ranges::find(apps, id, &DeployedApp::id);
  return it == apps.end() ? nullptr : &*it;
}

void DeployedProject::Read(const client::Field& in) {
  in.Required("apps", apps);
}

}  // namespace quorate::cli::compose
