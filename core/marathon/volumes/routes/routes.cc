#include "core/marathon/volumes/routes/routes.h"

#include "core/marathon/volumes/routes/files.h"

namespace quorate::marathon::routes {
namespace {

constexpr Route kFileRoutes[] = {
    {"POST", "/v2/quorate/files{id}", h::PostFiles, kDeployId},
    {"GET", "/v2/quorate/files{id}/{name}", h::GetFiles, kReadId},
};

constexpr Route kVolumeRoutes[] = {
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
};

}  // namespace

std::span<const Route> OfFiles() { return kFileRoutes; }

std::span<const Route> OfVolumes() { return kVolumeRoutes; }

}  // namespace quorate::marathon::routes
