// Reads the state of a simulated cluster.

#ifndef QUORATE_SIM_SIMULATE_INSPECTION_H_
#define QUORATE_SIM_SIMULATE_INSPECTION_H_

#include <map>
#include <string>
#include <vector>

#include "sim/simulate/cluster/simulated_cluster.h"
#include "sim/simulate/report/report.pb.h"

namespace quorate::whatif {

// True while a timeout, an election or a task's start or stop is under way, so
// that the cluster will change by itself.
bool IsInMotion(SimulatedCluster& cluster);
// True if an instance or a run waits for an offer, or a deployment runs.
bool HasWaitingWork(SimulatedCluster& cluster);

// Marathon's reason, and the master's if a quota is in the way. It runs the
// world for a moment, unless `quota_reasons` already has the app's role.
std::string WhyIncomplete(SimulatedCluster& cluster, const std::string& app,
                          std::map<std::string, std::string>& quota_reasons);

// All jobs by name, with their counters since they were created.
std::map<std::string, JobResult> JobsOf(SimulatedCluster& cluster);
// By resource, without the fields for the time before the events.
std::map<std::string, Room> RoomOf(SimulatedCluster& cluster);
std::vector<VolumeResult> UnavailableVolumes(SimulatedCluster& cluster);

}  // namespace quorate::whatif

#endif  // QUORATE_SIM_SIMULATE_INSPECTION_H_
