// A failover that waits for a moment of a command's work: a launch, the end of
// a process, or any time in its first seconds. It begins only in a calm
// cluster, so the invariants about a single failover apply.

#ifndef QUORATE_SIM_USER_MODEL_AMBUSH_H_
#define QUORATE_SIM_USER_MODEL_AMBUSH_H_

#include <cstdint>
#include <memory>
#include <optional>

#include "io/clock.h"
#include "sim/cluster/nodes/node.h"

namespace quorate::sim::stack::model {

class Model;

class Ambush {
 public:
  explicit Ambush(Model& model) : m_(model) {}

  // Precedes each command. `percent` of the steps get an ambush, which
  // replaces the last. It hits the master if the master carries the command
  // out.
  void Prepare(bool is_masters_work, int percent);
  void OnProcessEnded();
  void CallOff() { plan_.reset(); }
  bool is_striking() const { return is_striking_; }

 private:
  enum class Moment { kLaunch, kProcessEnd, kTime };
  struct Plan {
    Moment moment;
    io::Instant since;
    io::Duration delay;
    bool hits_master;
    // Marathon hangs this long before it is killed. Or else the agents whose
    // bits are set need this long to reach the new master.
    io::Duration silence;
    uint64_t slow_agents;
    bool breaks_transfers;  // Their tasks fail afterwards.
  };

  void Watch();
  void Trigger();
  void Strike(const Plan& plan);
  void Silence(Node& node, io::Duration time);
  void AwaitLaunches();

  Model& m_;
  std::optional<Plan> plan_;
  std::optional<io::Instant> prepared_for_;  // The start of that step.
  std::shared_ptr<bool> is_alive_;           // Set once it watches the world.
  bool is_striking_ = false;
};

}  // namespace quorate::sim::stack::model

#endif  // QUORATE_SIM_USER_MODEL_AMBUSH_H_
