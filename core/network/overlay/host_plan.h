// Turns the table and a host's own tasks into that host's routes, nftables
// elements and DNS records. Pure.
//
//   plan.Apply(update);
//   for (const io::HostCall& call : plan.TakeChanges(config)) Run(call);
//
// The cost of a change to a service does not depend on the number of services.

#ifndef QUORATE_CORE_NETWORK_OVERLAY_HOST_PLAN_H_
#define QUORATE_CORE_NETWORK_OVERLAY_HOST_PLAN_H_

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "core/network/addresses/restricted_ports.h"
#include "core/network/overlay/caller_filter.h"
#include "core/network/overlay/host_config.h"
#include "core/network/overlay/name_records.h"
#include "core/network/overlay/routing.h"
#include "core/network/overlay/table.h"
#include "io/host_network.h"

namespace quorate::overlay {

struct LocalTask {
  struct Port {
    std::string protocol;  // "tcp", "udp" or "sctp".
    uint32_t host = 0;
    uint32_t container = 0;
  };

  Membership membership;
  Address address = 0;
  std::string interface;  // The host's end.
  std::vector<Port> ports;
  std::string network_namespace;  // Its path.
  bool serving = true;
  NameView names;
};

// The peers of WireGuard, in the format of `wg setconf`.
std::string RenderWireGuardPeers(const Table& table, const HostConfig& config);

class HostPlan {
 public:
  // Each item of the configuration: from its kind and key to its value.
  using Rows = std::map<std::pair<std::string, std::string>, std::string>;

  const Table& table() const { return table_; }
  const std::string& self() const { return self_; }
  const std::map<std::string, LocalTask>& tasks() const { return tasks_; }
  const Routing& routing() const { return routing_; }
  const ReachMap& verdicts() const { return verdicts_; }
  bool IsLeased(Address subnet) const { return subnets_.contains(subnet); }

  void Apply(const Update& update);
  void AddTask(const std::string& container_id, LocalTask task);
  void RemoveTask(const std::string& container_id);
  // Ignores an unknown container.
  void SetServing(const std::string& container_id, bool serving);
  // Replaces those of a container, which may be on any network. Returns whether
  // they have changed.
  bool RestrictPorts(const std::string& container_id, RestrictedPorts ports);
  // The same for the addresses of a container with kNoMetadataLabel.
  bool KeepFromMetadata(const std::string& container_id,
                        std::vector<Address> addresses);
  // The same for the ports of such a container on bridges.
  bool GuardBridgePorts(const std::string& container_id, BridgePorts ports);
  // Takes the verdicts on other hosts. Those on this one follow from its tasks.
  void SetVerdicts(ReachMap verdicts);

  bool has_changes() const { return !stale_.empty(); }
  // The calls that lead from the result of the previous ones to the plan.
  std::vector<io::HostCall> TakeChanges(const HostConfig& config);
  // The calls that lead there from any state.
  std::vector<io::HostCall> TakeAll(const HostConfig& config);

 private:
  void Apply(const Entry& change);
  void ApplyMembership(const Entry& change);
  void AddRows(const std::string& owner, const HostConfig& config,
               Rows& rows) const;
  void AddTaskRows(const LocalTask& task, Rows& rows) const;
  void AddCallerRows(const std::string& service_key, Rows& rows) const;
  void UpdateRouting(const HostConfig& config);
  void AddConnectionCalls(const Rows& removed, const Rows& added,
                          std::vector<io::HostCall>& calls) const;
  // Returns the rows that have gone and those that are new.
  std::pair<Rows, Rows> Refresh(const HostConfig& config);
  std::string RenderRules(const HostConfig& config, const Rows& removed,
                          const Rows& added);

  Table table_;
  std::string self_;
  std::map<std::string, LocalTask> tasks_;
  std::multiset<Address> subnets_;
  std::map<std::string, RestrictedPorts> restricted_;        // By container.
  std::map<std::string, std::vector<Address>> no_metadata_;  // By container.
  std::map<std::string, BridgePorts> bridge_ports_;          // By container.
  ReachMap verdicts_;
  Routing routing_;
  CallerFilter filter_;  // Its rows are not in `rows_`.
  // The numbers of the memberships of single services, by the service's key.
  std::map<std::string, std::set<uint32_t>> callers_;
  // An owner of rows is a service's key, a container's id, kHostPrefix for
  // all peers together, the restricted ports, `no_metadata_`, or the exclusions
  // of `routing_`.
  std::map<std::string, Rows> rows_;
  std::set<std::string> stale_;
  std::set<std::string> chains_;  // There is one for each number of backends.
};

}  // namespace quorate::overlay

#endif  // QUORATE_CORE_NETWORK_OVERLAY_HOST_PLAN_H_
