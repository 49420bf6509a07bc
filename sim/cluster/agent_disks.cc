#include "sim/cluster/agent_disks.h"

#include <utility>

namespace quorate::sim {
namespace {

void Replace(Cluster& cluster, AgentNode& agent, FileSystem::NodePtr disk,
             Fault how) {
  disk->children.erase("run");  // It is in memory, and so in no backup.
  agent.files().Replace(std::move(disk));
  agent.world().Took(how, agent.name());
  cluster.checks().task_truth().DiskReplaced(agent.name());
  cluster.checks().update_delivery().Forgotten(agent.name());
}

}  // namespace

void WipeDisk(Cluster& cluster, AgentNode& agent) {
  Replace(cluster, agent, FileSystem().root(), Fault::kDiskWiped);
}

void RestoreDisk(Cluster& cluster, AgentNode& agent,
                 const FileSystem::NodePtr& backup) {
  Replace(cluster, agent, FileSystem::Copy(*backup),
          Fault::kAgentDiskRolledBack);
}

void CloneDisk(Cluster& cluster, AgentNode& from, AgentNode& to) {
  Replace(cluster, to, FileSystem::Copy(*from.files().root()),
          Fault::kAgentDiskCloned);
}

}  // namespace quorate::sim
