// A host with the packages installed. The real `mesos init`, `join` and their
// kin set it up, and its units start from the files that those write.
//
//   JoinedHost host(world, network, "host1", "10.0.2.1");
//   const absl::Status founded = host.Mesos("init
//   --cluster-network=none").status;

#ifndef QUORATE_SIM_USER_HOSTS_JOINED_HOST_H_
#define QUORATE_SIM_USER_HOSTS_JOINED_HOST_H_

#include <array>
#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "core/agent/agent.h"
#include "core/hosts/files.h"
#include "core/hosts/renewer.h"
#include "core/master/master.h"
#include "sim/world/machine.h"

namespace quorate::sim {

// Has a link for each unit that a boot starts.
inline constexpr char kWantedUnits[] =
    "/etc/systemd/system/multi-user.target.wants";

// Ends a command before its time.
struct Interruption {
  // At that disk call of the command, counted from 1, or else after that time.
  uint64_t at_disk_call = 0;
  io::Duration after = std::chrono::minutes(10);
  bool cuts_power = false;
};

struct CommandExit {
  // OK for the exit status 0, and Aborted after an interruption. The message is
  // the output.
  absl::Status status;
  std::string output = {};  // Both streams. Empty after an interruption.
};

class JoinedHost final : public Host {
 public:
  // kIdle runs on every host that has power, and does nothing.
  enum Unit { kIdle, kRenewer, kAgent, kMaster, kMarathon, kChronos, kUnits };
  static constexpr std::array<const char*, kUnits> kUnitNames = {
      "idle",         "mesos-renew", "mesos-agent",
      "mesos-master", "marathon",    "chronos"};

  JoinedHost(World& world, Network& network, std::string name, std::string ip);
  ~JoinedHost() override;

  // Boots the host, and starts those of its active units that are not running.
  void StartUnits();
  // Reboots the host, whose agent then has an empty work directory.
  void WipeAgent();
  // Reboots the host with nothing but the packages.
  void Reinstall();

  // Runs `mesos` as root, and the world until it ends. `line` is split at
  // spaces.
  CommandExit Mesos(const std::string& line, const Interruption& end = {});

  // Runs a process until it calls `done` or dies. The result of `start` lives
  // as long as the process.
  using Done = std::function<void(const absl::Status&)>;
  using Command = std::function<std::shared_ptr<void>(Process&, Done done)>;
  absl::Status Run(const Command& start, const Interruption& end = {});
  // An operator edits the files below hosts::kDefaultDirectory.
  absl::Status Install(const hosts::Files& files);
  // The content of a file, or "" if it is missing.
  std::string Read(const std::string& path);
  // Writes a file durably, from outside.
  void Write(const std::string& path, const std::string& text);

  // These are null while the unit is not running.
  Process* process(Unit unit);
  agent::Agent* agent() { return agent_.lock().get(); }
  master::Master* master() { return master_.lock().get(); }

  bool registered() { return agent() != nullptr && agent()->registered(); }
  io::Duration CertificateRemaining();
  // A real host then stops its master, which this one does not.
  bool knows_its_removal() {
    return !renewer_.expired() && renewer_.lock()->removed();
  }

  // The operator's record of what the host has become.
  std::optional<hosts::Role> role;
  std::optional<hosts::Identity> identity;
  // The units that the service manager keeps running, until the next boot.
  std::set<std::string> active_units;
  // For settings::Daemons: those with which each unit has last started.
  std::array<std::string, kUnits> running_flags;

 private:
  Process& Launch(const std::string& unit,
                  std::function<std::shared_ptr<void>(Process&)> start);
  std::shared_ptr<void> StartUnit(Unit unit, Process& process);
  void StartUnitsSoon();
  void InstallPackages();

  bool starts_soon_ = false;
  std::array<Process*, kUnits> units_{};
  std::weak_ptr<agent::Agent> agent_;
  std::weak_ptr<master::Master> master_;
  std::weak_ptr<hosts::Renewer> renewer_;
};

// Returns an object that keeps `needed` alive until after its own destruction.
template <typename T, typename... Arguments>
std::shared_ptr<T> MakeWith(std::shared_ptr<void> needed,
                            Arguments&&... arguments) {
  return {new T(std::forward<Arguments>(arguments)...),
          [needed = std::move(needed)](T* object) mutable {
            delete object;
            needed.reset();
          }};
}

}  // namespace quorate::sim

#endif  // QUORATE_SIM_USER_HOSTS_JOINED_HOST_H_
