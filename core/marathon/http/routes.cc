#include "core/marathon/http/routes.h"

#include "absl/strings/match.h"
#include "absl/strings/strip.h"
#include "core/marathon/catalog/catalog.h"
#include "core/marathon/http/handlers.h"
#include "core/marathon/spec/id.h"

namespace quorate::marathon {
namespace {

namespace h = handlers;

constexpr int kBody = Route::kBody;
constexpr int kDryRun = Route::kDryRun;
constexpr int kOfVersion = Route::kVersion;
constexpr int kEdit = kBody | kDryRun;
constexpr int kGroupEdit = kEdit | Route::kAnyBodyType;

// The first match wins.
constexpr Route kRoutes[] = {
    {"GET", "/v2/apps", h::ListApps},
    {"POST", "/v2/apps", h::PostApp, kEdit},
    {"PUT", "/v2/apps", h::PutApps, kEdit},
    {"PATCH", "/v2/apps", h::PutApps, kEdit},
    {"GET", "/v2/apps/*", h::ListAppsOfGroup},
    {"GET", "/v2/apps{id}/*", h::ListAppsOfGroup},
    {"POST", "/v2/apps{id}/restart", h::RestartApp, kDryRun},
    {"GET", "/v2/apps{id}/tasks", h::ListAppTasks},
    {"DELETE", "/v2/apps{id}/tasks", h::KillAppTasks},
    {"DELETE", "/v2/apps{id}/tasks/{name}", h::KillAppTask},
    {"GET", "/v2/apps{id}/versions", h::ListAppVersions},
    {"GET", "/v2/apps{id}/versions/{name}", h::GetAppVersion, kOfVersion},
    {"GET", "/v2/apps{id}", h::GetApp},
    {"PUT", "/v2/apps{id}", h::PutApp, kEdit},
    {"PATCH", "/v2/apps{id}", h::PutApp, kEdit},
    {"DELETE", "/v2/apps{id}", h::DeleteApp, kDryRun},

    {"GET", "/v2/tasks", h::ListTasks},
    {"POST", "/v2/tasks/delete", h::KillTasks, kBody},

    {"GET", "/v2/groups", h::GetGroup},
    {"POST", "/v2/groups", h::PostGroup, kGroupEdit},
    {"PUT", "/v2/groups", h::PutGroup, kGroupEdit},
    {"DELETE", "/v2/groups", h::DeleteGroup, kDryRun},
    {"GET", "/v2/groups/versions", h::ListGroupVersions},
    {"GET", "/v2/groups/versions/{name}", h::GetGroupVersion, kOfVersion},
    {"GET", "/v2/groups{id}/versions", h::ListGroupVersions},
    {"GET", "/v2/groups{id}/versions/{name}", h::GetGroupVersion, kOfVersion},
    {"PUT", "/v2/groups{id}/versions/{name}", h::RestoreGroupVersion, kDryRun},
    {"GET", "/v2/groups{id}", h::GetGroup},
    {"POST", "/v2/groups{id}", h::PostGroup, kGroupEdit},
    {"PUT", "/v2/groups{id}", h::PutGroup, kGroupEdit},
    {"PATCH", "/v2/groups{id}", h::PatchGroup, kGroupEdit},
    {"DELETE", "/v2/groups{id}", h::DeleteGroup, kDryRun},

    {"GET", "/v2/pods", h::ListPods},
    {"POST", "/v2/pods", h::PostPod, kEdit},
    {"GET", "/v2/pods/::status", h::ListPodStatuses},
    {"GET", "/v2/pods{id}::status", h::GetPodStatus},
    {"GET", "/v2/pods{id}::versions", h::ListPodVersions},
    {"GET", "/v2/pods{id}::versions/{name}", h::GetPodVersion, kOfVersion},
    {"DELETE", "/v2/pods{id}::instances", h::KillPodInstances, kBody},
    {"DELETE", "/v2/pods{id}::instances/{name}", h::KillPodInstance},
    {"GET", "/v2/pods{id}", h::GetPod},
    {"PUT", "/v2/pods{id}", h::PutPod, kEdit},
    {"DELETE", "/v2/pods{id}", h::DeletePod, kDryRun},

    {"GET", "/v2/deployments", h::ListDeployments},
    {"GET", "/v2/deployments/{name}", h::GetDeployment},
    {"DELETE", "/v2/deployments/{name}", h::DeleteDeployment},
    {"GET", "/v2/queue", h::ListQueue},
    {"DELETE", "/v2/queue{id}/delay", h::ResetDelay},
    {"GET", "/v2/quorate/apps", h::ListSummaries},
    {"GET", "/v2/quorate/apps{id}", h::ListSummaries},
    {"GET", "/v2/quorate/deployments/{name}", h::GetProgress},
    {"GET", "/v2/quorate/services", h::ListServices},
    {"GET", "/v2/quorate/reservations", h::ListReservations},
    {"PUT", "/v2/quorate/balancers/{name}", h::PutBalancer, kBody},

    {"GET", "/v2/info", h::GetInfo},
    {"GET", "/v2/leader", h::GetLeader},
    {"DELETE", "/v2/leader", h::DeleteLeader},
    {"GET", "/v2/plugins", h::ListPlugins},
};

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

RouteMatch FindRoute(absl::string_view method, absl::string_view path,
                     const Catalog& catalog) {
  if (method == "HEAD") method = "GET";
  const bool is_stored_id = EndsInStoredId(path, catalog);
  RouteMatch match;
  for (const Route& route : kRoutes) {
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
