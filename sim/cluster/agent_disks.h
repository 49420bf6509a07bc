// Faults of an agent's whole disk: it is wiped, restored from a backup, or
// copied from another host. The agent must be down. The checkers are notified.

#ifndef QUORATE_SIM_CLUSTER_AGENT_DISKS_H_
#define QUORATE_SIM_CLUSTER_AGENT_DISKS_H_

#include "sim/cluster.h"
#include "sim/cluster/nodes/node.h"
#include "sim/world/file_system.h"

namespace quorate::sim {

void WipeDisk(Cluster& cluster, AgentNode& agent);
// Leaves `backup` unchanged.
void RestoreDisk(Cluster& cluster, AgentNode& agent,
                 const FileSystem::NodePtr& backup);
// `from` may keep running.
void CloneDisk(Cluster& cluster, AgentNode& from, AgentNode& to);

}  // namespace quorate::sim

#endif  // QUORATE_SIM_CLUSTER_AGENT_DISKS_H_
