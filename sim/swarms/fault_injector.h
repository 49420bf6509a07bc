// Injects random faults. Each kind occurs as often as the plan says, and draws
// its victims and durations from its own random stream.
//
//   FaultInjector injector(world, network, plan);
//   injector.Add({.host = &host, .process = ..., .start = ...});
//   injector.Begin();
//   world.RunFor(fault_phase);
//   injector.Spare({0, 1});  // the core; faults continue on the rest
//   injector.End();
//
// A victim that goes down is restarted after a random time, as by a supervisor.
// Victims with one address are on one machine, and share the faults of its
// disk, its clock and its links, and its suspension.

#ifndef QUORATE_SIM_SWARMS_FAULT_INJECTOR_H_
#define QUORATE_SIM_SWARMS_FAULT_INJECTOR_H_

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "core/protocol/link/link.h"
#include "io/network.h"
#include "sim/swarms/plan/plan.h"
#include "sim/world/machine.h"
#include "sim/world/network.h"
#include "sim/world/world.h"

namespace quorate::sim {

class FaultInjector {
 public:
  // A host and its main program. Both outlive the injector.
  struct Victim {
    Host* host = nullptr;
    // Returns null while the program is down. Unset for a host without a
    // program.
    std::function<Process*()> process;
    // Boots the host and starts the program, unless both are already up.
    std::function<void()> start;
    // These change the next start. They are unset where they do not apply.
    std::function<void(io::Random&)> other_flags;
    std::function<void(const wire::Versions&)> set_protocol;
    // The address that clients use. Port 0 means none.
    io::Endpoint address;
  };

  // A fault that has just begun. The end of a program is not reported, because
  // its process tells of that.
  struct Report {
    enum class Effect {
      kStopped,   // The program is paused, or its host suspended.
      kSlow,      // Its callbacks run late.
      kBadDisk,   // Its disk is slow, full or failing.
      kBadClock,  // Its clock is wrong.
      kCut,       // The link to `peer` carries nothing in some direction.
      kBadLink,   // It is slow or lossy, or its connections break.
      kNextLink,  // Its next connection will break.
    };
    Effect effect;
    Host* host;
    io::Duration time;  // At most; End and Spare may shorten it.
    Host* peer = nullptr;
  };

  // Draw adds the knobs of the general faults to `plan`. DrawRestarts adds
  // those of the faults that change what runs after a restart.
  static void Draw(io::Random& random, Plan& plan);
  static void DrawRestarts(io::Random& random, Plan& plan);
  // Returns the plan's network options: latency and connection timeouts.
  static NetworkOptions NetworkOf(const Plan& plan);

  // All arguments outlive the injector. `plan` has the knobs of Draw and of
  // DrawRestarts.
  FaultInjector(World& world, Network& network, const Plan& plan);
  ~FaultInjector();

  // Victims are numbered from 0 in the order in which they are added.
  void Add(Victim victim) { victims_.push_back(std::move(victim)); }

  // Adds a kind of fault, which is injected as often as `knob` says.
  void AddKind(const char* knob, std::function<void(io::Random&)> inject);
  bool Injects(const char* knob) const { return plan_.at(knob) != 0; }
  // From now on upgrades skip no release, so all victims stay compatible.
  void KeepCompatible() { compatible_ = true; }

  // If set, it is called for each victim of each fault.
  std::function<void(const Report&)> on_fault;

  void Begin();
  // Injects one fault of this kind on `victim`, or on its link to `peer`,
  // whatever the plan's rate is. It does nothing outside the fault phase.
  void InjectAt(const char* knob, size_t victim, size_t peer,
                io::Random& random);
  // Pauses, suspends, kills or partitions some victims for `time`, to exceed
  // timeouts that no other fault outlasts. Other faults are suspended
  // meanwhile.
  void BeginAbsence(io::Duration time);
  // Runs until the absence is over. Dead victims are then restarted as usual.
  void AwaitAbsence();
  // The victims of the absence.
  const std::set<size_t>& absentees() const { return absentees_; }
  // Whether the workload should pause, as it does after the first minute of an
  // absence. An hour of work would take long to simulate and to catch up with.
  bool lull() const { return lull_; }
  // Heals and starts these victims, and injects no more faults on them or on
  // the links among them.
  void Spare(const std::vector<size_t>& victims);
  // Spares all victims.
  void End();
  // Injects faults again after End.
  void Resume();
  // Runs until the disks of spared victims have finished their stalled calls.
  // That may take a minute, which no liveness bound includes.
  void AwaitDisks();
  // Makes the victim permanently dead, slow, partitioned in one direction, or
  // intermittent. Of the other faults, only those of member disks still affect
  // it.
  void FailPermanently(size_t victim, io::Random& random);

  // For added kinds of faults: whether this victim is spared, and whether any
  // is.
  bool Spared(size_t victim) const { return spared_.count(victim) != 0; }
  bool SparesAny() const { return !spared_.empty(); }
  // Calls `undo` after `time`, or once all `victims` are spared. If `victims`
  // is empty, sparing any victim triggers it.
  void For(io::Duration time, std::vector<size_t> victims,
           std::function<void()> undo);

 private:
  struct Kind;
  using Links = std::vector<std::pair<size_t, size_t>>;  // from, to
  // A temporary fault that is in effect.
  struct ActiveFault {
    std::vector<size_t> victims;
    std::function<void()> undo;
  };

  void AddProcessKinds();
  void AddRestartKinds();
  void Upgrade(size_t victim, io::Random& random);
  void Displace(size_t victim, io::Random& random);
  void AddNetworkKinds();
  void AddLinkKinds();
  // `inject` returns the fault's duration. Without `undo` it ends by itself.
  void AddLinkKind(
      const char* knob, Report::Effect effect,
      std::function<io::Duration(const std::string& from, const std::string& to,
                                 io::Random& random)>
          inject,
      std::function<void(const std::string& from, const std::string& to)> undo =
          nullptr);
  void AddDiskKinds();
  void AddDiskError(const char* knob, int FileSystem::* failing);
  void AddClockKinds();
  void AddCommonKinds();
  void InjectAll(Report::Effect effect, io::Duration time, Fault each,
                 Fault common, const std::function<void(Host&)>& inject,
                 const std::function<void(Host&)>& undo);
  // Applies a fault to all victims on the machine of this one. Without `undo`
  // it lasts until they are spared.
  void InjectOnMachine(size_t victim, Report::Effect effect, io::Duration time,
                       const std::function<void(Host&)>& inject,
                       const std::function<void(Host&)>& undo);
  void Pause(size_t victim, io::Duration time);
  void Suspend(size_t victim, io::Duration time);
  void Tell(const Report& report) const;
  void Tend();
  void KeepAway(size_t victim, io::Duration time, io::Random& random);

  // Draws a victim, and returns nullopt if that one is spared.
  std::optional<size_t> Any(io::Random& random);
  // Draws the other end of a link.
  size_t AnyPeer(io::Random& random);
  // The first victim of each machine.
  std::vector<size_t> Machines() const;
  bool ShareMachine(size_t a, size_t b) const;
  bool Down(size_t victim) const;
  void TakeDown(size_t victim, bool power);
  void Undo(uint64_t fault_id);
  void UndoAll(const std::function<bool(const ActiveFault&)>& which);
  // Whether this link must be left in its current state.
  bool Settled(size_t from, size_t to) const;
  // Cuts each of `links` that is not settled, for `time`.
  void Cut(const Links& links, io::Duration time);
  void Partition(io::Random& random);
  void Flap(size_t a, size_t b, int times, io::Duration period);

  World& world_;
  Network& network_;
  const Plan& plan_;
  std::vector<Victim> victims_;
  std::vector<std::unique_ptr<Kind>> kinds_;
  // The victim and the peer, during InjectAt.
  std::optional<std::pair<size_t, size_t>> aim_;
  std::set<size_t> spared_;
  std::map<uint64_t, ActiveFault> active_faults_;
  uint64_t next_fault_id_ = 0;
  std::set<size_t> permanently_failed_;
  std::set<size_t> dead_;      // Victims that are never restarted.
  std::set<size_t> starting_;  // Victims whose restart is scheduled.
  std::set<size_t> too_new_;   // Victims that skipped a release.
  bool compatible_ = false;    // See KeepCompatible.
  std::unique_ptr<io::Random> supervisor_;
  bool over_ = true;
  io::Duration absence_{};
  std::set<size_t> absentees_;
  bool lull_ = false;
  // False once the injector is destroyed. Pending events check it.
  std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
};

// Draws a duration of 10 ms to 60 s. Short, medium and long are equally likely.
io::Duration DrawFaultDuration(io::Random& random);

// Runs `event` at random times, `per_1000_s` times in 1,000 s on average, while
// `*alive` is true. The first run is delayed too.
void Recur(World& world, uint64_t per_1000_s,
           std::shared_ptr<io::Random> random, std::shared_ptr<bool> alive,
           std::function<void(io::Random&)> event);

}  // namespace quorate::sim

#endif  // QUORATE_SIM_SWARMS_FAULT_INJECTOR_H_
