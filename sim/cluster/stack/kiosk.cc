#include "sim/cluster/stack/kiosk.h"

#include <glog/logging.h>

#include <algorithm>
#include <csignal>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"

namespace quorate::sim::stack {

std::string Kiosk::Service(const std::string& name, const std::string& script,
                           const std::string& keys) {
  return absl::StrCat(
      "\n  ", name,
      ": {image: registry.test/kiosk, entrypoint: [/bin/sh, -c, '", script,
      "'], ", keys, "}");
}

Exit Kiosk::Deploy(const std::string& services, const std::string& flags) {
  stack_.product.remote.images["registry.test/kiosk:latest"].command = kForever;
  stack_.mesos.files["/kiosk/compose.yaml"] = "services:" + services;
  return Run("deploy /kiosk " + flags);
}

Exit Kiosk::Run(const std::string& line) {
  return stack_.mesos.Run(line, {.user = "admin"});
}

bool Kiosk::Says(const std::string& line, const std::string& text) {
  return absl::StrContains(Run(line).output, text);
}

const Instance* Kiosk::Only(const std::string& service) const {
  const Instances::List all = stack_.instances.Running("/kiosk/" + service);
  return all.size() == 1 ? all.front() : nullptr;
}

Node& Kiosk::AgentOf(const Instance& instance) {
  return static_cast<Node&>(*instance.host);
}

void Kiosk::Crash(const Instance& instance) {
  CHECK(AgentOf(instance)
            .process()
            ->containers()
            .Signal(instance.spec.id, SIGKILL)
            .ok());
}

bool Kiosk::ComesBack(const Instance& crashed, io::Duration within) {
  return stack_.world.RunUntil(
      [&] {
        return std::ranges::any_of(
            stack_.instances.Running(crashed.app), [&](const Instance* each) {
              return each != &crashed && each->spec.id == crashed.spec.id;
            });
      },
      within);
}

std::string Kiosk::IdentityOf(const Instance& instance) const {
  for (const auto& [bundle, layers] : stack_.product.remote.mounts) {
    if (!bundle.ends_with(instance.spec.id)) continue;
    const json::Value config =
        json::Parse(instance.ReadOnHost(bundle + "/config.json"))
            .value_or(json::Value());
    return absl::StrCat(config["hostname"].AsString(), " ",
                        instance.ReadOnHost(bundle + "/origin"));
  }
  return "";
}

}  // namespace quorate::sim::stack
