// Chooses the address of a new host, and the network of a new cluster.

#ifndef QUORATE_CORE_CLI_SETUP_ADDRESSES_H_
#define QUORATE_CORE_CLI_SETUP_ADDRESSES_H_

#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/statusor.h"

namespace quorate::cli {

struct InterfaceAddress {
  std::string device;
  std::string ip;
};

// Returns `wanted` if the host has it. If that is empty, returns the only
// address at which other hosts can reach this one.
absl::StatusOr<std::string> ChooseAddress(
    const std::vector<InterfaceAddress>& addresses, const std::string& wanted);

struct HostRoute {
  std::string device;
  uint32_t destination = 0;  // In host byte order.
  int prefix_bits = 0;
};

// Returns `wanted`, or a default if that is empty, unless it overlaps a route.
absl::StatusOr<std::string> ChooseClusterNetwork(
    const std::vector<HostRoute>& routes, const std::string& wanted);

// The devices that lead to tasks on the cluster's network. Each has the address
// of the network's own device.
std::vector<std::string> TaskDevices(
    const std::vector<InterfaceAddress>& addresses);

}  // namespace quorate::cli

#endif  // QUORATE_CORE_CLI_SETUP_ADDRESSES_H_
