// A cluster that one host has founded, and the operator who adds and removes
// the others, with the real commands. No task runs.
//
//   JoinedCluster c(world);
//   JoinedHost& second = c.Add(hosts::Role::kMaster);
//   c.Remove(*c.members().front());
//   c.AwaitHealthy();
//
// A method without a status repeats its command through faults, and fails the
// run if that does not succeed.

#ifndef QUORATE_SIM_USER_HOSTS_JOINED_CLUSTER_H_
#define QUORATE_SIM_USER_HOSTS_JOINED_CLUSTER_H_

#include <chrono>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "core/base/http/message.h"
#include "sim/user/hosts/joined_host.h"
#include "sim/world/network.h"

namespace quorate::sim {

class JoinedCluster {
 public:
  // Founds the cluster. `world` outlives it. With `interrupts`, commands are
  // often killed or lose power, at any step and at the instant of success.
  explicit JoinedCluster(World& world, bool interrupts = false);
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
  // starts no unit before its next boot.
  JoinedHost& Copy(JoinedHost& host);
  // Turns `host` off for good, and makes its copy the member in its place.
  JoinedHost& Relocate(JoinedHost& host);

  // Sends one request to the leader at `port`. The principals are admin and
  // guest.
  http::Response Ask(http::Request request,
                     const std::string& principal = "admin",
                     uint16_t port = hosts::kMasterPort);
  // Lets `name` log in at the first master, with the secret "password".
  void AddLogin(const std::string& name);
  // Runs `mesos LINE` once. If that names a wrong clock, the operator corrects
  // all clocks.
  CommandExit Attempt(JoinedHost& host, const std::string& line);
  // Returns the output. `is_done` is how the command refuses if an interrupted
  // one has already done all.
  std::string Finish(JoinedHost& host, const std::string& line,
                     const std::string& is_done = "");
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
  // Runs `mesos leave`, and then ExpectCleared.
  void Leave(JoinedHost& host);
  // Fails the run if the host has keys, settings or data after a power cut.
  void ExpectCleared(JoinedHost& host);
  // All master hosts, and with `agents_are_lost` all others, are destroyed. A
  // new one restores `backup`, and the agents join it.
  JoinedHost& Restore(const std::string& backup, bool agents_are_lost);
  // Uses the API, as the UI does. The host goes on running, like one that was
  // taken for dead. From then on, the run fails if its agent is admitted,
  // unless it `may_split` off with an old majority.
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
  void Admit(JoinedHost& host, hosts::Role role);
  void CorrectClocks();
  std::string AdminLogin() const;
  absl::Status RequestRemoval(const JoinedHost& host);
  std::string Unhealthy();
  void Recover();
  void CheckRemovedCertificates();
  void CheckRemovedAgents();

  World& world_;
  Network network_;
  const std::unique_ptr<io::Random> random_;
  const bool interrupts_;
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

// Sends one request without a login. The result is that of hosts::BodyOf.
absl::StatusOr<std::string> SendFrom(JoinedHost& host, const JoinedHost& master,
                                     const http::Request& request);

}  // namespace quorate::sim

#endif  // QUORATE_SIM_USER_HOSTS_JOINED_CLUSTER_H_
