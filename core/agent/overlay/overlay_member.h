// The agent's part in the cluster network: it follows the master's table, and
// connects the agent's containers.
//
//   member.Admit(id, membership, ...);  // Then run the CNI plugins.
//   member.Connect(id, task, ...);      // Then start the container.
//   member.Disconnect(id, ...);         // Then release its address.

#ifndef QUORATE_CORE_AGENT_OVERLAY_OVERLAY_MEMBER_H_
#define QUORATE_CORE_AGENT_OVERLAY_OVERLAY_MEMBER_H_

#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "core/agent/launch_steps/options.h"
#include "core/agent/overlay/encryption_trial.h"
#include "core/agent/overlay/firewall_watch.h"
#include "core/agent/overlay/host_updater.h"
#include "core/agent/overlay/peer_watch.h"
#include "core/agent/overlay/port_guard.h"
#include "core/agent/overlay/table_file.h"
#include "io/environment.h"

namespace quorate::agent {

// Below the runtime directory, and below the work directory.
inline constexpr char kOverlayDirectory[] = "/cluster-network";

class OverlayMember {
 public:
  // After this long without an answer, a launch uses the table as it is.
  static constexpr io::Duration kMaxWaitForMaster = std::chrono::seconds(10);

  using Done = io::Job::Done;
  using SendReport = std::function<void(const std::string&)>;

  OverlayMember(io::Environment& environment,
                const ProvisioningOptions& options,
                std::unique_ptr<io::HostNetwork> host);

  // For each container that has survived a restart; before Start.
  void Restore(const std::string& id, overlay::LocalTask task);
  // `forwarders` answer for the names outside the cluster network.
  void Start(std::vector<std::string> forwarders, std::function<void()> done);

  // The agent has a new link to a master.
  void OnRegistered(SendReport send);
  void OnUpdate(const std::string& bytes);

  // Waits until the host has all that the master knew at the launch, so that a
  // task finds its dependencies from its first instant.
  void Admit(const std::string& id, overlay::Membership membership, Done done);
  // Fails if a mapping of one of `ports`, such as "53/udp", would hide a socket
  // of the host.
  void CheckPortsAreFree(const std::string& id, std::vector<std::string> ports,
                         Done done);
  void Connect(const std::string& id, overlay::LocalTask task, Done done);
  // Lets container `id` ask for names at overlay::kResolverAddress.
  void RedirectNames(const std::string& id,
                     const std::string& network_namespace,
                     overlay::Address address, Done done);
  // Accepts any container.
  void Disconnect(const std::string& id, std::function<void()> done);

  // While a container does not serve, all hosts prefer other instances for new
  // connections. They learn that within about a second, without a master. Open
  // connections stay. Accepts any container.
  void SetServing(const std::string& id, bool serving);
  // Replaces those of a container, which may be on any network.
  void RestrictPorts(const std::string& id, overlay::RestrictedPorts restricted,
                     overlay::RestrictedPorts guarded);
  // The same for the addresses that must not reach the metadata service. A
  // warning names `executor_id` if one of them tries.
  void KeepFromMetadata(const std::string& id,
                        std::vector<overlay::Address> addresses,
                        const std::string& executor_id = "");
  void GuardBridgePorts(const std::string& id, overlay::BridgePorts ports);
  // Calls `done` when the host has all changes, or at once without a network.
  void AwaitRules(Done done);
  // No container serves from now on.
  void Withdraw();

  // Passes on those of `addresses` to which the host sends no new connections
  // of any service. It calls nothing while the host's rules are in doubt.
  void FindUnrouted(std::vector<overlay::Address> addresses,
                    std::function<void(std::vector<overlay::Address>)> done);

  // Valid once a container has been admitted.
  const overlay::HostConfig& config() const { return updater_.config(); }

 private:
  struct Admission {
    uint64_t sequence = 0;
    Done done;
    io::Timer deadline;
  };

  struct PortRules {
    overlay::RestrictedPorts restricted;
    overlay::RestrictedPorts guarded;
  };

  bool HasLease() const { return plan_.table()[plan_.self()].has_host(); }
  void UpdateHost();
  void UpdateGuard();
  void Decide(const std::string& id, const std::string& refusal);
  // The firewall's obstacle, or else the most useful warning, or "".
  std::string FirewallProblem() const;
  overlay::Report Describe() const;
  void Report(bool needs_table);
  void ReportChanges();

  io::Environment& environment_;
  const std::unique_ptr<io::HostNetwork> host_;
  const std::string tag_;
  const std::string key_file_;
  const std::string bridge_;
  const bool has_cni_networks_;
  std::vector<std::string> forwarders_;
  overlay::HostPlan plan_;
  HostUpdater updater_;
  PeerWatch peers_;
  FirewallWatch firewall_;
  EncryptionTrial trial_;
  PortGuard guard_;
  std::map<std::string, PortRules> port_rules_;  // By container.
  // The last executor that was kept from the metadata service at each address.
  // An entry outlasts its container, which may crash for want of credentials.
  std::map<std::string, std::string> kept_executors_;
  bool withdrawn_ = false;
  std::map<std::string, overlay::Membership> memberships_;  // By container.
  std::map<std::string, Admission> admissions_;             // By container.
  std::map<std::string, std::unique_ptr<io::Job>> jobs_;    // Likewise.
  bool started_ = false;
  SendReport send_;
  bool following_ = false;  // The whole table has arrived on this link.
  uint64_t sequence_ = 0;
  std::string reported_;
  TableFile file_;
};

}  // namespace quorate::agent

#endif  // QUORATE_CORE_AGENT_OVERLAY_OVERLAY_MEMBER_H_
