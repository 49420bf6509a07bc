// The parts of the cluster that one request, command or invariant depends on.
// Only a fault of one of them exempts it from its check.
//
//   Path().Marathon().Program(balancer)
//   Path::Rollout("/shop/web").Unless(!was_sound, "the shop was not settled")

#ifndef QUORATE_SIM_CLUSTER_STACK_PATH_H_
#define QUORATE_SIM_CLUSTER_STACK_PATH_H_

#include <bitset>
#include <string>
#include <utility>
#include <vector>

#include "sim/world/machine.h"

namespace quorate::sim::stack {

class Path {
 public:
  // A request to Marathon, and its answer.
  static Path Command() { return Path().Marathon().Relays(); }
  // A command that starts or stops instances of these apps.
  static Path Rollout(std::string prefix) {
    return Command().Launches().App(std::move(prefix));
  }
  // For invariants about the cluster as a whole.
  static Path Everything() {
    return Path().Marathon().Chronos().Servers().Agents().Links().Clocks();
  }

  // The leader and a majority, but no single standby. A framework also needs
  // the masters, and its leader's link to theirs.
  Path& Masters() { return Add(kMasters); }
  Path& Marathon() { return Add(kMarathon); }
  Path& Chronos() { return Add(kChronos); }
  // Any instance of the services that are named so far, since a client may have
  // chosen it. One that is down counts only for the requests that it had.
  Path& Relays() {
    for (int i = kMasters; i <= kChronos; ++i)
      parts_[kMasterRelays + i] = parts_[i];
    return *this;
  }
  // Any agent, for as long as the cluster may send launches to it.
  Path& Launches() { return Add(kLaunches); }
  // The agents that have or have just lost an instance of an app whose id
  // begins with `prefix`, or that the app waits for.
  Path& App(std::string prefix) {
    apps_.push_back(std::move(prefix));
    return *this;
  }
  // One program, with its host and its links to the leaders.
  Path& Program(const Host& node) {
    programs_.push_back(&node);
    return *this;
  }
  // Each of these stands for all of its kind.
  Path& Agents() { return Add(kAgents); }
  Path& Servers() { return Add(kServers); }  // Also balancers and name servers.
  Path& Links() { return Add(kLinks); }
  Path& Clocks() { return Add(kClocks); }

  // Leaves out the faults that only delay work, such as a silent agent or a
  // failover of the masters below a framework. Those stay that can lose a
  // request or make a launch fail.
  Path& WithoutDelays() {
    with_delays_ = false;
    return *this;
  }

  // An exemption that the caller knows of. `reason` is a literal.
  Path& Unless(bool applies, const char* reason) {
    if (applies && reason_ == nullptr) reason_ = reason;
    return *this;
  }

 private:
  friend class Outages;

  enum Part {
    kMasters,
    kMarathon,
    kChronos,
    kMasterRelays,
    kMarathonRelays,
    kChronosRelays,
    kLaunches,
    kAgents,
    kServers,
    kLinks,
    kClocks,

    kParts,
  };

  Path& Add(Part part) {
    parts_.set(part);
    return *this;
  }

  std::bitset<kParts> parts_;
  std::vector<std::string> apps_;
  std::vector<const Host*> programs_;

  const char* reason_ = nullptr;
  bool with_delays_ = true;
};

}  // namespace quorate::sim::stack

#endif  // QUORATE_SIM_CLUSTER_STACK_PATH_H_
