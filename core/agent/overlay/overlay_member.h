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

#include "core/agent/overlay/host_updater.h"
#include "core/agent/overlay/path_prober.h"
#include "core/agent/overlay/table_file.h"
#include "io/environment.h"

namespace quorate::agent {

// Below the runtime directory.
inline constexpr char kOverlayDirectory[] = "/cluster-network";

class OverlayMember {
 public:
  // After this long without an answer, a launch uses the table as it is.
  static constexpr io::Duration kMaxWaitForMaster = std::chrono::seconds(10);

  using Done = io::Job::Done;
  using SendReport = std::function<void(const std::string&)>;

  OverlayMember(io::Environment& environment, const std::string& runtime_dir,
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
  void Connect(const std::string& id, overlay::LocalTask task, Done done);
  // Accepts any container.
  void Disconnect(const std::string& id, std::function<void()> done);

  // Valid once a container has been admitted.
  const overlay::HostConfig& config() const { return updater_.config(); }

 private:
  struct Admission {
    uint64_t sequence = 0;
    Done done;
    io::Timer deadline;
  };

  bool HasLease() const { return plan_.table()[plan_.self()].has_host(); }
  void UpdateHost();
  void Decide(const std::string& id, const std::string& refusal);
  overlay::Report Describe() const;
  void Report(bool needs_table);
  void ReportChanges();

  io::Environment& environment_;
  const std::unique_ptr<io::HostNetwork> host_;
  const std::string tag_;
  std::vector<std::string> forwarders_;
  overlay::HostPlan plan_;
  HostUpdater updater_;
  PathProber prober_;
  std::map<std::string, overlay::Membership> memberships_;  // By container.
  std::map<std::string, Admission> admissions_;             // By container.
  bool started_ = false;
  SendReport send_;
  bool following_ = false;  // The whole table has arrived on this link.
  uint64_t sequence_ = 0;
  std::string reported_;
  TableFile file_;
};

}  // namespace quorate::agent

#endif  // QUORATE_CORE_AGENT_OVERLAY_OVERLAY_MEMBER_H_
