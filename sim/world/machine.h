// Hosts and the processes on them.
//
// A host has an address and a persistent disk. A process is a program with its
// own environment. It ends by calling Exit, by Kill (its memory is lost, the
// disk keeps everything), or by a power loss of its host (unsynced data is
// uncertain). In every case the program object is destroyed between two events,
// and none of its callbacks runs afterwards.
//
//   host.clock().JumpWall(-1h);      // faults, besides those of its disk
//   host.Suspend();                  // and Wake
//   process.Pause();                 // and Resume
//   process.SetSlowLoop(50ms);       // and zero

#ifndef QUORATE_SIM_WORLD_MACHINE_H_
#define QUORATE_SIM_WORLD_MACHINE_H_

#include <cstdint>
#include <functional>
#include <list>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "io/environment.h"
#include "sim/world/file_system.h"
#include "sim/world/host_clock.h"
#include "sim/world/world.h"

namespace quorate::sim {

class Ensemble;
class HostContainers;
class Network;
class Process;

// The code that runs in a process. It starts in its constructor and ends in its
// destructor.
class Program {
 public:
  virtual ~Program() = default;
};
using ProgramFactory =
    std::function<std::unique_ptr<Program>(io::Environment&)>;

class Host {
 public:
  // `network` and `world` outlive the host.
  Host(World& world, Network& network, std::string name, std::string ip);
  virtual ~Host();

  const std::string& name() const { return name_; }
  const std::string& ip() const { return ip_; }
  World& world() { return world_; }
  Network& network() { return network_; }
  FileSystem& files() { return files_; }
  HostContainers& containers() { return *containers_; }
  HostClock& clock() { return clock_; }
  // True if the host has power and is not suspended.
  bool up() const { return up_ && !asleep_; }
  bool has_power() const { return up_; }
  bool asleep() const { return asleep_; }
  // The number of times that the host was turned off.
  uint64_t outages() const { return outages_; }
  // All processes that ever ran on the host, oldest first.
  const std::vector<std::unique_ptr<Process>>& processes() const {
    return processes_;
  }

  // The host's coordination service; null until set.
  Ensemble* ensemble = nullptr;
  // Called when a callback begins to run on the host.
  std::function<void()> on_turn;

  // Adds `each_call` to every disk call that begins before `until`, measured by
  // World::elapsed(). A work queue makes its calls one after the other, so the
  // delays add up. Zero ends the stall.
  void SetDiskStall(io::Duration each_call,
                    io::Duration until = io::Duration::max());
  io::Duration disk_stall() const { return disk_stall_; }
  // Returns when the last slow disk call of a live process ends or ended,
  // measured by World::elapsed().
  std::optional<io::Duration> LastSlowCall() const;

  // The latest time at which a process here started, was resumed, ran late or
  // waited long for the disk. It may lie in the future, and does not depend on
  // whether a process is running now.
  io::Instant last_trouble() const { return last_trouble_; }

  // Starts a program under a name that is unique among the running processes
  // of this host. The host keeps the process, also after its end.
  Process& Start(const std::string& name, ProgramFactory factory);

  // Ends every process and container at once, without notifying their peers.
  // The seed decides what becomes of unsynced data. The host stays down until
  // Boot.
  void LosePower();
  // Powers the host on, and wakes it if it is suspended.
  void Boot();
  // Ends everything on the host at the end of a run. This is not a fault.
  void TurnOff();

  // Stops all processes and network replies until Wake. Processes then continue
  // as after Process::Pause, except that the monotonic clock has not advanced.
  // Has no effect on a host without power.
  void Suspend();
  void Wake();

  // Lets `time` pass at once for the wall clock, and for the timers that were
  // set for 15 minutes or more. The monotonic clock and shorter timers stay as
  // they are, as if every heartbeat had arrived.
  void SkipTime(io::Duration time);

 private:
  friend class Process;

  void NoteTrouble(io::Instant until);

  World& world_;
  Network& network_;
  const std::string name_;
  const std::string ip_;
  std::unique_ptr<io::Random> random_;
  FileSystem files_;
  HostClock clock_;
  bool up_ = true;
  bool asleep_ = false;
  uint64_t outages_ = 0;
  io::Duration disk_stall_{};
  io::Duration disk_stall_until_ = io::Duration::max();
  io::Instant last_trouble_;
  uint64_t started_ = 0;
  std::vector<std::unique_ptr<Process>> processes_;
  std::unique_ptr<HostContainers> containers_;
};

class Process final : public io::Environment {
 public:
  struct Ended {
    int code = 0;
    std::string message;
    bool killed = false;  // The process did not call Exit itself.
  };

  Process(Host& host, std::string name, uint64_t number);
  ~Process() override;

  void Begin(ProgramFactory factory);

  const std::string& name() const { return name_; }
  Host& host() { return host_; }
  World& world() const { return host_.world(); }
  Program* program() { return program_.get(); }
  bool alive() const { return alive_; }
  const std::optional<Ended>& ended() const { return ended_; }
  // Called once, when the process has ended.
  std::function<void(const Ended&)> on_ended;

  // SIGKILL. The kernel ends its connections. From inside the process itself it
  // takes effect when the running callback returns.
  void Kill();
  // Like Kill, but requested by the process's owner and not counted as a fault.
  void Terminate();
  // Ends the process because its host lost power. Its peers are not notified.
  void Vanish();
  // A paused process runs nothing. When it is resumed, its event loop runs the
  // timers that are overdue first, and then the rest in its order.
  void Pause();
  void Resume();
  // True after Pause, and while the host is suspended.
  bool paused() const { return paused_ || host_.asleep(); }
  // Delays each callback by up to `at_most`, keeping their order. Zero runs the
  // waiting callbacks at once.
  void SetSlowLoop(io::Duration at_most);
  // The number of callbacks that the process has run.
  uint64_t turns() const { return turns_; }

  // The process dies at its n-th disk call from now, counted from 1, and that
  // call and all later ones fail. With `power` its host loses power.
  void DieAtDiskCall(uint64_t n, bool power);

  // Runs `callback` in this process now; if it is paused, when it is resumed;
  // if it is slow, later; if it has ended, never.
  template <typename Callback>
  void Run(Callback&& callback) {
    if (!RunsAtOnce()) return Postpone(std::forward<Callback>(callback));
    RunNow(std::forward<Callback>(callback));
  }
  // Like Run, after `delay`. Returns an id for World::Cancel.
  uint64_t Later(io::Duration delay, const char* kind,
                 std::function<void()>&& callback);

  // The random stream for the process's environment. The program has its own.
  io::Random& fate() { return *fate_; }

  io::Clock& clock() override;
  io::Network& network() override;
  io::Disk& disk() override;
  io::Random& random() override { return *random_; }
  io::Coordination& coordination() override;
  io::Containers& containers() override;
  std::unique_ptr<io::WorkQueue> NewWorkQueue(absl::string_view name) override;
  void Exit(int code, absl::string_view message) override;

 private:
  friend class Host;
  class EventRunner;
  class VirtualClock;
  class VirtualDisk;
  class VirtualWorkQueue;

  bool RunsAtOnce() const {
    return alive_ && slow_loop_ == io::Duration::zero() && !paused();
  }
  // Runs `callback` and destroys its captures within the same turn.
  template <typename Callback>
  void RunNow(Callback&& callback) {
    BeginTurn();
    {
      auto running = std::forward<Callback>(callback);
      running();
    }
    EndTurn();
  }
  void BeginTurn();
  void EndTurn();
  void Postpone(std::function<void()> callback);
  // Defer queues a callback during a pause; Continue ends the pause.
  void Defer(std::function<void()> callback);
  void Stop() { stopped_at_ = world().now(); }
  void Continue();
  void RunOverdue();
  void RunLate(std::function<void()> callback);
  void RunFirstLate();
  void End(Ended ended);
  absl::Status OnDiskCall(io::Duration cost);

  Host& host_;
  const std::string name_;
  bool alive_ = true;
  bool running_ = false;  // Inside a callback.
  uint64_t turns_ = 0;
  bool paused_ = false;
  // The process ends when the running callback returns.
  std::optional<Ended> ending_;
  bool ending_host_ = false;  // The host loses power when the process ends.
  std::optional<Ended> ended_;
  io::Instant stopped_at_;
  std::list<std::function<void()>> deferred_;
  io::Duration slow_loop_{};
  bool slowness_counted_ = false;
  std::unique_ptr<io::Random> slow_random_;  // Created on first use.
  std::list<std::function<void()>> late_;
  io::Instant last_late_;  // When the last callback in `late_` is due.
  uint64_t dies_at_disk_call_ = 0;
  bool dies_with_host_ = false;
  io::Duration disk_cost_{};  // The disk time of a work queue's current work.
  std::optional<io::Duration> last_slow_call_;

  std::unique_ptr<io::Random> random_;
  std::unique_ptr<io::Random> fate_;
  std::unique_ptr<VirtualClock> clock_;
  std::unique_ptr<VirtualDisk> disk_;
  std::unique_ptr<io::Network> network_;
  std::unique_ptr<io::Coordination> coordination_;
  std::unique_ptr<io::Containers> containers_;
  std::unique_ptr<Program> program_;
  // Lets callbacks detect that the process has ended.
  const std::shared_ptr<EventRunner> runner_;
};

// Returns the process whose callback is running, or null between events. Log
// lines use it.
const Process* RunningProcess();

}  // namespace quorate::sim

#endif  // QUORATE_SIM_WORLD_MACHINE_H_
