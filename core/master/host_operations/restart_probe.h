// Finds out whether a program that has restarted does its part in the cluster.

#ifndef QUORATE_CORE_MASTER_HOST_OPERATIONS_RESTART_PROBE_H_
#define QUORATE_CORE_MASTER_HOST_OPERATIONS_RESTART_PROBE_H_

#include <map>
#include <memory>
#include <optional>
#include <string>

#include "core/hosts/settings/rollout.h"
#include "core/master/hosts/host_logs.h"
#include "core/master/hosts/host_table.h"

namespace quorate::master {

class RestartProbe {
 public:
  // All arguments outlive the probe.
  RestartProbe(Context& context, const HostAuthority& authority,
               const HostTable& table)
      : context_(context), authority_(authority), table_(table) {}

  // Returns an empty string if all programs that the host has restarted work.
  // The state of a replica is that which the previous call has asked for.
  std::string Obstacle(const HostRecord& host, const settings::HostState& state,
                       uint16_t marathon_port);
  // Call it when the turn passes on.
  void Reset() { replicas_.clear(); }

 private:
  struct Replica {
    std::string obstacle = "a replica has not answered yet";
    std::unique_ptr<ReplicaLogin> login;
    std::optional<log_tool::ReplicaChange> inquiry;
  };

  std::string ReplicaObstacle(const std::string& program,
                              const io::Endpoint& address);

  Context& context_;
  const HostAuthority& authority_;
  const HostTable& table_;
  std::map<std::string, Replica> replicas_;  // By program.
};

}  // namespace quorate::master

#endif  // QUORATE_CORE_MASTER_HOST_OPERATIONS_RESTART_PROBE_H_
