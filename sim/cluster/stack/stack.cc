#include "sim/cluster/stack/stack.h"

#include <glog/logging.h>

#include <algorithm>

#include "absl/strings/numbers.h"
#include "io/status_macros.h"
#include "sim/report/check_counts.h"

namespace quorate::sim::stack {

Stack::Stack(World& world, const Plan& plan)
    : world(world),
      plan(plan),
      product(world, plan),
      outages(world, plan, product, instances),
      faults(world, plan, product, outages, transcript),
      shop(plan),
      mesos(
          world, product.cluster.network(),
          {.variables = product.Profile(),
           .last_progress = [this] { return instances.last_change(); },
           .record = [this](const std::string& line) { transcript.Add(line); },
           .ensemble = &product.cluster.zookeeper()}) {
  // No job of the swarm is concurrent.
  product.cluster.checks().one_writer().subject_of =
      [](const io::ContainerSpec& spec) -> std::string {
    const auto job = spec.environment.find("CHRONOS_JOB_NAME");
    return job == spec.environment.end() ? "" : "the job " + job->second;
  };
}

void Stack::Tick() {
  faults.Tick();
  outages.Tick();
}

bool Stack::Breaks(const char* check, const Path& path, io::Instant since,
                   bool has_failed) {
  const char* const exemption = outages.ExemptionFor(path, since);
  if (exemption == nullptr) {
    CountJudged(world, check, faults.active());
    return has_failed;
  }
  CountExempted(world, check, exemption, faults.active());
  CountCovered(world, check, exemption, has_failed);
  return false;
}

std::vector<const HaproxyNode*> Stack::SoundBalancers() {
  std::vector<const HaproxyNode*> sound;
  for (const HaproxyNode* each : product.balancers) {
    if (outages.IsClear(Path().Program(*each), world.now()))
      sound.push_back(each);
  }
  return sound;
}

absl::StatusOr<Apps> Stack::StoredApps() {
  Apps apps;
  const auto add = [&](const json::Value& id, const json::Value& count,
                       const json::Value& variables) {
    App& app = apps[std::string(id.AsString())];
    app.instances = static_cast<int>(count.AsInt());
    CHECK(absl::SimpleAtoi(variables["REVISION"].AsString(), &app.revision));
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
  const auto deployments = mesos.Marathon({.target = "/v2/deployments"});
  if (!deployments.ok() || !deployments->items().empty()) return std::nullopt;
  const absl::StatusOr<Apps> apps = StoredApps();
  if (!apps.ok()) return std::nullopt;
  return *apps;
}

bool Stack::Runs(const std::string& id, const App& app) const {
  const Instances::List running = instances.Running(id);
  return std::ssize(running) == app.instances &&
         std::ranges::all_of(running, [&](const Instance* each) {
           return each->healthy() && each->revision == app.revision;
         });
}

bool Stack::IsSound() {
  const auto works = [this](const auto& app) {
    return Runs(app.first, app.second);
  };
  return std::ranges::count_if(SettledApps().value_or(Apps()), works) ==
         std::ssize(shop.file);
}

void Feature::ExpectSuccess(const Exit& exit, const Path& path) {
  constexpr char kCheck[] = "a command succeeds";
  const bool has_failed = !exit.status.ok();
  // A delay explains only that the user has stopped waiting.
  if (absl::IsDeadlineExceeded(exit.status)
          ? Breaks(kCheck, path, now() - Terminal::kWaitLimit, has_failed)
          : Breaks(kCheck, Path(path).WithoutDelays(), exit.began,
                   has_failed)) {
    Fail("a command fails without a cause: ", exit.message, " (", exit.command,
         ")");
  }
}

}  // namespace quorate::sim::stack
