// What the routes of transfers share.

#ifndef QUORATE_CORE_MARATHON_HTTP_TRANSFERS_H_
#define QUORATE_CORE_MARATHON_HTTP_TRANSFERS_H_

#include <string>
#include <vector>

#include "core/marathon/engine/transfers/transfers.h"
#include "core/marathon/http/call.h"
#include "core/marathon/json/field.h"

namespace quorate::marathon::handlers {

// Also lists the backups of the volume, service or group in the path.
http::Response TransferList(
    const Call& call, const std::vector<const records::Transfer*>& transfers,
    const std::vector<std::string>& left_out = {});

// `keys` are separated by spaces.
void RefuseOtherKeys(const Field& in, absl::string_view keys);

}  // namespace quorate::marathon::handlers

#endif  // QUORATE_CORE_MARATHON_HTTP_TRANSFERS_H_
