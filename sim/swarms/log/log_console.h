// An operator's host, from which the online commands of mesos-log and `mesos`
// reach a LogCluster. Each method runs the world until its command has ended.

#ifndef QUORATE_SIM_SWARMS_LOG_LOG_CONSOLE_H_
#define QUORATE_SIM_SWARMS_LOG_LOG_CONSOLE_H_

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "core/log/hosts/log_survey.h"
#include "core/log/hosts/replica_change.h"
#include "sim/log_cluster.h"

namespace quorate::sim {

// Replicas are given by their indexes in the cluster.
class LogConsole {
 public:
  LogConsole(World& world, LogCluster& log);
  ~LogConsole();

  // A refusal by the replica is returned as an error.
  absl::StatusOr<log::AdminReply> Ask(const std::vector<int>& servers,
                                      const log::AdminRequest& request);
  absl::StatusOr<log::LogStatusProto> Status(const std::vector<int>& servers);
  absl::StatusOr<log_tool::LogView> Survey(const std::vector<int>& servers);
  // The change gives up after ten seconds. Its object lives on after the
  // answer, and must do nothing more.
  absl::Status Change(log_tool::ReplicaChange::Goal goal, int replica,
                      const std::vector<int>& servers);

 private:
  // `start` receives an environment and a callback, and returns the object that
  // does the work.
  template <typename Result, typename Start>
  Result Run(const Start& start, bool lives_on = false);
  std::vector<io::Endpoint> EndpointsOf(const std::vector<int>& servers) const;
  std::vector<std::string> IpsOf(const std::vector<int>& servers) const;
  log_tool::HostLog HostLog() const;

  World& world_;
  LogCluster& log_;
  Host host_;
};

}  // namespace quorate::sim

#endif  // QUORATE_SIM_SWARMS_LOG_LOG_CONSOLE_H_
