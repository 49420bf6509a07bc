#include "sim/cluster/stack/shop.h"

#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/substitute.h"

namespace quorate::sim::stack {
namespace {

constexpr char kCheckTimes[] =
    R"("intervalSeconds":5,"timeoutSeconds":3,"gracePeriodSeconds":20)";

constexpr char kShopCommand[] = "sleep 1000000";

std::string UpgradeOf(const App& app) {
  return absl::Substitute(
      R"({"minimumHealthCapacity":$0,"maximumOverCapacity":$1})",
      app.minimum_health, app.over_capacity);
}

// The members that apps and pods have in common.
std::string CommonMembers(const std::string& id, const App& app) {
  std::string json = absl::Substitute(
      R"("id":"$0","user":"shop","secrets":{"s":{"source":"$1"}},)"
      R"("$2":{"REVISION":"$3","LISTENS":"true","PASSWORD":{"secret":"s"}},)"
      R"("labels":{"HAPROXY_GROUP":"external")",
      id, kSecret, app.is_pod ? "environment" : "env", app.revision);
  for (const auto& [name, value] : app.labels) {
    absl::SubstituteAndAppend(&json, R"(,"$0":"$1")", name, value);
  }
  return json + "}";
}

std::string AppJson(const std::string& id, const App& app) {
  std::string json = absl::Substitute(
      R"({$0,"cpus":0.1,"mem":$7,"instances":$1,"cmd":"$2",)"
      R"("portDefinitions":[{"port":$3}],"upgradeStrategy":$4,)"
      R"("healthChecks":[{$5,$6}])",
      CommonMembers(id, app), app.instances, kShopCommand, app.service_port,
      UpgradeOf(app), kCheckTimes,
      app.probed ? R"("protocol":"HTTP")"
                 : R"("protocol":"MESOS_HTTP","delaySeconds":2)",
      app.memory);
  if (app.volume_is_named) {
    json +=
        R"(,"container":{"type":"MESOS","volumes":[{"containerPath":"data",)"
        R"("mode":"RW","external":{"name":"rows"}}]})";
  } else if (app.has_volume) {
    json += R"(,"role":"shop","container":{"type":"MESOS","volumes":[)"
            R"({"containerPath":"data","mode":"RW","persistent":{"size":8}}]})";
  }
  if (!app.dependency.empty()) {
    absl::StrAppend(&json, R"(,"dependencies":[")", app.dependency, "\"]");
  }
  return json + "}";
}

std::string PodJson(const std::string& id, const App& pod) {
  return absl::Substitute(
      R"({$0,"scaling":{"kind":"fixed","instances":$1},)"
      R"("scheduling":{"upgrade":$2},"containers":[{"name":"main",)"
      R"("resources":{"cpus":0.1,"mem":$5},"exec":{"command":{"shell":"$3"}},)"
      R"("endpoints":[{"name":"http","hostPort":0}],)"
      R"("healthCheck":{"http":{"endpoint":"http"},"delaySeconds":2,$4}}]})",
      CommonMembers(id, pod), pod.instances, UpgradeOf(pod), kShopCommand,
      kCheckTimes, pod.memory);
}

}  // namespace

std::string GroupJson(const Apps& apps) {
  std::vector<std::string> plain;
  std::vector<std::string> pods;
  for (const auto& [id, app] : apps) {
    app.is_pod ? pods.push_back(PodJson(id, app))
               : plain.push_back(AppJson(id, app));
  }
  return absl::Substitute(R"({"id":"/shop","apps":[$0],"pods":[$1]})",
                          absl::StrJoin(plain, ","), absl::StrJoin(pods, ","));
}

Shop::Shop(const Plan& plan) {
  const auto has = [&](const char* knob) { return plan.at(knob) != 0; };
  App& web = file[kWeb] = {.instances = 3, .service_port = 10000};
  App& api = file[kApi] = {.instances = 2, .service_port = 10001};
  App& db = file[kDb] = {.service_port = 10002,
                         .minimum_health = 0,
                         .over_capacity = 0,
                         .has_volume = true};
  web.labels["HAPROXY_0_VHOST"] = kWebHost;
  db.volume_is_named = has("named-volume");
  web.probed = has("http-probes");
  api.is_pod = has("pod");
  if (api.is_pod) api.labels["HAPROXY_0_PORT"] = absl::StrCat(api.service_port);
  if (has("canaries")) web.labels["QUORATE_CANARY_INSTANCES"] = "1";
  if (has("long-uptime")) db.labels["QUORATE_DEPLOY_MIN_UPTIME_SECONDS"] = "30";
  if (has("one-by-one")) web.over_capacity = api.over_capacity = 0;
  if (has("half-capacity")) web.minimum_health = api.minimum_health = 0.5;
  if (has("dependencies")) {
    web.dependency = kApi;
    api.dependency = kDb;
  }
}

}  // namespace quorate::sim::stack
