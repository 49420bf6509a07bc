// A cluster that one host has founded, and the operator who adds and removes
// the others. Only the masters' log is modelled, and no task runs.
//
//   JoinedCluster c(world);
//   JoinedHost& second = c.Add(hosts::Role::kMaster);
//   c.Remove(*c.members().front());
//   c.AwaitHealthy();
//
// A method without a status repeats its command through faults, and fails the
// run if that does not succeed.

#ifndef QUORATE_SIM_CLUSTER_HOSTS_JOINED_CLUSTER_H_
#define QUORATE_SIM_CLUSTER_HOSTS_JOINED_CLUSTER_H_

#include <chrono>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "core/base/http/message.h"
#include "core/log/hosts/replica_change.h"
#include "sim/cluster/hosts/joined_host.h"
#include "sim/world/network.h"

namespace quorate::sim {

class JoinedCluster {
 public:
  static constexpr char kAuthority[] = "authority";

  // Founds the cluster. `world` outlives it.
  explicit JoinedCluster(World& world);
  ~JoinedCluster();

  Network& network() { return network_; }
  // In the order in which they have joined.
  const std::vector<JoinedHost*>& members() const { return members_; }
  std::vector<JoinedHost*> Masters() const;
  // Includes those that have left, which may still run.
  const std::vector<std::unique_ptr<JoinedHost>>& hosts() const {
    return hosts_;
  }
  JoinedHost& NewHost();
  // Returns a machine with a copy of the disk of `host`, at another address. It
  // has no role yet, so it starts nothing.
  JoinedHost& Copy(JoinedHost& host);
  // Turns `host` off for good, and makes its copy the member in its place.
  JoinedHost& Relocate(JoinedHost& host);

  // Sends one request to the leader. The principals are admin and guest.
  http::Response Ask(http::Request request,
                     const std::string& principal = "admin");
  hosts::JoinToken NewToken(hosts::Role role);
  // One attempt of the host to get its files, which it does not install.
  absl::StatusOr<hosts::Files> TryJoin(JoinedHost& host,
                                       const hosts::JoinToken& token);
  // Runs `command` on the host. If that names a wrong clock, the operator
  // corrects all clocks and runs it again.
  absl::Status RunWithCorrectClocks(JoinedHost& host,
                                    const JoinedHost::Command& command);
  int clock_corrections() const { return clock_corrections_; }
  hosts::Identity NewIdentity(std::string name, std::string ip);

  void Join(JoinedHost& host, const hosts::JoinToken& token);
  JoinedHost& Add(hosts::Role role);
  // The host goes on running, like one that was taken for dead. From then on,
  // the run fails if its agent is admitted, unless it `may_split` off with an
  // old majority.
  void Remove(JoinedHost& host, bool may_split = false);

  // Lets time pass while all hosts are suspended, or without power.
  void Sleep(io::Duration time);
  void PowerOff(io::Duration time);

  // Waits until each member's agent is registered, its list of masters is
  // current, and more than a third of its certificate's lifetime remains.
  void AwaitHealthy();

  void Repeat(const std::string& what,
              const std::function<absl::Status()>& attempt);

 private:
  absl::StatusOr<std::string> AskBody(const http::Request& request);
  void JoinLog(JoinedHost& host);
  absl::Status RequestRemoval(const JoinedHost& host);
  std::string Unhealthy();
  void Recover();
  void CheckRemovedCertificates();
  void CheckRemovedAgents();

  World& world_;
  Network network_;
  const std::unique_ptr<io::Random> random_;
  JoinedHost console_;
  std::vector<std::unique_ptr<JoinedHost>> hosts_;
  std::vector<JoinedHost*> members_;
  struct Removed {
    JoinedHost* host;
    io::WallTime time;
    const Process* agent;  // The one that ran at that time, or null.
  };
  std::vector<Removed> removed_;
  int clock_corrections_ = 0;
};

}  // namespace quorate::sim

#endif  // QUORATE_SIM_CLUSTER_HOSTS_JOINED_CLUSTER_H_
