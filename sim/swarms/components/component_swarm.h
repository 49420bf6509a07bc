// What the swarms of this directory share: hosts with one supervised program
// each, the general faults, recurring work, and waits with a bound.

#ifndef QUORATE_SIM_SWARMS_COMPONENTS_COMPONENT_SWARM_H_
#define QUORATE_SIM_SWARMS_COMPONENTS_COMPONENT_SWARM_H_

#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "sim/swarms/fault_injector.h"
#include "sim/swarms/plan/plan.h"
#include "sim/world/machine.h"
#include "sim/world/network.h"
#include "sim/world/world.h"

namespace quorate::sim {

using std::chrono_literals::operator""ms;
using std::chrono_literals::operator""s;

// A host with one program. The run fails if that exits with kExitFailure, which
// no injected fault justifies.
class ProgramHost : public Host {
 public:
  ProgramHost(World& world, Network& network, std::string name, std::string ip)
      : Host(world, network, std::move(name), std::move(ip)) {}

  // Boots the host and starts the program, unless it runs.
  void Supervise();
  void Restart();
  // Both are null while the program is down.
  Process* process() const;
  template <typename Type>
  Type* program() const {
    return process() ? static_cast<Type*>(process()->program()) : nullptr;
  }
  // Calls `callback` with the program in its process, unless it is down.
  template <typename Type, typename Callback>
  void Run(Callback callback) {
    if (Type* running = program<Type>())
      process()->Run([running, callback]() mutable { callback(*running); });
  }

  ProgramFactory factory;
};

// Adds the length of the fault phase and the knobs of the general faults.
void DrawGeneralKnobs(io::Random& random, Plan& plan);
// Adds a knob that one plan in `one_in` sets to at most `most`.
void DrawOptionalKnob(io::Random& random, Plan& plan, const char* name,
                      Plan::Kind kind, uint64_t most, uint64_t one_in);

// A swarm declares this after everything that its programs refer to.
class ComponentSwarm {
 public:
  ComponentSwarm(World& world, const Plan& plan);
  ~ComponentSwarm();

  Network& network() { return network_; }
  FaultInjector& injector() { return injector_; }

  // Adds a host without faults; the caller starts its program.
  ProgramHost& AddHost(const std::string& name);
  // Subjects the host to the faults, and restarts its program when it is down.
  void AddVictim(ProgramHost& host);
  // Calls `event` as often as `knob` says, until the fault phase ends.
  void Recurring(const char* knob, std::function<void(io::Random&)> event);
  // Runs the fault phase, and then heals everything.
  void RunFaults();

  // Cuts or heals all links of the host.
  void Isolate(const Host& host);
  void Reconnect() { network_.ClearAllFaults(); }

  // The run is stuck unless `missing` returns "" within `bound`. Otherwise that
  // returns what is still wrong.
  void Await(absl::string_view what, io::Duration bound,
             const std::function<std::string()>& missing);

 private:
  World& world_;
  const Plan& plan_;
  Network network_;
  std::vector<std::unique_ptr<ProgramHost>> hosts_;
  const std::shared_ptr<bool> working_ = std::make_shared<bool>(true);
  FaultInjector injector_;
};

}  // namespace quorate::sim

#endif  // QUORATE_SIM_SWARMS_COMPONENTS_COMPONENT_SWARM_H_
