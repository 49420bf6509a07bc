// A simulated operator. It repeats calls of the operator API until a leader
// answers, and changes the log's members as `mesos-log members` does.
//
//   Console console(world, network, [&] { return cluster.Leader(); });
//   auto call = console.MarkGone(agent_id);
//   EXPECT_SOON(call->status == 200, 60s);

#ifndef QUORATE_SIM_CLUSTER_WORKLOADS_CONSOLE_H_
#define QUORATE_SIM_CLUSTER_WORKLOADS_CONSOLE_H_

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "io/network.h"
#include "sim/world/machine.h"
#include "sim/world/network.h"
#include "sim/world/world.h"

namespace quorate::log {
class ChangeMembers;
class LogStatusProto;
}  // namespace quorate::log

namespace quorate::sim {

class Console {
 public:
  struct Call {
    std::string body;
    // The HTTP status, or 0 until there is a definitive answer.
    int status = 0;
  };

  // Creates the console's own host. `world` and `network` outlive the console.
  // `leader` may return null.
  Console(World& world, Network& network, std::function<Host*()> leader);

  // Called when a master has confirmed the call with 200.
  std::function<void(const std::string& agent_id)> on_gone;
  std::function<void(const std::string& framework_id)> on_torn_down;

  std::shared_ptr<const Call> MarkGone(const std::string& agent_id);
  std::shared_ptr<const Call> TearDown(const std::string& framework_id);
  std::shared_ptr<const Call> SetWeight(const std::string& role, double weight);
  // A quota, which is set regardless of the role's usage and the cluster's
  // capacity.
  struct Cpus {
    double guarantee = 0;
    double limit = 0;
  };
  std::shared_ptr<const Call> SetQuota(const std::string& role,
                                       const Cpus& cpus);
  std::shared_ptr<const Call> RemoveQuota(const std::string& role);

  // Fills in a membership change for a log with the status `seen`. An empty
  // change requests nothing.
  using MemberChoice = std::function<void(const log::LogStatusProto& seen,
                                          log::ChangeMembers* change)>;
  // Reads the status of these masters' log and requests the chosen change once.
  void ChangeMembers(std::vector<io::Endpoint> masters, MemberChoice choose);

 private:
  class Asking;
  class Changing;

  std::shared_ptr<const Call> Insist(std::string body,
                                     std::function<void()> on_ok);
  void Begin(ProgramFactory factory);

  World& world_;
  const std::function<Host*()> leader_;
  Host host_;
  int asked_ = 0;
};

}  // namespace quorate::sim

#endif  // QUORATE_SIM_CLUSTER_WORKLOADS_CONSOLE_H_
