// What `mesos status` says about the cluster network.

#ifndef QUORATE_CORE_CLI_STATUS_NETWORK_H_
#define QUORATE_CORE_CLI_STATUS_NETWORK_H_

#include <vector>

#include "absl/status/statusor.h"
#include "core/cli/status/status_view.h"
#include "core/protocol/client/network.h"

namespace quorate::cli {

// Adds a part unless the network is off. If there is no report, the last of
// `parts` says why.
void AddNetwork(
    const absl::StatusOr<client::Answer<client::NetworkReport>>& report,
    std::vector<Part>& parts);

}  // namespace quorate::cli

#endif  // QUORATE_CORE_CLI_STATUS_NETWORK_H_
