// Injects the faults of a run, and reports each of them to Outages.
//
// Some occur at random times, as often as the plan says. Others are aimed: they
// hit a leader or a host of the running operation, just when it takes a step.

#ifndef QUORATE_SIM_CLUSTER_STACK_FAULTS_H_
#define QUORATE_SIM_CLUSTER_STACK_FAULTS_H_

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "sim/cluster/stack/outages.h"
#include "sim/cluster/stack/product.h"
#include "sim/cluster/stack/transcript.h"
#include "sim/swarms/fault_injector.h"

namespace quorate::sim::stack {

class Faults {
 public:
  // A fault that outlasts End.
  struct Lasting {
    enum Way { kPowerOff, kCutOff, kDead, kStalled, kSlow, kCutFromMasters };
    Node* node;
    Way way;  // The first two affect its whole machine.
  };

  // All arguments outlive this object.
  Faults(World& world, const Plan& plan, Product& product, Outages& outages,
         Transcript& transcript);
  ~Faults();

  // Starts the random faults, also after End.
  void Begin();
  // Runs the plan's long absence, if it has one that is yet to come, and heals
  // all faults.
  void End();
  // When the retransmissions and back-offs of the healed faults are over.
  io::Instant quiet_at() const { return quiet_at_; }
  // Called for each fault. The first argument is null if it affects all hosts.
  std::function<void(const Host*, Outages::Effect)> on_fault =
      [](const Host*, Outages::Effect) {};
  // Restarts the programs that have exited by themselves.
  void Tick();

  // Between these calls, a fault may be aimed at a step.
  void BeginOperation();
  void EndOperation() { steps_to_fault_ = 0; }
  // The operation has taken a step, on `agent` unless that is null.
  void OnStep(const Host* agent);

  // Turns off the machine of `node` for that long.
  void PowerOff(const Host& node, io::Duration time);
  // Cuts its machine from all others, except the user's.
  void Isolate(Host& node, io::Duration time);
  // Pauses its program.
  void Stall(Node& node, io::Duration time);
  void KillUntilEnd(Node& node);
  // Makes its machine's wall clock jump, and return after `time`.
  void ShiftClock(const Host& node, io::Duration by, io::Duration time);
  // Requests for the images that exist now get no answer before `time` is over.
  void SilenceRegistry(io::Duration time);

  // ZooKeeper has a fault that may stop every leader for `time`.
  void NoteZooKeeperOutage(io::Duration time);

  // Its callbacks run up to `late` too late.
  void Slow(Node& node, io::Duration late, io::Duration time);
  void CutRoles(const std::vector<const Node*>& side,
                const std::vector<const Node*>& other, io::Random& random);
  void FailReloads(HaproxyNode& balancer, io::Duration time);
  // The `nth` answer from now to `client` is lost with its connection. Null
  // stands for the user.
  void LoseAnswer(const Host* client, int nth);

  // There is at most one lasting fault. The End after Release heals it.
  void Hold(const Lasting& fault);
  void Release();
  const std::optional<Lasting>& lasting() const { return lasting_; }
  // Whether the lasting fault keeps this program from taking part.
  bool IsLost(const Host& node) const;

  // True from the first fault until End.
  bool active() const { return is_phase_ && latest_ > began_; }
  // When the latest fault began.
  io::Instant latest() const { return latest_; }

 private:
  using Nodes = std::vector<const Node*>;

  FaultInjector::Victim VictimOf(Node& node);
  void Start(Node& node);
  void OnFault(const FaultInjector::Report& fault);
  void OnExit(Node& node);
  void AddAgentFaults();
  void AddRoleCuts();

  void Aim();
  // Another fault's end may have undone a part of the lasting one.
  void Enforce(bool lasts);
  void NoteSilence(io::Duration time);
  // The first node of each machine, and ZooKeeper's servers.
  std::vector<Host*> Machines() const;

  World& world_;
  const Plan& plan_;
  Product& product_;
  Outages& outages_;
  Transcript& transcript_;
  FaultInjector injector_;  // Its victims are Product::nodes, in that order.
  const std::unique_ptr<io::Random> aim_random_;
  const NetworkOptions sound_network_;

  bool is_phase_ = false;
  int phases_ = 0;
  std::optional<Lasting> lasting_;
  std::set<std::string> killed_until_end_;  // The names of programs.
  io::Instant quiet_at_;
  io::Instant silent_since_;
  io::Instant began_;
  io::Instant latest_;
  io::Instant reported_at_;
  int reports_ = 0;  // The faults of links that began at that instant.
  uint64_t steps_to_fault_ = 0;      // Zero if no fault is to be aimed.
  std::vector<const Host*> agents_;  // Those of the operation's steps so far.
  std::map<std::string, io::Instant> exited_at_;  // By name.
  std::set<std::string> powered_off_;  // The addresses that PowerOff holds.
  // The addresses of the links of the current cut by role, in both directions.
  std::set<std::pair<std::string, std::string>> role_cut_;
};

}  // namespace quorate::sim::stack

#endif  // QUORATE_SIM_CLUSTER_STACK_FAULTS_H_
