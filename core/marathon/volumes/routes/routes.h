// The routes of uploaded files, of volumes, and of their transfers.

#ifndef QUORATE_CORE_MARATHON_VOLUMES_ROUTES_ROUTES_H_
#define QUORATE_CORE_MARATHON_VOLUMES_ROUTES_ROUTES_H_

#include <span>

#include "core/marathon/http/route.h"

namespace quorate::marathon {

namespace routes {

std::span<const Route> OfFiles();
std::span<const Route> OfVolumes();

}  // namespace routes

namespace handlers {

// reservations.cc
http::Response ListReservations(const Call& call);
http::Response PutReservation(const Call& call);
http::Response DetachReservation(const Call& call);

// volumes.cc
http::Response ListVolumes(const Call& call);
http::Response RestoreVolumes(const Call& call);
http::Response DeleteVolumes(const Call& call);

// named_volumes.cc
http::Response CreateNamedVolume(const Call& call);
http::Response ExpectNamedVolume(const Call& call);
http::Response DeleteNamedVolume(const Call& call);
http::Response RestoreNamedVolume(const Call& call);
http::Response ListReplicas(const Call& call);
http::Response ReplaceReplica(const Call& call);
http::Response EndVolumeSearch(const Call& call);
http::Response DisregardVolumes(const Call& call);

// transfers.cc and transfer_lists.cc
http::Response ListTransfers(const Call& call);
http::Response PostTransfers(const Call& call);
http::Response ImportVolume(const Call& call);
http::Response ExportVolume(const Call& call);
http::Response CancelTransfers(const Call& call);
http::Response DeleteBackupSchedule(const Call& call);

}  // namespace handlers

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_MARATHON_VOLUMES_ROUTES_ROUTES_H_
