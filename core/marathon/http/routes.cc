#include "core/marathon/http/routes.h"

#include "absl/strings/match.h"
#include "absl/strings/strip.h"
#include "core/marathon/catalog/catalog.h"
#include "core/marathon/http/api.h"
#include "core/marathon/http/certificates.h"
#include "core/marathon/http/files.h"
#include "core/marathon/http/handlers.h"
#include "core/marathon/http/projects.h"
#include "core/marathon/http/sources.h"
#include "core/marathon/spec/id.h"

namespace quorate::marathon {
namespace {

namespace h = handlers;

using rights::kAdministerAll;
using rights::kDeployId;
using rights::kDeploySome;
using rights::kMonitorAll;
using rights::kMonitorSome;
using rights::kReadBelow;
using rights::kReadId;
using rights::kReadSome;

constexpr int kBody = Route::kBody;
constexpr int kDryRun = Route::kDryRun;
constexpr int kOfVersion = Route::kVersion;
constexpr int kEdit = kBody | kDryRun;
constexpr int kGroupEdit = kEdit | Route::kAnyBodyType;

// The first match wins.
constexpr Route kRoutes[] = {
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
    {"GET", "/v2/quorate/projects", h::ListProjects, kReadBelow},
    {"POST", "/v2/quorate/projects{id}::stop", h::StopProject, kDeployId,
     kDryRun},
    {"POST", "/v2/quorate/projects{id}::start", h::StartProject, kDeployId,
     kDryRun},
    {"POST", "/v2/quorate/projects{id}::restart", h::RestartProject, kDeployId,
     kDryRun},
    {"GET", "/v2/quorate/projects{id}", h::ListProjects, kReadBelow},
    {"POST", "/v2/quorate/images{id}", h::LookUpImages, kDeployId,
     Route::kBody},
    {"POST", "/v2/quorate/host-paths{id}", h::LookUpHostPaths, kDeployId,
     Route::kBody},
    {"PUT", "/v2/quorate/projects{id}", h::PutProject, kDeployId, kEdit},
    {"GET", "/v2/quorate/sources", h::ListSources, kReadSome},
    {"POST", "/v2/quorate/sources{id}::deploy", h::DeploySource, kDeployId},
    {"POST", "/v2/quorate/sources{id}::pause", h::PauseSource, kDeployId},
    {"DELETE", "/v2/quorate/sources{id}::pause", h::PauseSource, kDeployId},
    {"PUT", "/v2/quorate/sources{id}::report", h::ReportOnSource, kDeployId,
     kBody},
    {"GET", "/v2/quorate/sources{id}", h::GetSource, kReadId},
    {"PUT", "/v2/quorate/sources{id}", h::PutSource, kDeployId, kEdit},
    {"DELETE", "/v2/quorate/sources{id}", h::DeleteSource, kDeployId},
    {"POST", "/v2/quorate/leases{id}", h::RenewLease, kDeployId},
    {"GET", "/v2/quorate/revisions{id}", h::ListRevisions, kReadBelow},
    {"GET", "/v2/quorate/rollback{id}", h::GetRollback, kReadId},
    {"POST", "/v2/quorate/rollback{id}", h::PostRollback, kDeployId, kDryRun},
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
    {"POST", "/v2/quorate/files{id}", h::PostFiles, kDeployId},
    {"GET", "/v2/quorate/files{id}/{name}", h::GetFiles, kReadId},
    {"GET", "/v2/quorate/services", h::ListServices, kMonitorSome},
    {"GET", "/v2/quorate/volumes", h::ListVolumes, kReadBelow},
    {"POST", "/v2/quorate/volumes{id}::restore", h::RestoreVolumes, kDeployId,
     kDryRun},
    {"GET", "/v2/quorate/volumes{id}", h::ListVolumes, kReadBelow},
    {"DELETE", "/v2/quorate/volumes{id}", h::DeleteVolumes, kDeployId, kDryRun},
    {"POST", "/v2/quorate/named-volumes{id}::restore", h::RestoreNamedVolume,
     kDeployId, kDryRun},
    {"POST", "/v2/quorate/named-volumes{id}::expect", h::ExpectNamedVolume,
     kAdministerAll},
    {"POST", "/v2/quorate/named-volumes{id}", h::CreateNamedVolume, kDeployId},
    {"DELETE", "/v2/quorate/named-volumes{id}", h::DeleteNamedVolume, kDeployId,
     kDryRun},
    {"POST", "/v2/quorate/replicas{id}::replace", h::ReplaceReplica, kDeployId,
     kDryRun},
    {"GET", "/v2/quorate/replicas{id}", h::ListReplicas, kReadId},
    {"DELETE", "/v2/quorate/volume-search", h::EndVolumeSearch, kAdministerAll},
    {"DELETE", "/v2/quorate/volume-search{id}", h::DisregardVolumes,
     kAdministerAll},
    {"GET", "/v2/quorate/transfers", h::ListTransfers, kReadSome},
    {"GET", "/v2/quorate/transfers{id}", h::ListTransfers, kReadId},
    {"POST", "/v2/quorate/transfers", h::PostTransfers, kAdministerAll, kBody},
    {"POST", "/v2/quorate/transfers{id}", h::PostTransfers, kDeployId, kBody},
    {"DELETE", "/v2/quorate/transfers{id}", h::CancelTransfers, kDeployId},
    {"POST", "/v2/quorate/imports{id}", h::ImportVolume, kAdministerAll, kEdit},
    {"POST", "/v2/quorate/exports{id}", h::ExportVolume, kAdministerAll, kEdit},
    {"DELETE", "/v2/quorate/backup-schedules{id}", h::DeleteBackupSchedule,
     kAdministerAll},
    {"GET", "/v2/quorate/reservations", h::ListReservations, kReadSome},
    {"PUT", "/v2/quorate/reservations/{name}", h::PutReservation,
     kAdministerAll, kEdit},
    {"POST", "/v2/quorate/detach/{name}", h::DetachReservation, kAdministerAll,
     kDryRun},
    {"PUT", "/v2/quorate/acme", h::PutAcme, kAdministerAll, kBody},
    {"DELETE", "/v2/quorate/acme", h::DeleteAcme, kAdministerAll},
    {"GET", "/v2/quorate/certificates", h::ListCertificates, kMonitorSome},
    {"GET", "/v2/quorate/certificates/bundle", h::GetCertificateBundle,
     kMonitorAll},
    {"PUT", "/v2/quorate/floating-address", h::PutFloatingAddress,
     kAdministerAll, kBody},
    {"DELETE", "/v2/quorate/floating-address", h::DeleteFloatingAddress,
     kAdministerAll},
    {"GET", "/v2/quorate/balancers", h::ListBalancers, kMonitorAll},
    {"PUT", "/v2/quorate/balancers/{name}", h::PutBalancer, kMonitorAll, kBody},
    {"DELETE", "/v2/quorate/balancers/{name}", h::RetireBalancer,
     kAdministerAll},

    {"GET", "/v2/info", h::GetInfo, kMonitorSome},
    {"GET", "/v2/leader", h::GetLeader, kMonitorSome},
    {"DELETE", "/v2/leader", h::DeleteLeader, kAdministerAll},
    {"GET", "/v2/plugins", h::ListPlugins, kMonitorSome},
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

std::vector<std::pair<absl::string_view, absl::string_view>> ApiRoutes() {
  std::vector<std::pair<absl::string_view, absl::string_view>> routes;
  for (const Route& route : kRoutes)
    routes.emplace_back(route.method, route.pattern);
  return routes;
}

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
