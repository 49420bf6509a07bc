// Containers of a simulated host.
//
// A program that is registered by name runs as a simulated process of its own.
// Everything else has to be `/bin/sh -c SCRIPT`; script.h has the language.
// Of io::Isolation, only the memory limit, survives_oom_kill and keep_exit have
// an effect.

#ifndef QUORATE_SIM_WORLD_CONTAINERS_H_
#define QUORATE_SIM_WORLD_CONTAINERS_H_

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "io/containers.h"
#include "io/isolation.h"
#include "sim/world/machine.h"
#include "sim/world/stdio.h"

namespace quorate::sim {

// All faults are off by default, and draw no random numbers while off.
struct ContainerFaults {
  // The probability that a launch fails because fork does.
  double fork_fails = 0;
  // The probability that a container's exit is reported without its status.
  double status_lost = 0;
  // The probability that a signalled container is stuck in the kernel for up to
  // `max_stuck`. Signals take effect only afterwards.
  double stuck = 0;
  io::Duration max_stuck = std::chrono::minutes(1);
  // The probability that an ended container cannot be removed for up to
  // `max_remove_busy`. Meanwhile it is listed and its exit is not reported.
  double remove_busy = 0;
  io::Duration max_remove_busy = std::chrono::seconds(10);
  // The probability that a container gets the pid of an earlier one.
  double pid_reused = 0;
};

// Returns the name of a container's process, under which the world counts its
// faults. The ids of its nested containers and threads begin with its own id,
// so they have the same name.
std::string ContainerName(absl::string_view host, absl::string_view id);

class HostContainers {
 public:
  // Makes the program of a container; called when it is launched.
  using Registered =
      std::function<ProgramFactory(const io::ContainerSpec& spec)>;

  explicit HostContainers(Host& host);
  ~HostContainers();

  // `name` is the last component of ContainerSpec::program.
  void Register(const std::string& name, Registered program);

  // The containers as a process sees them.
  std::unique_ptr<io::Containers> For(Process& process);

  void LosePower();
  // Re-arms the waiting scripts after the host was suspended.
  void Wake();

  ContainerFaults faults;
  // Sends `signal` to a random running container, as the OOM killer or a user
  // might. Returns false if none is running.
  bool KillAny(int signal);

  // Checker hooks for the start and the end of each shell command or executor
  // thread (thread_executor.h). `wait_status` is empty if the host lost power.
  std::function<void(const io::ContainerSpec& spec)> on_command;
  std::function<void(const std::string& id, std::optional<int> wait_status)>
      on_command_ended;

  // What io::Containers::Sockets reports, by container id. Without an entry, a
  // Compose service listens on its mapped ports, and any other script on none.
  std::map<std::string, io::ContainerSockets> sockets;

  HostStdio stdio;

  // Simulated backends register here what they create for a container, such as
  // a mount or a network, so that a checker can find leaks. Both are
  // idempotent. A loss of power releases everything.
  void Hold(const std::string& id, const std::string& resource);
  void Release(const std::string& id, const std::string& resource);
  // By container id.
  const std::map<std::string, std::set<std::string>>& held() const {
    return held_;
  }

  // The containers with Isolation::keep_exit that have ended and are listed.
  const std::map<std::string, io::ContainerExit>& unreaped() const {
    return unreaped_;
  }

  // The containers that have not ended, sorted by id.
  std::vector<io::ContainerInfo> Running() const;
  // NotFound when the container is not running.
  absl::StatusOr<io::ContainerLimits> LimitsOf(const std::string& id) const;

  // Freezing only marks a container, for the models of apps to look at. Its
  // freezer is named by its id.
  void SetFrozen(const std::string& id, bool frozen);
  // Also true if an ancestor is frozen.
  bool IsFrozen(const std::string& id) const;

 private:
  class View;
  struct Container;

  absl::StatusOr<io::ContainerInfo> Launch(Process& launcher,
                                           const io::ContainerSpec& spec);
  absl::StatusOr<io::ContainerInfo> Fork(const std::string& id);
  void StartProgram(const std::string& id, ProgramFactory factory);
  bool Draw(double chance) {
    return chance > 0 && random_->Fraction() < chance;
  }
  void Take(const std::string& id, int signal);
  void Signal(Container& container, int signal);
  void OnEnded(const std::string& id, int wait_status);
  void Remove(const std::string& id);
  void ReportExit(Container& container);
  Container* FindRunning(const std::string& id) const;
  // Includes the usage of nested containers.
  io::ContainerUsage UsageOf(const Container& container) const;
  void Allocate(const std::string& id, uint64_t bytes);
  std::string IdOf(const Process& process) const;

  Host& host_;
  const std::unique_ptr<io::Random> random_;  // of faults
  std::vector<int64_t> free_pids_;
  std::map<std::string, Registered> programs_;
  int64_t next_pid_ = 1000;
  std::map<std::string, std::unique_ptr<Container>> running_;
  // Exits of containers with a parent, by parent and id.
  std::map<std::string, std::map<std::string, io::ContainerExit>> kept_exits_;
  // Exits of containers with Isolation::keep_exit, by id.
  std::map<std::string, io::ContainerExit> unreaped_;
  std::map<std::string, std::set<std::string>> held_;
};

}  // namespace quorate::sim

#endif  // QUORATE_SIM_WORLD_CONTAINERS_H_
