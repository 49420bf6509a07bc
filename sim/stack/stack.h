// The state that the features of Swarm.Stack share, and their interface.

#ifndef QUORATE_SIM_STACK_STACK_H_
#define QUORATE_SIM_STACK_STACK_H_

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "sim/stack/instances.h"
#include "sim/stack/outages.h"
#include "sim/stack/product.h"
#include "sim/stack/shell/terminal.h"
#include "sim/stack/shop.h"
#include "sim/stack/transcript.h"

namespace quorate::sim::stack {

struct Stack {
  // Both arguments outlive the stack.
  Stack(World& world, const Plan& plan);

  // Whether nothing has kept the cluster from doing its work since `time`.
  bool AbleSince(io::Instant time) const {
    return outages.CalmSince(time) && drained == nullptr;
  }
  // The healthy instances of `app` that died with their hosts so lately that
  // the cluster may still count them.
  int RecentLosses(const std::string& app) const;
  // What the OCI bundle of `instance` mounts at `target`, or "".
  std::string SourceOfMount(const Instance& instance,
                            const std::string& target) const;
  // The revision, count and defect of the shop's apps, as `mesos show` has
  // them.
  absl::StatusOr<Apps> StoredApps();
  // The same, if the cluster is able and lists no deployment.
  std::optional<Apps> SettledApps();
  // Whether all apps of the file are settled, and none has a defect.
  bool IsSound();

  World& world;
  const Plan& plan;
  Transcript transcript;
  Product product;
  Instances instances;
  Outages outages;
  Shop shop;
  Terminal mesos;
  // The agent that the operator has tried to drain and not reactivated, or
  // null.
  const Host* drained = nullptr;
  // The replicas of the Compose services without data, by id, while their
  // project is known to be settled.
  std::map<std::string, int> stateless_services;
};

// One subject of the swarm: what the operator does about it, and what the user
// is promised. A feature uses commands, requests and the user's own processes,
// and never the state inside a server.
class Feature {
 public:
  struct Operation {
    const char* knob;  // Its value is the operation's weight.
    std::function<void(io::Random&)> run;
  };

  explicit Feature(Stack& stack) : stack_(stack) {}
  virtual ~Feature() = default;

  // The operator's work is sequential, so these may run commands.
  virtual void SetUp() {}
  virtual std::vector<Operation> Operations() { return {}; }
  // Called between operations with the result of Stack::SettledApps.
  virtual void OnSettled(const Apps&) {}
  // Ends what the feature does to disturb the cluster.
  virtual void EndFaults() {}
  // Undoes the operator's mistakes, once the cluster is calm after the faults.
  virtual void Repair() {}
  virtual void CheckEnd() {}

  // These are called from events, and must not run the world.
  virtual void Tick() {}
  virtual void OnStarted(const Instance&) {}
  virtual void OnEnded(const Instance&) {}

 protected:
  io::Instant now() const { return stack_.world.now(); }
  template <typename... Words>
  void Fail(const Words&... words) {
    stack_.transcript.Fail(words...);
  }
  // Fails the run if a command has failed although nothing was in its way.
  void ExpectSuccess(const Exit& exit);

  Stack& stack_;
};

}  // namespace quorate::sim::stack

#endif  // QUORATE_SIM_STACK_STACK_H_
