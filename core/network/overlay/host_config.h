// The part of a host's configuration that does not change with peers, services
// or tasks: its devices, its nftables chains and its resolver's settings. Pure.
//
// A packet from one task to another takes this path:
//
//  1. CNI's ptp plugin gives each task one interface and a route of its own.
//  2. The caller's host translates an app's address to that of an instance.
//  Apps
//     are only elements of two maps, so the cost of a change does not grow with
//     their number.
//  3. The packet is marked with the number of the caller's membership, which is
//     its combination of networks. VXLAN's group policy extension carries the
//     mark.
//  4. The receiving host accepts the memberships that share a network with the
//     destination. That filter names no caller's address, so a new task is
//     accepted at once.
//  5. Each Compose service has a membership of its own. While the service has
//     one replica, the receiving host translates the source of its packets to
//     the service's address. A table of instances' addresses would arrive only
//     after a task's first connection. The price is that a host whose agent is
//     down refuses a service that has never run before.

#ifndef QUORATE_CORE_NETWORK_OVERLAY_HOST_CONFIG_H_
#define QUORATE_CORE_NETWORK_OVERLAY_HOST_CONFIG_H_

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "core/network/addresses/addresses.h"

namespace quorate::overlay {

struct HostConfig {
  // The agents of one machine share the VXLAN device, but nothing else.
  std::string device() const { return "quorate" + std::to_string(port); }
  std::string wireguard_device() const { return "qwg" + tag; }
  std::string table() const { return "quorate_" + tag; }
  std::string gateway() const { return AddressText(subnet + kGatewayOffset); }
  std::string subnet_text() const { return AddressText(subnet) + "/24"; }
  // VXLAN adds 50 bytes to a packet, and WireGuard 60.
  uint32_t task_mtu() const { return link_mtu - (encrypted ? 110 : 50); }

  bool operator==(const HostConfig&) const = default;

  std::string tag;  // Eight hexadecimal digits that identify the agent.
  std::string range;
  uint32_t port = 0;
  bool encrypted = false;
  bool encryption_pending = false;  // See Settings in overlay.proto.
  Address address = 0;
  Address subnet = 0;
  uint32_t link_mtu = 0;
  bool behind_nat = false;              // No interface has `address`.
  std::vector<std::string> forwarders;  // Empty for the host's own.
  std::string key_file;     // Keeps WireGuard's private key through reboots.
  std::string bridge = {};  // The device of the BRIDGE network.
  // The operator's CNI networks may need any forwarding.
  bool has_cni_networks = false;
  // The host forwarded nothing before the agent turned that on.
  bool filters_forwarding = false;
  // The veth devices that it had then. They are the network cards of a host
  // that is a container, and later ones lead to containers.
  std::vector<std::string> veth_uplinks = {};
};

// Completes `config` from the output of the action "inspect" of
// io::HostNetwork. Fails if the range overlaps a route of the host.
absl::Status FitToHost(absl::string_view inspection, HostConfig& config);

// The address of the VXLAN device on the host with that IP address.
std::string MacOf(Address host);

// The arguments of the action "up".
std::vector<std::string> DeviceArguments(const HostConfig& config);

// The arguments of the action "try_encryption".
std::vector<std::string> TrialArguments(const HostConfig& config);

// Input for `nft -f` that replaces the agent's table by one with empty sets.
std::string RenderChains(const HostConfig& config);

// The host's ends of containers' links, each with its container's address.
using BridgePorts = std::map<std::string, Address>;

// Input for `nft -f` that drops what these ports send to the metadata service
// from any other address. They may still route to all other destinations.
std::string RenderBridgeRules(const HostConfig& config,
                              const BridgePorts& ports);

// One line for `nft -i`, with a table that belongs to that process and so
// survives `nft flush ruleset`. Until the agent has restored its own table,
// this one keeps open connections translated and holds back new ones.
std::string RenderGuard(const HostConfig& config);

// Input for `nft -f` in a task's namespace. It leads kResolverAddress to the
// resolver, which listens on the gateway.
std::string RenderTaskChains(const HostConfig& config);

// The CNI configuration of a task. host-local keeps its leases in `directory`.
std::string RenderCniNetwork(const HostConfig& config,
                             const std::string& directory);

}  // namespace quorate::overlay

#endif  // QUORATE_CORE_NETWORK_OVERLAY_HOST_CONFIG_H_
