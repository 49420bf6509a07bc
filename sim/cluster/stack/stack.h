// The state that the features of Swarm.Stack share, and their interface.
//
// Every check names its invariant and its path:
//
//   if (Breaks("a restart succeeds", Path::Command().Agents(), exit.began,
//              !exit.status.ok()))
//     Fail("a restart fails without a cause: ", exit.message);

#ifndef QUORATE_SIM_CLUSTER_STACK_STACK_H_
#define QUORATE_SIM_CLUSTER_STACK_STACK_H_

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "sim/cluster/stack/faults.h"
#include "sim/cluster/stack/instances.h"
#include "sim/cluster/stack/outages.h"
#include "sim/cluster/stack/path.h"
#include "sim/cluster/stack/product.h"
#include "sim/cluster/stack/shop.h"
#include "sim/cluster/stack/transcript.h"
#include "sim/user/shell/terminal.h"

namespace quorate::sim::stack {

struct Stack {
  // Both arguments outlive the stack.
  Stack(World& world, const Plan& plan);

  // Restarts programs and follows the faults. Call it several times a second.
  void Tick();

  // Returns whether `has_failed` is set, and no fault on `path` since `since`
  // explains that. Under the name `check`, it counts the answers and the
  // failures that each exemption covers.
  bool Breaks(const char* check, const Path& path, io::Instant since,
              bool has_failed);

  // The load balancers that no fault keeps from following Marathon.
  std::vector<const HaproxyNode*> SoundBalancers();
  std::string SourceOfMount(const Instance& instance,
                            const std::string& target) const {
    return product.SourceOfMount(instance, target);
  }
  // The revision and count of the shop's apps, as `mesos show` has
  // them.
  absl::StatusOr<Apps> StoredApps();
  // The same, if Marathon answers and lists no deployment. Faults may last.
  std::optional<Apps> SettledApps();
  // Whether the instances of `id` are exactly those of `app`, and healthy.
  bool Runs(const std::string& id, const App& app) const;
  // Whether all apps of the file are settled and run.
  bool IsSound();

  World& world;
  const Plan& plan;
  Product product;
  Transcript& transcript = product.transcript;
  Instances& instances = product.instances;
  Outages outages;
  Faults faults;
  Shop shop;
  Terminal mesos;
};

// One subject of the swarm: what the operator does about it, and what the user
// may expect. A feature uses commands, requests and the user's own processes,
// and never the state inside a server.
class Feature {
 public:
  struct Operation {
    const char* knob;  // Its value is the operation's weight.
    std::function<void(io::Random&)> run;
    // Whether a second operator may do this during another feature's command.
    // It must be short, and leave the hosts and the shop's apps alone.
    bool concurrent = false;
  };

  explicit Feature(Stack& stack) : stack_(stack) {}
  virtual ~Feature() = default;

  // The operator's work is sequential, so these may run commands.
  virtual void SetUp() {}
  virtual std::vector<Operation> Operations() { return {}; }

  // Ends what the feature does to disturb the cluster.
  virtual void EndFaults() {}
  // Undoes the operator's mistakes, once no fault has an effect any more.
  virtual void Repair() {}
  virtual void CheckEnd() {}

  // These are called from events, and must not run the world.
  virtual void Tick() {}
  virtual void OnStarted(const Instance&) {}
  virtual void OnEnded(const Instance&) {}

 protected:
  io::Instant now() const { return stack_.world.now(); }
  const std::vector<AgentNode*>& agents() const {
    return stack_.product.cluster.agents();
  }

  // An invariant without a path holds under any fault.
  bool Breaks(const char* check, bool has_failed) {
    return Breaks(check, {}, now(), has_failed);
  }
  bool Breaks(const char* check, const Path& path, io::Instant since,
              bool has_failed) {
    return stack_.Breaks(check, path, since, has_failed);
  }
  template <typename... Words>
  void Fail(const Words&... words) {
    stack_.transcript.Fail(words...);
  }
  // Fails the run if a command has failed although nothing was in its way.
  void ExpectSuccess(const Exit& exit, const Path& path);

  Stack& stack_;
};

}  // namespace quorate::sim::stack

#endif  // QUORATE_SIM_CLUSTER_STACK_STACK_H_
