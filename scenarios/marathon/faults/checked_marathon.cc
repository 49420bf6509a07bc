#include "scenarios/marathon/faults/checked_marathon.h"

#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/substitute.h"
#include "core/base/json/value.h"
#include "core/marathon/marathon.h"

namespace quorate::scenarios {
namespace {

constexpr char kCheckTiming[] =
    R"("delaySeconds":1,"intervalSeconds":5,"timeoutSeconds":4,)"
    R"("gracePeriodSeconds":60)";

std::string LabelsOf(const TestApp& app) {
  std::vector<std::string> labels;
  const auto add = [&](absl::string_view name, const auto& value) {
    labels.push_back(absl::Substitute(R"("$0":"$1")", name, value));
  };
  if (app.crashes && !app.verified && app.canaries == 0)
    add("QUORATE_DEPLOY_DEADLINE_SECONDS", 20);
  if (app.canaries > 0) add("QUORATE_CANARY_INSTANCES", app.canaries);
  if (app.promote_seconds > 0)
    add("QUORATE_CANARY_PROMOTE_SECONDS", app.promote_seconds);
  if (app.balanced && !TestApp::IsPod(app.id)) add("HAPROXY_GROUP", "external");
  return absl::StrJoin(labels, ",");
}

std::string UnreachableStrategyOf(const TestApp& app) {
  return absl::Substitute(
      R"("unreachableStrategy":)"
      R"({"inactiveAfterSeconds":$0,"expungeAfterSeconds":$1})",
      app.inactive_after_seconds, app.expunge_after_seconds);
}

std::string HealthChecksOf(const TestApp& app) {
  std::vector<std::string> checks;
  if (app.health_check || app.crashes) {
    checks.push_back(absl::StrCat(
        R"({"protocol":"COMMAND","command":{"value":"test -e ready"},)",
        kCheckTiming, "}"));
  }
  if (app.probed) {
    checks.push_back(absl::StrCat(R"({"protocol":"HTTP",)", kCheckTiming, "}"));
  }
  return absl::StrJoin(checks, ",");
}

std::string PodContainersOf(const TestApp& pod) {
  const std::string common = absl::StrCat(
      R"("resources":{"cpus":0.01,"mem":16},)",
      R"("endpoints":[{"name":"NAME","hostPort":0}],"name":"NAME",)",
      pod.resident() ? R"("volumeMounts":[{"name":"data","mountPath":"data"}],)"
                     : "");
  const std::string check = absl::StrCat(
      R"("healthCheck":{"exec":{"command":{"shell":"test -e ready"}},)",
      kCheckTiming, "},");
  return absl::Substitute(R"({$0$1"exec":{"command":{"shell":"$2"}}},)"
                          R"({$3"exec":{"command":{"shell":"sleep 1000000"}}})",
                          absl::StrReplaceAll(common, {{"NAME", "main"}}),
                          pod.health_check || pod.crashes ? check : "",
                          pod.Command(),
                          absl::StrReplaceAll(common, {{"NAME", "side"}}));
}

std::string PodJson(const TestApp& pod) {
  const std::string constraint = absl::StrCat(
      R"({"fieldName":"hostname","operator":)",
      absl::StrReplaceAll(pod.constraint, {{",", R"(,"value":)"}}), "}");
  return absl::Substitute(
      R"({"id":"$0","scaling":{"kind":"fixed","instances":$1},$2)"
      R"("executorResources":{"cpus":0.01,"mem":32},"labels":{$3},)"
      R"("containers":[$4],"scheduling":{"backoff":{"maxLaunchDelay":10},$5)"
      R"("upgrade":{"minimumHealthCapacity":$6,"maximumOverCapacity":$7},)"
      R"("placement":{"constraints":[$8]}}})",
      pod.id, pod.instances,
      pod.resident()
          ? R"("role":"db","volumes":[{"name":"data","persistent":{"size":8}}],)"
          : "",
      LabelsOf(pod), PodContainersOf(pod),
      pod.resident() ? "" : UnreachableStrategyOf(pod) + ",",
      pod.minimum_health, pod.resident() ? 0 : pod.over_capacity,
      pod.constraint.empty() ? "" : constraint);
}

std::string Sized(const TestApp& app, const std::string& json) {
  if (!app.resident()) return json;
  const std::string ports = absl::StrCat(
      R"(,"portDefinitions":[)",
      absl::StrJoin(std::vector<std::string>(app.size, R"({"port":0})"), ","),
      "]");
  return absl::StrReplaceAll(
      json, {{R"("mem":32)", absl::StrCat(R"("mem":)", 32 * app.size,
                                          TestApp::IsPod(app.id) ? "" : ports)},
             {R"("size":8)", absl::StrCat(R"("size":)", 8 * app.size)}});
}

}  // namespace

std::string TestApp::Command() const {
  return absl::StrCat(
      "echo revision ", revision,
      crashes ? "; exit 1" : "; sleep 2; touch ready; sleep 1000000");
}

std::string TestApp::ToJson() const {
  if (IsPod(id)) return Sized(*this, PodJson(*this));
  std::string json = absl::Substitute(
      R"({"id":"$0","cmd":"$1","instances":$2,"cpus":0.01,"mem":32,)"
      R"("maxLaunchDelaySeconds":10,"upgradeStrategy":)"
      R"({"minimumHealthCapacity":$3,"maximumOverCapacity":$4},)",
      id, Command(), instances, minimum_health, resident() ? 0 : over_capacity);
  json +=
      resident()
          ? R"("role":"db","container":{"type":"MESOS","volumes":[)"
            R"({"containerPath":"data","mode":"RW","persistent":{"size":8}}]})"
          : UnreachableStrategyOf(*this);
  if (!image.empty() && !resident()) {
    absl::StrAppend(&json,
                    R"(,"container":{"type":"DOCKER","docker":{"image":")",
                    image, R"("}})");
  }
  if (probed) json += R"(,"env":{"LISTENS":"true"})";
  if (!dependency.empty()) {
    absl::StrAppend(&json, R"(,"dependencies":[")", dependency, "\"]");
  }
  absl::StrAppend(&json, R"(,"constraints":[)",
                  constraint.empty()
                      ? ""
                      : absl::StrCat(R"(["hostname",)", constraint, "]"),
                  R"(],"healthChecks":[)", HealthChecksOf(*this),
                  R"(],"labels":{)", LabelsOf(*this), "}}");
  return Sized(*this, json);
}

framework_host::FrameworkFactory CheckedMarathon::Factory(
    bool replace_on_suspicion) {
  return marathon::NewFactory(
      {.engine = {.replace_on_suspicion = replace_on_suspicion}});
}

CheckedMarathon::CheckedMarathon(sim::stack::Testbed& bed,
                                 sim::ApiClient& client)
    : MarathonChecks(bed), client_(client) {
  bed.marathon.instances().front()->unsettled = [this] { return Unsettled(); };
}

CheckedMarathon::~CheckedMarathon() {
  bed_.marathon.instances().front()->unsettled = nullptr;
}

CheckedMarathon::Outcome CheckedMarathon::Put(const sim::FrameworkHostNode& via,
                                              const TestApp& app, bool force) {
  return Change(via, app.id, force, &app);
}

CheckedMarathon::Outcome CheckedMarathon::Delete(
    const sim::FrameworkHostNode& via, const std::string& app, bool force) {
  return Change(via, app, force, nullptr);
}

CheckedMarathon::Outcome CheckedMarathon::Change(
    const sim::FrameworkHostNode& via, const std::string& app, bool force,
    const TestApp* definition) {
  std::optional<sim::AcknowledgedChanges::Definition> wanted;
  if (definition) wanted = {definition->Command(), definition->instances};
  const auto outcome = std::make_shared<std::optional<int>>();
  const auto on_response = [=, this](const http::Response& response) {
    *outcome = response.status;
    OnResponse({{app, wanted}}, response);
  };
  const bool verify = definition && definition->verified;
  client_.Send(
      via.address(), definition ? "PUT" : "DELETE",
      absl::StrCat(TestApp::IsPod(app) ? "/v2/pods" : "/v2/apps", app,
                   force ? "?force=true" : "",
                   verify ? (force ? "&verify=true" : "?verify=true") : ""),
      definition ? definition->ToJson() : "", on_response);
  return outcome;
}

void CheckedMarathon::PutGroup(const sim::FrameworkHostNode& via,
                               const std::string& id,
                               const std::vector<TestApp>& apps, bool force) {
  Definitions wanted;
  std::vector<std::string> members;
  for (const TestApp& app : apps) {
    wanted[app.id] = {app.Command(), app.instances};
    members.push_back(app.ToJson());
  }
  client_.Send(via.address(), "PUT",
               absl::StrCat("/v2/groups", id, force ? "?force=true" : ""),
               absl::StrCat(R"({"apps":[)", absl::StrJoin(members, ","), "]}"),
               [this, wanted](const http::Response& response) {
                 OnResponse(wanted, response);
               });
}

void CheckedMarathon::OnResponse(const Definitions& wanted,
                                 const http::Response& response) {
  if (response.status == 400 || response.status == 422 ||
      response.status == 500) {
    return bed_.world.Fail(absl::StrCat("a valid change got ", response.status,
                                        ": ", response.body));
  }
  if (response.status != 200 && response.status != 201) return;
  const absl::StatusOr<json::Value> body = json::Parse(response.body);
  const auto version =
      marathon::ParseTimestamp(body.ok() ? (*body)["version"].AsString() : "");
  if (!version) return bed_.world.Fail("no version in " + response.body);
  for (const auto& [app, definition] : wanted) {
    acknowledged_.OnAcknowledged(app, *version, definition);
  }
  if (state() != nullptr) acknowledged_.Check(*state());
}

void CheckedMarathon::KillTask(const sim::FrameworkHostNode& via,
                               const Task& task, bool wipe) {
  MayKill(task);
  const std::string instance = task.instance_id();
  if (wipe) volumes_.MayRelease(instance);
  const std::string path =
      TestApp::IsPod(task.app)
          ? absl::StrCat("/v2/pods", task.app, "::instances/", instance)
          : absl::StrCat("/v2/apps", task.app, "/tasks/", task.task_id());
  client_.Send(via.address(), "DELETE", path + (wipe ? "?wipe=true" : ""), "",
               [](const http::Response&) {});
}

void CheckedMarathon::Purge(const sim::FrameworkHostNode& via,
                            const std::string& app) {
  if (state() == nullptr) return;
  for (const marathon::Reservation* kept : state()->RetainedOf(app)) {
    volumes_.MayRelease(kept->id);
    client_.Send(
        via.address(), "DELETE",
        absl::StrCat("/v2/quorate/volumes", app, "?instance=", kept->id), "",
        [](const http::Response&) {});
  }
}

CheckedMarathon::Outcome CheckedMarathon::Promote(
    const sim::FrameworkHostNode& via, const std::string& app, bool force) {
  canaries_.OnPromotionRequested(app);
  const auto outcome = std::make_shared<std::optional<int>>();
  client_.Send(
      via.address(), "POST",
      absl::StrCat("/v2/quorate/promote", app, force ? "?force=true" : ""), "",
      [outcome](const http::Response& response) {
        *outcome = response.status;
      });
  return outcome;
}

}  // namespace quorate::scenarios
