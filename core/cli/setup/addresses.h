// Chooses the address of a new host, and the network of a new cluster.

#ifndef QUORATE_CORE_CLI_SETUP_ADDRESSES_H_
#define QUORATE_CORE_CLI_SETUP_ADDRESSES_H_

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "io/local_host.h"

namespace quorate::cli {

// Returns `wanted` if the host has it. If that is empty, returns the only
// address at which other hosts can reach this one.
absl::StatusOr<std::string> ChooseAddress(
    const std::vector<io::InterfaceAddress>& addresses,
    const std::string& wanted);

// Returns `wanted`, or a default if that is empty, unless it overlaps a route.
absl::StatusOr<std::string> ChooseClusterNetwork(
    const std::vector<io::HostRoute>& routes, const std::string& wanted);

// The devices that lead to tasks on the cluster's network. Each has the address
// of the network's own device.
std::vector<std::string> TaskDevices(
    const std::vector<io::InterfaceAddress>& addresses);

}  // namespace quorate::cli

#endif  // QUORATE_CORE_CLI_SETUP_ADDRESSES_H_
