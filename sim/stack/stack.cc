#include "sim/stack/stack.h"

#include <glog/logging.h>

#include <algorithm>

#include "absl/strings/numbers.h"
#include "io/status_macros.h"

namespace quorate::sim::stack {

Stack::Stack(World& world, const Plan& plan)
    : world(world),
      plan(plan),
      transcript(world),
      product(world, plan),
      instances(world, transcript),
      outages(world, plan, product, transcript),
      shop(plan),
      mesos(world, product.cluster.network(),
            {.servers = product.Profile(),
             .last_progress = [this] { return instances.last_change(); },
             .record =
                 [this](const std::string& line) { transcript.Add(line); }}) {
  for (AgentNode* agent : product.cluster.agents()) instances.Watch(*agent);
}

int Stack::RecentLosses(const std::string& app) const {
  return static_cast<int>(
      std::ranges::count_if(instances.history(), [&](const Instance& each) {
        return each.app == app && each.listening_since && each.ended &&
               !each.wait_status &&
               (!each.host->has_power() ||
                world.now() < *each.ended + 2 * Outages::kRecoveryTime);
      }));
}

std::string Stack::SourceOfMount(const Instance& instance,
                                 const std::string& target) const {
  for (const auto& [bundle, layers] : product.remote.mounts) {
    if (!bundle.ends_with(instance.spec.id)) continue;
    const json::Value config =
        json::Parse(instance.ReadOnHost(bundle + "/config.json"))
            .value_or(json::Value());
    for (const json::Value& mount : config["mounts"].items()) {
      if (mount["destination"].AsString() == target)
        return std::string(mount["source"].AsString());
    }
  }
  return "";
}

absl::StatusOr<Apps> Stack::StoredApps() {
  Apps apps;
  const auto add = [&](const json::Value& id, const json::Value& count,
                       const json::Value& variables) {
    App& app = apps[std::string(id.AsString())];
    app.instances = static_cast<int>(count.AsInt());
    CHECK(absl::SimpleAtoi(variables["REVISION"].AsString(), &app.revision));
    if (variables["LISTENS"].AsString() != "true")
      app.defect = App::Defect::kNeverListens;
  };
  const Terminal::Answer plain = mesos.Marathon({.target = "/v2/apps"});
  RETURN_IF_ERROR(plain.status());
  for (const json::Value& app : (*plain)["apps"].items()) {
    add(app["id"], app["instances"], app["env"]);
  }
  const Terminal::Answer pods = mesos.Marathon({.target = "/v2/pods"});
  RETURN_IF_ERROR(pods.status());
  for (const json::Value& pod : pods->items()) {
    add(pod["id"], pod["scaling"]["instances"], pod["environment"]);
  }
  return apps;
}

std::optional<Apps> Stack::SettledApps() {
  const io::Instant began = world.now();
  if (!AbleSince(began)) return std::nullopt;
  const auto deployments = mesos.Marathon({.target = "/v2/deployments"});
  if (!deployments.ok() || !deployments->items().empty()) return std::nullopt;
  const absl::StatusOr<Apps> apps = StoredApps();
  if (!apps.ok() || !AbleSince(began)) return std::nullopt;
  return *apps;
}

bool Stack::IsSound() {
  const auto works = [](const auto& app) {
    return app.second.defect == App::Defect::kNone;
  };
  return std::ranges::count_if(SettledApps().value_or(Apps()), works) ==
         std::ssize(shop.file);
}

void Feature::ExpectSuccess(const Exit& exit) {
  if (exit.status.ok()) return;
  // A fault that has only just made the command fail is seen at the next tick.
  stack_.world.RunFor(1s);
  if (!stack_.AbleSince(exit.began)) {
    return stack_.world.Tolerate("a command failed after a fault or a drain");
  }
  Fail("a command fails without a cause: ", exit.message, " (", exit.command,
       ")");
}

}  // namespace quorate::sim::stack
