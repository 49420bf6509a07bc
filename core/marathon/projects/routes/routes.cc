#include "core/marathon/projects/routes/routes.h"

#include "core/marathon/projects/routes/projects.h"
#include "core/marathon/projects/routes/sources.h"

namespace quorate::marathon::routes {
namespace {

constexpr Route kProjectRoutes[] = {
    {"GET", "/v2/quorate/projects", h::ListProjects, kReadBelow},
    {"POST", "/v2/quorate/projects{id}::stop", h::StopProject, kDeployId,
     kDryRun},
    {"POST", "/v2/quorate/projects{id}::start", h::StartProject, kDeployId,
     kDryRun},
    {"POST", "/v2/quorate/projects{id}::restart", h::RestartProject, kDeployId,
     kDryRun},
    {"POST", "/v2/quorate/projects{id}::keep-stopped", h::KeepStopped,
     kDeployId, kDryRun},
    {"POST", "/v2/quorate/projects{id}::start-services", h::StartServices,
     kDeployId, kDryRun},
    {"POST", "/v2/quorate/projects{id}::restart-services", h::RestartServices,
     kDeployId, kDryRun},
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
};

}  // namespace

std::span<const Route> OfProjects() { return kProjectRoutes; }

}  // namespace quorate::marathon::routes
