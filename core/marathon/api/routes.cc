#include "core/marathon/api/routes.h"

#include <array>
#include <ranges>
#include <span>

#include "absl/strings/match.h"
#include "absl/strings/strip.h"
#include "core/definitions/catalog/catalog.h"
#include "core/definitions/spec/id.h"
#include "core/marathon/api/api.h"
#include "core/marathon/api/handlers.h"
#include "core/marathon/ingress/routes.h"
#include "core/marathon/projects/routes/routes.h"
#include "core/marathon/volumes/routes/routes.h"

namespace quorate::marathon {
namespace routes {
namespace {

constexpr Route kAppRoutes[] = {
    {"GET", "/v2/apps", h::ListApps, kReadSome},
    {"POST", "/v2/apps", h::PostApp, kDeploySome, kEdit},
    {"PUT", "/v2/apps", h::PutApps, kDeploySome, kEdit},
    {"PATCH", "/v2/apps", h::PutApps, kDeploySome, kEdit},
    {"GET", "/v2/apps/*", h::ListAppsOfGroup, kReadBelow},
    {"GET", "/v2/apps{id}/*", h::ListAppsOfGroup, kReadBelow},
    {"POST", "/v2/apps{id}/restart", h::RestartApp, kDeployId, kDryRun},
    {"GET", "/v2/apps{id}/tasks", h::ListAppTasks, kReadBelow},
    {"DELETE", "/v2/apps{id}/tasks", h::KillAppTasks, kDeployId},
    {"DELETE", "/v2/apps{id}/tasks/{name}", h::KillAppTask, kDeployId},
    {"GET", "/v2/apps{id}/versions", h::ListAppVersions, kReadId},
    {"GET", "/v2/apps{id}/versions/{name}", h::GetAppVersion, kReadId,
     kOfVersion},
    {"GET", "/v2/apps{id}", h::GetApp, kReadId},
    {"PUT", "/v2/apps{id}", h::PutApp, kDeployId, kEdit},
    {"PATCH", "/v2/apps{id}", h::PutApp, kDeployId, kEdit},
    {"DELETE", "/v2/apps{id}", h::DeleteApp, kDeployId, kDryRun},

    {"GET", "/v2/tasks", h::ListTasks, kReadSome},
    {"POST", "/v2/tasks/delete", h::KillTasks, kDeploySome, kBody},

    {"GET", "/v2/groups", h::GetGroup, kReadBelow},
    {"POST", "/v2/groups", h::PostGroup, kDeploySome, kGroupEdit},
    {"PUT", "/v2/groups", h::PutGroup, kDeploySome, kGroupEdit},
    {"DELETE", "/v2/groups", h::DeleteGroup, kDeployId, kDryRun},
    {"GET", "/v2/groups/versions", h::ListGroupVersions, kReadBelow},
    {"GET", "/v2/groups/versions/{name}", h::GetGroupVersion, kReadBelow,
     kOfVersion},
    {"GET", "/v2/groups{id}/versions", h::ListGroupVersions, kReadBelow},
    {"GET", "/v2/groups{id}/versions/{name}", h::GetGroupVersion, kReadBelow,
     kOfVersion},
    {"PUT", "/v2/groups{id}/versions/{name}", h::RestoreGroupVersion, kDeployId,
     kDryRun},
    {"GET", "/v2/groups{id}", h::GetGroup, kReadBelow},
    {"POST", "/v2/groups{id}", h::PostGroup, kDeploySome, kGroupEdit},
    {"PUT", "/v2/groups{id}", h::PutGroup, kDeploySome, kGroupEdit},
    {"PATCH", "/v2/groups{id}", h::PatchGroup, kDeployId, kGroupEdit},
    {"DELETE", "/v2/groups{id}", h::DeleteGroup, kDeployId, kDryRun},

    {"GET", "/v2/pods", h::ListPods, kReadSome},
    {"POST", "/v2/pods", h::PostPod, kDeploySome, kEdit},
    {"GET", "/v2/pods/::status", h::ListPodStatuses, kReadSome},
    {"GET", "/v2/pods{id}::status", h::GetPodStatus, kReadId},
    {"GET", "/v2/pods{id}::versions", h::ListPodVersions, kReadId},
    {"GET", "/v2/pods{id}::versions/{name}", h::GetPodVersion, kReadId,
     kOfVersion},
    {"DELETE", "/v2/pods{id}::instances", h::KillPodInstances, kDeployId,
     kBody},
    {"DELETE", "/v2/pods{id}::instances/{name}", h::KillPodInstance, kDeployId},
    {"GET", "/v2/pods{id}", h::GetPod, kReadId},
    {"PUT", "/v2/pods{id}", h::PutPod, kDeployId, kEdit},
    {"DELETE", "/v2/pods{id}", h::DeletePod, kDeployId, kDryRun},

    {"GET", "/v2/deployments", h::ListDeployments, kReadSome},
    {"GET", "/v2/deployments/{name}", h::GetDeployment, kReadSome},
    {"DELETE", "/v2/deployments/{name}", h::DeleteDeployment, kDeploySome},
    {"GET", "/v2/queue", h::ListQueue, kReadSome},
    {"DELETE", "/v2/queue{id}/delay", h::ResetDelay, kDeployId},
    {"GET", "/v2/quorate/apps", h::ListSummaries, kReadBelow},
    {"GET", "/v2/quorate/apps{id}", h::ListSummaries, kReadBelow},
    {"GET", "/v2/quorate/deployments/{name}", h::GetProgress, kReadSome},
};

constexpr Route kOperationRoutes[] = {
    {"POST", "/v2/quorate/promote{id}", h::Promote, kDeployId},
    {"POST", "/v2/quorate/rebalance", h::PostRebalance, kDeployId, kEdit},
    {"POST", "/v2/quorate/rebalance{id}", h::PostRebalance, kDeployId, kEdit},
    {"DELETE", "/v2/quorate/rebalance", h::DeleteRebalance, kDeployId},
    {"DELETE", "/v2/quorate/rebalance{id}", h::DeleteRebalance, kDeployId},
    {"GET", "/v2/quorate/operations", h::ListOperations, kReadSome},
    {"DELETE", "/v2/quorate/operations", h::CancelOperation, kDeployId},
    {"DELETE", "/v2/quorate/operations{id}", h::CancelOperation, kDeployId},
    {"GET", "/v2/quorate/drains/{name}", h::GetDrain, kAdministerAll},
    {"PUT", "/v2/quorate/drains/{name}", h::PutDrain, kAdministerAll},
    {"DELETE", "/v2/quorate/drains/{name}", h::DeleteDrain, kAdministerAll},
    {"GET", "/v2/quorate/facts", h::GetFacts, kReadSome},
};

constexpr Route kServerRoutes[] = {
    {"GET", "/v2/info", h::GetInfo, kMonitorSome},
    {"GET", "/v2/leader", h::GetLeader, kMonitorSome},
    {"DELETE", "/v2/leader", h::DeleteLeader, kAdministerAll},
    {"GET", "/v2/plugins", h::ListPlugins, kMonitorSome},
};

// The first match wins.
auto All() {
  static const std::array<std::span<const Route>, 8> kTables = {
      kAppRoutes,   OfProjects(), kOperationRoutes, OfFiles(),
      OfServices(), OfVolumes(),  OfIngress(),      kServerRoutes};
  return std::views::join(kTables);
}

}  // namespace
}  // namespace routes

namespace {

bool Matches(absl::string_view pattern, absl::string_view path,
             absl::string_view& id, absl::string_view& name) {
  id = kRootId;
  name = "";
  if (absl::ConsumeSuffix(&pattern, "{name}")) {
    name = path.substr(path.rfind('/') + 1);
    path.remove_suffix(name.size());
  }
  constexpr absl::string_view kId = "{id}";
  const size_t at = pattern.find(kId);
  if (at == absl::string_view::npos) return pattern == path;
  if (!absl::ConsumePrefix(&path, pattern.substr(0, at)) ||
      !absl::ConsumeSuffix(&path, pattern.substr(at + kId.size()))) {
    return false;
  }
  id = path;
  return id.size() > 1 && id.front() == '/';
}

// True if all of `path` after "/v2/<collection>" is an existing id.
bool EndsInStoredId(absl::string_view path, const Catalog& catalog) {
  const size_t slash = path.find('/', absl::string_view("/v2/").size());
  if (slash == absl::string_view::npos) return false;
  const absl::string_view id = path.substr(slash);
  if (absl::StartsWith(path, "/v2/groups/")) return catalog.FindGroup(id);
  return absl::StartsWith(path, "/v2/apps/") && catalog.FindSpec(id);
}

}  // namespace

std::vector<std::pair<absl::string_view, absl::string_view>> ApiRoutes() {
  std::vector<std::pair<absl::string_view, absl::string_view>> listed;
  for (const Route& route : routes::All())
    listed.emplace_back(route.method, route.pattern);
  return listed;
}

RouteMatch FindRoute(absl::string_view method, absl::string_view path,
                     const Catalog& catalog) {
  if (method == "HEAD") method = "GET";
  const bool is_stored_id = EndsInStoredId(path, catalog);
  RouteMatch match;
  for (const Route& route : routes::All()) {
    absl::string_view id;
    absl::string_view name;
    if (!Matches(route.pattern, path, id, name)) continue;
    if (is_stored_id && !absl::EndsWith(route.pattern, "{id}")) continue;
    if (route.method == method) {
      return {&route, std::string(id), std::string(name), {}};
    }
    match.allowed.insert(route.method);
  }
  return match;
}

}  // namespace quorate::marathon
