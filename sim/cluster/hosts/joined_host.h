// A host as `mesos init` or `mesos join` sets it up: the renewer, an agent, and
// perhaps a master, which all start from its files and restart when they end.

#ifndef QUORATE_SIM_CLUSTER_HOSTS_JOINED_HOST_H_
#define QUORATE_SIM_CLUSTER_HOSTS_JOINED_HOST_H_

#include <array>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "core/agent/agent.h"
#include "core/hosts/files.h"
#include "core/hosts/renewer.h"
#include "core/master/master.h"
#include "sim/world/machine.h"

namespace quorate::sim {

class JoinedHost final : public Host {
 public:
  // kIdle runs on every host that has power, and does nothing.
  enum Unit { kIdle, kRenewer, kAgent, kMaster, kUnits };

  using Host::Host;
  ~JoinedHost() override;

  // Boots the host, and starts the units of its role that are not running.
  void StartUnits();
  // Reboots the host, whose agent then has an empty work directory.
  void WipeAgent();

  // Runs a process until it calls `done` or dies. The result of `start` lives
  // as long as the process.
  using Done = std::function<void(const absl::Status&)>;
  using Command = std::function<std::shared_ptr<void>(Process&, Done done)>;
  absl::Status Run(const Command& start);
  absl::Status Install(const hosts::Files& files);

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

  std::optional<hosts::Role> role;  // Set when its files are complete.
  std::optional<hosts::Identity> identity;
  // The master's --masters. A founder lists only itself.
  std::vector<io::Endpoint> first_masters;
  bool master_is_stopped = false;  // StartUnits then leaves it out.
  // For settings::Daemons: those with which each unit has last started.
  std::array<std::string, kUnits> running_flags;

 private:
  Process& Launch(const std::string& unit,
                  std::function<std::shared_ptr<void>(Process&)> start);
  std::shared_ptr<void> StartUnit(Unit unit, Process& process);
  master::MasterOptions MasterFlags();
  agent::AgentOptions AgentFlags();

  std::array<Process*, kUnits> units_{};
  int wipes_ = 0;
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

#endif  // QUORATE_SIM_CLUSTER_HOSTS_JOINED_HOST_H_
