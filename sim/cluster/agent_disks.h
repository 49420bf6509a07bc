// What becomes of the disks of agents: emptied, restored from a backup, copied
// from another machine. Each of an agent that is down; the checkers are told.

#ifndef QUORATE_SIM_CLUSTER_AGENT_DISKS_H_
#define QUORATE_SIM_CLUSTER_AGENT_DISKS_H_

#include "sim/cluster.h"
#include "sim/cluster/node.h"
#include "sim/disk/file_system.h"

namespace quorate::sim {

void WipeDisk(Cluster& cluster, AgentNode& agent);
// `backup` stays as it is.
void RestoreDisk(Cluster& cluster, AgentNode& agent,
                 const FileSystem::NodePtr& backup);
// `from` may go on.
void CloneDisk(Cluster& cluster, AgentNode& from, AgentNode& to);

}  // namespace quorate::sim

#endif  // QUORATE_SIM_CLUSTER_AGENT_DISKS_H_
