// An operator at a console: calls of the operator API, to whoever leads, until
// one has answered; and what 'mesos-log members' does.
//
//   Console console(world, network, [&] { return cluster.Leader(); });
//   auto call = console.MarkGone(agent_id);
//   EXPECT_SOON(call->status == 200, 60s);

#ifndef QUORATE_SIM_WORKLOADS_CONSOLE_H_
#define QUORATE_SIM_WORKLOADS_CONSOLE_H_

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "io/network.h"
#include "sim/network/network.h"
#include "sim/world/machine.h"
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
    // Of the answer; 0 as long as there is none that counts.
    int status = 0;
  };

  // On a machine of its own. Both outlive the console; `leader` may say null.
  Console(World& world, Network& network, std::function<Host*()> leader);

  // A master has answered 200: it is so.
  std::function<void(const std::string& agent_id)> on_gone;
  std::function<void(const std::string& framework_id)> on_torn_down;

  std::shared_ptr<const Call> MarkGone(const std::string& agent_id);
  std::shared_ptr<const Call> TearDown(const std::string& framework_id);
  std::shared_ptr<const Call> SetWeight(const std::string& role, double weight);
  // Whatever the role has and the cluster holds.
  struct Cpus {
    double guarantee = 0;
    double limit = 0;
  };
  std::shared_ptr<const Call> SetQuota(const std::string& role,
                                       const Cpus& cpus);
  std::shared_ptr<const Call> RemoveQuota(const std::string& role);

  // Says what to change of a log that looks like this: nothing, if it leaves
  // the change empty.
  using MemberChoice = std::function<void(const log::LogStatusProto& seen,
                                          log::ChangeMembers* change)>;
  // Looks at the log of these masters, and asks for the change, once.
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

#endif  // QUORATE_SIM_WORKLOADS_CONSOLE_H_
