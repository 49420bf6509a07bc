// The leading master's part in the cluster network. It leases what agents and
// frameworks ask for, stores the table in the registry, and sends each change
// to the agents once it is durable.

#ifndef QUORATE_CORE_MASTER_HOSTS_CLUSTER_NETWORK_H_
#define QUORATE_CORE_MASTER_HOSTS_CLUSTER_NETWORK_H_

#include <chrono>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "core/master/hosts/encryption.h"
#include "core/master/hosts/network_view.h"
#include "core/master/hosts/port_admission.h"
#include "core/master/routing/dispatch.h"
#include "core/master/state/context.h"
#include "core/network/overlay/leases.h"

namespace quorate::master {

class ClusterNetwork final : private ClusterObserver {
 public:
  // A sweep follows a change after this time, and repeats while work remains.
  static constexpr io::Duration kSweepInterval = std::chrono::seconds(2);
  static constexpr io::Duration kMembershipLifetime = std::chrono::hours(1);
  // A step toward encryption that takes longer than this is a problem.
  static constexpr io::Duration kMaxEncryptionStep = std::chrono::seconds(30);
  static constexpr size_t kMaxReportBytes = 256 << 10;

  // Both arguments outlive this object.
  ClusterNetwork(Context& context, Dispatch& dispatch);

  // This master has begun to lead.
  void Start();
  // Call this when the registry has changed.
  void SweepSoon();

  // The answer to GET /network.
  std::string ReportJson() const;

 private:
  void OnFrameworkAdded(const Framework&) override { SweepSoon(); }
  void OnFrameworkChanged(const Framework&) override { SweepSoon(); }

  void OnReport(const Agent& agent, const std::string& bytes);
  void OnPublication(const Framework& framework, const std::string& bytes);
  absl::Status Lease(const Agent& agent, const overlay::Report& report);

  EncryptionFacts FactsOfEncryption() const;
  absl::Status Configure();
  void Sweep();
  void SweepHosts();
  void SweepServices();
  void SweepMemberships();

  // Why no agent can be served, or OK.
  absl::Status CheckAvailable() const;
  void Store();
  void OnStored(const std::map<std::string, uint64_t>& answers);
  void Send(const std::string& agent_id, const overlay::Update& update);

  Context& context_;
  overlay::Table stored_;
  std::optional<overlay::Leases> leases_;  // Ahead of `stored_`; unset if off.
  std::vector<overlay::Entry> unstored_;   // Taken from `leases_`.
  bool storing_ = false;
  NetworkCondition condition_;
  PortAdmission admission_;
  std::optional<io::Instant> encryption_failing_since_;
  std::set<std::string> subscribers_;  // The agents that have had the table.
  std::map<std::string, uint64_t> unanswered_;  // Sequence numbers, by agent.
  // The subscription in which each framework last listed all its services.
  std::map<std::string, std::optional<io::WallTime>> listed_;
  std::map<std::string, io::Instant> unused_since_;  // By membership key.
  bool sweep_due_ = false;
  io::Timer timer_;
  io::Timer expiry_;  // Sweeps when a membership may have expired.
};

}  // namespace quorate::master

#endif  // QUORATE_CORE_MASTER_HOSTS_CLUSTER_NETWORK_H_
