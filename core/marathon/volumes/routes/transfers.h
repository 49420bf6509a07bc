// What the routes of transfers share.

#ifndef QUORATE_CORE_MARATHON_VOLUMES_ROUTES_TRANSFERS_H_
#define QUORATE_CORE_MARATHON_VOLUMES_ROUTES_TRANSFERS_H_

#include <string>
#include <vector>

#include "core/definitions/json/field.h"
#include "core/marathon/http/call.h"
#include "core/marathon/volumes/transfers.h"

namespace quorate::marathon::handlers {

// Also lists the backups of the volume, service or group in the path.
http::Response TransferList(
    const Call& call, const std::vector<const records::Transfer*>& transfers,
    const std::vector<std::string>& left_out = {});

// `keys` are separated by spaces.
void RefuseOtherKeys(const Field& in, absl::string_view keys);

}  // namespace quorate::marathon::handlers

#endif  // QUORATE_CORE_MARATHON_VOLUMES_ROUTES_TRANSFERS_H_
