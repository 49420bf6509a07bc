// Each instance of /pay/gateway (see network.cc) holds an idle connection to
// each instance of the other two apps, and each of those holds one to it. While
// the caller's own agent runs, and whatever the masters do:
//
// * After 2 s, an unreachable instance gets no connection that another can
// take.
// * After 12 s, connections to it have been reset, if that agent has had the
//   time to see that its host answers pings.
// * No connection to a reachable instance is reset, even while that drains.

#include <algorithm>
#include <list>
#include <map>
#include <set>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "sim/swarms/stack/features.h"

namespace quorate::sim::stack {
namespace {

class IdleConnections final : public Feature {
 public:
  using Feature::Feature;

  void Tick() override {
    if (stack_.plan.at("network") == 0) return;
    for (AgentNode* agent : agents()) LookAt(*agent);
    std::erase_if(pairs_, [this](const Pair& pair) {
      // A host that is removed from the cluster is no longer probed.
      const bool over = pair.caller->ended || (pair.open && !HasRoute(pair)) ||
                        (pair.server->ended && !pair.open);
      if (over) KernelOf(*pair.caller).Close(pair.from, pair.to);
      return over;
    });
    for (Pair& pair : pairs_) Follow(pair);
    for (const Pair& pair : pairs_) Check(pair);
  }

  void OnStarted(const Instance& instance) override {
    for (const auto& [app, network] :
         {std::pair("/pay/till", "front"), std::pair("/pay/ledger", "back")}) {
      if (instance.app != app && instance.app != kGateway) continue;
      for (const Instance* other :
           stack_.instances.Running(instance.app == app ? kGateway : app)) {
        AddPair(instance, *other, network);
        AddPair(*other, instance, network);
      }
    }
  }

 private:
  static constexpr char kGateway[] = "/pay/gateway";

  struct Pair {
    const Instance* caller;
    const Instance* server;
    std::string from;
    std::string to;
    std::string name;   // The full name of the server's app.
    io::Instant since;  // When `reachable` last changed.
    bool reachable = false;
    bool open = false;
    // The agent's latest process that has probed the open connection's server.
    const Process* prober = nullptr;
  };

  KernelNetwork& KernelOf(const Instance& instance) const {
    return stack_.product.remote.kernels.at(instance.host->name());
  }

  void AddPair(const Instance& caller, const Instance& server,
               const char* network) {
    pairs_.push_back({&caller, &server,
                      KernelOf(caller).AddressOf(caller.spec.id),
                      KernelOf(server).AddressOf(server.spec.id),
                      absl::StrCat(server.app.substr(server.app.rfind('/') + 1),
                                   ".", network, ".pay.quorate.internal."),
                      now()});
  }

  void LookAt(AgentNode& agent) {
    // An agent that could not store its table needs a master after a restart.
    if (stack_.outages.IsClear(Path().Masters().Program(agent), now()))
      may_lack_table_.erase(agent.name());
    const FileSystem& files = agent.files();
    if (files.full() || files.used() >= files.capacity ||
        files.failing_reads + int64_t{files.failing_writes} +
                files.failing_syncs >
            0)
      may_lack_table_.insert(agent.name());
    KernelNetwork& kernel = stack_.product.remote.kernels.at(agent.name());
    kernel.SetBoot(agent.outages());
    const bool works = agent.running() && !agent.paused() &&
                       agent.disk_stall() == 0s && kernel.has_rules() &&
                       !may_lack_table_.contains(agent.name());
    if (works) processes_[agent.name()] = agent.process();
    io::Instant& since = working_since_[agent.name()];
    since = std::max(since, (works ? agent.last_trouble() : now()) + 1s);
  }

  bool HasRoute(const Pair& pair) const {
    return pair.caller->host == pair.server->host ||
           KernelOf(*pair.caller).TunnelTo(pair.to) == pair.server->host->ip();
  }

  bool HostAnswers(const Pair& pair) const {
    const Network& network = stack_.product.cluster.network();
    const std::string& here = pair.caller->host->ip();
    const Host& there = *pair.server->host;
    return there.up() && KernelOf(*pair.server).HasSubnetOf(pair.to) &&
           HasRoute(pair) && network.Reaches(here, there.ip()) &&
           network.Reaches(there.ip(), here);
  }

  bool IsReachable(const Pair& pair) const {
    const KernelNetwork& kernel = KernelOf(*pair.server);
    // The namespace of a task that has ended answers until it is removed.
    const bool removed = pair.server->ended && kernel.has_rules() &&
                         kernel.Find("marks", pair.to) == nullptr;
    return !removed && HostAnswers(pair);
  }

  // For how long the caller's agent has been able to see the current state.
  io::Duration AgeOf(const Pair& pair) const {
    return now() -
           std::max(pair.since, working_since_.at(pair.caller->host->name()));
  }

  void Follow(Pair& pair) {
    const bool reachable = IsReachable(pair);
    if (std::exchange(pair.reachable, reachable) != reachable)
      pair.since = now();
    // Within one host, the kernel closes the connections of a process.
    if (pair.caller->host == pair.server->host) return;
    KernelNetwork& kernel = KernelOf(*pair.caller);
    if (pair.open && !kernel.IsOpen(pair.from, pair.to)) {
      pair.open = false;
      stack_.transcript.Add("a connection to ", pair.to, " is reset");
      if (reachable && AgeOf(pair) > 1s)
        Fail("a working connection is reset: to ", pair.server->ToString());
    } else if (!pair.open && reachable && AgeOf(pair) > 1s) {
      pair.open = true;
      kernel.Open(pair.from, pair.to);
    } else if (pair.open && reachable && AgeOf(pair) > 3s) {
      pair.prober = processes_.at(pair.caller->host->name());
    }
  }

  void Check(const Pair& pair) {
    if (pair.reachable || !pair.open) return;
    if (Breaks("a dead connection is reset",
               AgeOf(pair) > 12s &&
                   (HostAnswers(pair) ||
                    pair.prober == processes_.at(pair.caller->host->name())))) {
      Fail("a dead connection is not reset: from ", pair.caller->ToString(),
           " to ", pair.server->ToString());
    }
    const KernelNetwork& kernel = KernelOf(*pair.caller);
    const std::set<std::string> backends =
        kernel.BackendsOf(absl::StrJoin(kernel.Resolve(pair.name), ""));
    if (AgeOf(pair) < 2s || !backends.contains(pair.to)) return;
    for (const Pair& other : pairs_) {
      if (other.caller != pair.caller || !other.reachable ||
          AgeOf(other) < 1s || !backends.contains(other.to))
        continue;
      Fail("an unreachable instance gets connections: ",
           pair.server->ToString(), " from ", pair.caller->ToString());
    }
  }

  std::list<Pair> pairs_;
  std::map<std::string, io::Instant> working_since_;  // By host name.
  std::map<std::string, const Process*> processes_;   // By host name.
  std::set<std::string> may_lack_table_;
};

}  // namespace

std::unique_ptr<Feature> NewConnections(Stack& stack) {
  return std::make_unique<IdleConnections>(stack);
}

}  // namespace quorate::sim::stack
