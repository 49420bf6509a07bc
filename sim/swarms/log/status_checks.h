// Compares what the replicas of an idle log report with what the simulator
// knows: LogStatus, and the text and JSON of `mesos-log status`.

#ifndef QUORATE_SIM_SWARMS_LOG_STATUS_CHECKS_H_
#define QUORATE_SIM_SWARMS_LOG_STATUS_CHECKS_H_

#include <cstdint>
#include <string>

#include "sim/log_cluster.h"
#include "sim/swarms/log/log_console.h"

namespace quorate::sim {

// What LogCluster does not record by itself.
struct LogFacts {
  std::string cluster_id;
  uint32_t generation = 0;
  int quorum = 0;  // Every replica declares it.
  uint64_t base = 0;
  uint64_t epoch = 0;
  uint64_t config_position = 0;
};

// Returns what replica `asked` misreports, or "". The log has one leader, and
// every member that is down has been silent for several seconds.
std::string WrongStatus(LogCluster& log, LogConsole& console,
                        const LogFacts& facts, int asked);

}  // namespace quorate::sim

#endif  // QUORATE_SIM_SWARMS_LOG_STATUS_CHECKS_H_
