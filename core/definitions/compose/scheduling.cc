#include "core/definitions/compose/scheduling.h"

#include <algorithm>
#include <cmath>
#include <cstdint>
#include <limits>
#include <optional>
#include <string>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "core/definitions/compose/local_mounts.h"
#include "core/definitions/compose/names.h"
#include "core/definitions/compose/selection.h"
#include "core/definitions/spec/labels.h"

namespace quorate::cli::compose {
namespace {

using Op = marathon::Constraint::Op;

// Most services state no resources. They request little, and have no limit.
constexpr double kDefaultCpus = 0.05;
constexpr double kDefaultMem = 64;

// Services that are not selected count too, so that a selection changes no app.
bool IsAwaitedToComplete(const Project& project, const std::string& name) {
  return std::ranges::any_of(
      project.root["services"].members, [&](const auto& other) {
        return other.second["depends_on"][name]["condition"].text ==
               "service_completed_successfully";
      });
}

int64_t CountGpus(const Field& request) {
  const Field count = request.node().is_text() ? request : request["count"];
  if (request.node().is_map()) {
    request["driver"].Text();  // An agent's CDI files decide on the vendor.
    for (const Field& each : request["capabilities"].Items())
      each.Choice({"gpu", "compute", "utility", "video", "graphics"});
    if (const Field ids = request["device_ids"]; !ids.Items().empty()) {
      ids.Warn("gets as many GPUs, but the host chooses them; write a count");
      return std::ssize(ids.Items());
    }
  }
  if (count.Text("all") != "all") return count.Count(1);
  count.Warn("gets one GPU instead of all; write a count");
  return 1;
}

void TranslateResources(const Field& service, App& app) {
  const Field limits = service["deploy"]["resources"]["limits"];
  const Field requests = service["deploy"]["resources"]["reservations"];
  // Returns the request, and sets `cap`.
  const auto share = [](double request, double limit, double usual,
                        std::optional<double>& cap) {
    cap = limit > 0 ? limit : std::numeric_limits<double>::infinity();
    return request > 0 ? request : std::min(*cap, usual);
  };
  const double period = service["cpu_period"].Number();
  const double quota =
      service["cpu_quota"].Number() / (period > 0 ? period : 100'000);
  const double cpus = limits["cpus"].Or(service["cpus"]).Number();
  app.task.resources.cpus =
      share(requests["cpus"].Number(), cpus > 0 ? cpus : quota, kDefaultCpus,
            app.task.limits.cpus);
  app.task.resources.mem =
      share(requests["memory"].Or(service["mem_reservation"]).Mebibytes(),
            limits["memory"].Or(service["mem_limit"]).Mebibytes(), kDefaultMem,
            app.task.limits.mem);
  if (const Field pids = limits["pids"].Or(service["pids_limit"]);
      pids.present())
    app.AddParameter(pids, "pids-limit", pids.Text());
  const Field devices = requests["devices"].Or(service["gpus"]);
  int64_t gpus = 0;
  for (const Field& each :
       devices.node().is_text() ? std::vector{devices} : devices.Items())
    gpus += CountGpus(each);
  for (const Field& each : service["devices"].Items()) {
    if (!IsGpuDevice(each.node())) continue;
    each.Warn("gets one GPU, which the host chooses; write a count in 'gpus'");
    ++gpus;
  }
  if (service["runtime"].Choice({"runc", "crun", "nvidia"}) == "nvidia" &&
      gpus == 0) {
    service["runtime"].Warn("gets one GPU; write a count in 'gpus'");
    gpus = 1;
  }
  app.task.resources.gpus =
      static_cast<int>(std::min<int64_t>(gpus, INT32_MAX));
}

// The field of a Marathon constraint, or "".
std::string AgentField(const std::string& name) {
  constexpr absl::string_view kLabels = "node.labels.";
  if (absl::StartsWithIgnoreCase(name, kLabels))
    return name.substr(kLabels.size());
  return name == "node.hostname" ? "hostname" : "";
}

void TranslateConstraint(const Field& field, App& app) {
  const bool equals = !absl::StrContains(field.Text(), "!=");
  auto [name, value] = Cut(field.Text(), equals ? "==" : "!=");
  absl::StripAsciiWhitespace(&name);
  absl::StripAsciiWhitespace(&value);
  if (name == "node.platform.os" && equals == (value == "linux")) return;
  if (name == "node.role") {
    return field.Warn(
        "node.role has no effect, because agents have no such role; use "
        "node.labels.NAME with an attribute of the agents");
  }
  if (AgentField(name).empty() || value.empty())
    return field.Refuse(
        "must compare node.hostname or node.labels.NAME with == or !=");
  app.task.constraints.push_back({AgentField(name),
                                  equals ? Op::kIs : Op::kUnlike,
                                  equals ? value : "\\Q" + value + "\\E"});
}

void TranslatePlacement(const Field& placement, App& app) {
  for (const Field& each : placement["constraints"].Items())
    TranslateConstraint(each, app);
  const int64_t most = placement["max_replicas_per_node"].Count(0);
  if (most > 0 && app.mode != ServiceMode::kEveryAgent)
    app.task.constraints.push_back(
        {"hostname", Op::kMaxPer, absl::StrCat(most)});
  for (const Field& each : placement["preferences"].Items()) {
    if (IsOneOf(each["spread"].Text(),
                {"node.id", "node.hostname", "node.labels.rack"}))
      continue;
    each.Warn(
        "has no effect; instances are spread over hosts, zones and the "
        "attribute 'rack'");
  }
}

bool HasSlots(const App& app) {
  return app.task.indexed || app.labels.contains(marathon::kIndexedLabel);
}

// True if a service without a restart policy is restarted after an exit with 0.
bool IsServer(const Context& context, const Field& service, const App& app) {
  if (!app.routes.empty() || service["healthcheck"].present()) return true;
  // A deployed worker may rely on `deploy` alone, unless Marathon has recorded
  // that it restarts as written.
  const ClusterState& cluster = context.options.cluster;
  const DeployedApp* deployed = cluster.project.Find(app.id);
  if (service["deploy"].present() && deployed != nullptr &&
      !cluster.restart_as_written.contains(app.id) &&
      !deployed->labels.contains(marathon::kRestartLabel))
    return true;
  // Swarm restarts after any exit. Compose has these two keys as well.
  return std::ranges::any_of(
      service.node()["deploy"].members, [](const auto& each) {
        return !IsOneOf(each.first, {"replicas", "resources"});
      });
}

void TranslateRestarts(const Context& context, const Field& service, App& app) {
  const Field policy = service["deploy"]["restart_policy"];
  const Field restart = policy["condition"].Or(service["restart"]);
  const auto [condition, count] = Cut(restart.Text(), ":");
  int retries = static_cast<int>(policy["max_attempts"].Count(0));
  const bool may_end =
      IsOneOf(condition, {"no", "false", "none", "on-failure"});
  if ((!may_end &&
       !IsOneOf(condition, {"", "always", "unless-stopped", "any"})) ||
      (!count.empty() && !absl::SimpleAtoi(count, &retries))) {
    restart.Refuse("must be no, always, unless-stopped or on-failure[:COUNT]");
  }
  app.restart.backoff.seconds = static_cast<double>(policy["delay"].Seconds(1));
  if (app.mode == ServiceMode::kOnce && condition == "on-failure" &&
      retries == 0)
    retries = 9;
  if (retries > 0)
    app.restart.max_failures = std::min(retries, INT32_MAX - 1) + 1;
  if (app.mode == ServiceMode::kOnce ||
      (condition.empty() ? IsServer(context, service, app) : !may_end))
    return;
  if (app.mode == ServiceMode::kReplicated && !HasSlots(app) &&
      !app.labels.contains(marathon::kCanaryInstancesLabel)) {
    app.restart.only_on_failure = true;
    if (may_end && condition != "on-failure") app.restart.max_failures = 1;
  } else if (may_end) {
    restart.Warn(
        "has no effect on a service that is global or has slots or canaries, "
        "which always restarts; remove it");
  }
}

// A service that nobody calls may be a scheduler, which must not run twice.
bool TakesRequests(const Project& project, const Field& service,
                   const App& app) {
  return !app.routes.empty() || !service.node()["expose"].items.empty() ||
         std::ranges::any_of(
             project.root["services"].members, [&](const auto& other) {
               return DependenciesOf(other.second).contains(service.key());
             });
}

// False if a second instance would share data, a port, a device or a slot.
bool MayRunTwice(const Context& context, const Node& service, const App& app) {
  return app.mode == ServiceMode::kReplicated && !app.has_host_port &&
         service["devices"].items.empty() && app.task.resources.gpus == 0 &&
         !HasSlots(app) &&
         std::ranges::all_of(app.mounts, [&](const Mount& mount) {
           const auto* volume = mount.As<Mount::NamedVolume>();
           return mount.read_only || mount.is_files() ||
                  (volume != nullptr && volume->shared) ||
                  (app.lost_host.shares_writes &&
                   WritesToSharedPath(context, mount));
         });
}

bool HasOneWriter(const Context& context, const App& app) {
  return app.has_exclusive_volume ||
         (app.instances <= 1 && !app.lost_host.shares_writes &&
          std::ranges::any_of(app.mounts, [&](const Mount& mount) {
            return WritesToSharedPath(context, mount);
          }));
}

// `starts_first` is the default for `order`.
void TranslateUpdates(const Context& context, const Field& update,
                      bool starts_first, App& app) {
  if (const Field order = update["order"]; order.present())
    starts_first = order.Choice({"stop-first", "start-first"}) == "start-first";
  const int64_t parallelism = update["parallelism"].Count(1);
  const int64_t uptime =
      std::max(update["monitor"].Seconds(0), update["delay"].Seconds(0));
  const std::string action =
      update["failure_action"].Choice({"rollback", "pause", "continue"});
  if (action == "continue")
    update["failure_action"].Warn(
        "has no effect, and a failure rolls back; deploy with --no-verify "
        "instead");
  if (app.mode == ServiceMode::kOnce) return;
  if (action == "pause")
    app.upgrade.on_failure = marathon::UpgradePolicy::OnFailure::kStop;
  if (uptime > 0) app.upgrade.min_uptime_seconds = uptime;
  if (starts_first && (HasOneWriter(context, app) || app.has_host_port ||
                       app.mode == ServiceMode::kEveryAgent)) {
    update["order"].Warn(
        "has no effect on a service that is global, has a host port or writes "
        "to a volume, which stops first; remove it, or give a volume that "
        "takes two writers 'x-shared: true'");
    starts_first = false;
  }
  // The label would cost the containers' files, and avoid no outage.
  if (const auto label = app.labels.find(marathon::kRestartOrderLabel);
      !starts_first && label != app.labels.end() &&
      label->second == "start-first") {
    update["order"].Warn(absl::StrCat("must be start-first, or the label ",
                                      label->first, " has no effect"));
    app.labels.erase(label);
  }
  if (app.mode == ServiceMode::kEveryAgent) {
    app.upgrade.capacity.maximum_over_capacity = 0;
    if (parallelism != 1)
      update["parallelism"].Warn(
          "has no effect on a global service, which changes on one agent at a "
          "time; remove it");
    return;
  }
  // Marathon reads this as one replica at a time, however the service is
  // scaled.
  if (parallelism == 1 && app.has_replica_volumes) {
    app.upgrade.capacity = {1, 0};
    return;
  }
  // Rounding the share up keeps Marathon's own rounding from losing an
  // instance.
  const double ratio = static_cast<double>(parallelism) /
                       static_cast<double>(std::max<int64_t>(app.instances, 1));
  const double thousandths =
      parallelism == 0 ? 1000 : std::min(std::floor(ratio * 1000) + 1, 1000.0);
  app.upgrade.capacity = {
      .minimum_health_capacity = starts_first ? 1 : (1000 - thousandths) / 1000,
      .maximum_over_capacity =
          starts_first && parallelism != 1 ? thousandths / 1000 : 0};
}

}  // namespace

bool IsGpuDevice(const Node& device) {
  return !device.text.starts_with('/') &&
         absl::StrContains(device.text, "/gpu=");
}

void TranslateScheduling(const Context& context, const Field& service,
                         App& app) {
  const Field deploy = service["deploy"];
  const std::string mode =
      deploy["mode"].Choice({"replicated", "global", "replicated-job"});
  app.instances =
      static_cast<int>(deploy["replicas"].Or(service["scale"]).Count(1));
  if (mode == "replicated-job" ||
      IsAwaitedToComplete(context.project, service.key())) {
    if (mode == "global")
      deploy["mode"].Refuse(
          "a global service never completes; depend on its start or its "
          "health");
    app.mode = ServiceMode::kOnce;
  } else if (mode == "global") {
    app.mode = ServiceMode::kEveryAgent;
  }
  TranslateResources(service, app);
  TranslatePlacement(deploy["placement"], app);
}

void TranslatePolicies(const Context& context, const Field& service, App& app) {
  TranslateRestarts(context, service, app);
  TranslateUpdates(context, service["deploy"]["update_config"],
                   app.instances == 1 &&
                       MayRunTwice(context, service.node(), app) &&
                       TakesRequests(context.project, service, app),
                   app);
}

}  // namespace quorate::cli::compose
