// A model of what an agent configures for the cluster network. It reads the
// same text as nft, ip, bridge and the resolver, but only the elements of the
// sets: the chains that use them are tested on a real kernel.

#ifndef QUORATE_SIM_MODELS_PROVISIONING_KERNEL_NETWORK_H_
#define QUORATE_SIM_MODELS_PROVISIONING_KERNEL_NETWORK_H_

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <utility>

#include "absl/status/statusor.h"
#include "core/network/overlay/resolver/name_table.h"
#include "io/host_network.h"

namespace quorate::sim {

class KernelNetwork {
 public:
  absl::StatusOr<std::string> Run(const io::HostCall& call);
  // As `nft flush ruleset` does.
  void FlushRules() {
    has_rules_ = false;
    port_rules_.clear();
    ++flushes_;
  }
  uint32_t flushes() const { return flushes_; }
  bool has_rules() const { return has_rules_; }

  // What the plugins ptp and host-local do. Returns their result.
  std::string AddContainer(const std::string& id, const std::string& subnet);
  // Empty if neither the container nor its parent has one.
  std::string AddressOf(const std::string& id) const;

  const overlay::NameTable& names() const { return names_; }
  std::set<std::string> Resolve(const std::string& name) const;
  // Where a connection to a service's address may go.
  std::set<std::string> BackendsOf(const std::string& address) const;
  // The host to which packets for a task's address are sent, or "".
  std::string TunnelTo(const std::string& address) const;
  // The value of an element of a map, "" for one of a set, or null.
  const std::string* Find(const std::string& set, const std::string& key) const;

  // Whether this host, at `ip`, has a working tunnel to the task at `address`
  // on the host `to`.
  bool Reaches(const std::string& ip, const std::string& address,
               const KernelNetwork& to) const;
  // Whether packets for a task's address go through WireGuard.
  bool Encrypts(const std::string& address) const;
  // As a provider's firewall does.
  void BlockWireGuard(bool blocked) { blocks_wireguard_ = blocked; }
  // From each peer's end of WireGuard to the address of its host.
  const std::map<std::string, std::string>& wireguard_peers() const {
    return wireguard_peers_;
  }
  // The datagram of a trial comes from that host.
  void HearTrial(const KernelNetwork& from);

  // Whether the guarded ports' rules let the client at `ip` connect to `port`.
  bool Admits(const std::string& ip, int port) const;

  // A new number means a reboot, which loses the routes, rules and connections.
  void SetBoot(uint64_t boot);
  const std::string& gateway() const { return gateway_; }
  bool HasSubnetOf(const std::string& address) const;

  // Notes a short connection from this host to an instance.
  void Call(const std::string& server) { called_.insert(server); }
  std::set<std::string> TakeCalled() { return std::exchange(called_, {}); }
  // These model an idle connection, which stays until it is closed or reset.
  void Open(const std::string& client, const std::string& server) {
    Call(server);
    connections_.emplace(client, server);
  }
  void Close(const std::string& client, const std::string& server) {
    connections_.erase({client, server});
  }
  bool IsOpen(const std::string& client, const std::string& server) const {
    return connections_.contains({client, server});
  }

 private:
  void Reset(const std::string& input);
  absl::Status ReadRule(const std::string& line);
  void ReadRoute(const std::string& line);
  std::string NextHop(const std::string& address) const;
  bool HasWireGuardWith(const KernelNetwork& other) const;
  // Returns the public key.
  std::string StartWireGuard(const std::string& end);
  void SetWireGuardPeers(const std::string& input);

  uint64_t boot_ = 0;
  std::string gateway_;
  std::set<std::string> called_;
  std::set<std::pair<std::string, std::string>> connections_;
  bool has_rules_ = false;
  std::map<std::string, std::string> elements_;  // By "SET KEY".
  // From a subnet to a gateway, from that to a MAC address, and on to a host.
  std::map<std::string, std::string> hops_;
  std::string wireguard_end_;  // Empty without the device.
  std::map<std::string, std::string> wireguard_peers_;
  bool blocks_wireguard_ = false;
  std::set<std::string> heard_;
  std::string port_rules_;
  uint32_t flushes_ = 0;
  overlay::NameTable names_;
  std::map<std::string, std::string> addresses_;  // By container.
};

}  // namespace quorate::sim

#endif  // QUORATE_SIM_MODELS_PROVISIONING_KERNEL_NETWORK_H_
