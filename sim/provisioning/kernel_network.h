// A model of what an agent configures for the cluster network. It reads the
// same text as nft, ip, bridge and the resolver, but only the elements of the
// sets: the chains that use them are tested on a real kernel.

#ifndef QUORATE_SIM_PROVISIONING_KERNEL_NETWORK_H_
#define QUORATE_SIM_PROVISIONING_KERNEL_NETWORK_H_

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <utility>

#include "absl/status/statusor.h"
#include "core/overlay/resolver/name_table.h"
#include "io/host_network.h"

namespace quorate::sim {

class KernelNetwork {
 public:
  absl::StatusOr<std::string> Run(const io::HostCall& call);
  // As `nft flush ruleset` does.
  void FlushRules() { has_rules_ = false; }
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

  // A new number means a reboot, which loses the routes, rules and connections.
  void SetBoot(uint64_t boot);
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

  uint64_t boot_ = 0;
  std::string gateway_;
  std::set<std::string> called_;
  std::set<std::pair<std::string, std::string>> connections_;
  bool has_rules_ = false;
  std::map<std::string, std::string> elements_;  // By "SET KEY".
  // From a subnet to a gateway, from that to a MAC address, and on to a host.
  std::map<std::string, std::string> hops_;
  overlay::NameTable names_;
  std::map<std::string, std::string> addresses_;  // By container.
};

}  // namespace quorate::sim

#endif  // QUORATE_SIM_PROVISIONING_KERNEL_NETWORK_H_
