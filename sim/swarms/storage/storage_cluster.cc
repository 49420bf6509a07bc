#include "sim/swarms/storage/storage_cluster.h"

#include <memory>
#include <string>

#include "absl/strings/str_cat.h"
#include "core/coordination/registry/registrar.h"
#include "core/master/state/cluster.h"
#include "sim/models/provisioning/steps.h"

namespace quorate::sim {
namespace {

constexpr char kResources[] = R"([
  {"name": "cpus", "type": "SCALAR", "scalar": {"value": 4}},
  {"name": "mem", "type": "SCALAR", "scalar": {"value": 4096}},
  {"name": "disk", "type": "SCALAR", "scalar": {"value": 20000}},
  {"name": "disk", "type": "SCALAR", "scalar": {"value": 20000},
   "disk": {"source": {"type": "PATH", "path": {"root": "/path-disk"}}}},
  {"name": "disk", "type": "SCALAR", "scalar": {"value": 1000},
   "disk": {"source": {"type": "MOUNT", "mount": {"root": "/mount-disk"}}}}
])";

constexpr io::Duration kSampleInterval = std::chrono::milliseconds(500);

}  // namespace

StorageCluster::StorageCluster(World& world, ClusterOptions options)
    : world_(world), volumes_(world), drains_(world), operations_(world) {
  // Before the cluster's checks, whose messages are less specific.
  world.AfterEachEvent([this] { Check(); });
  options.frameworks = 0;
  Cluster& cluster = cluster_.emplace(world, std::move(options));
  operator_.emplace(world, cluster);
  for (AgentNode* agent : cluster.agents()) AddDisks(*agent);
  size_t i = 0;
  for (const std::string role : {"db", "logs"}) {
    auto& node =
        cluster.Add<StatefulNode>(role, cluster.master_location(), role);
    node.on_created = [this](const std::string&,
                             const StatefulNode::Volume& volume) {
      volumes_.OnCreated(*volume.agent, *volume.created, &volume.wanted);
    };
    node.on_offer = [this, role](const mesos::v1::Offer& offer) {
      volumes_.OnOffer(role, offer);
    };
    node.outcomes = &operations_;
    frameworks_[i++] = &node;
  }
  cluster.AwaitRegistered(Cluster::kAgentsBound);
  // The nodes remember their ids from here on.
  for (AgentNode* agent : cluster.agents()) agent->id();
}

void StorageCluster::AddDisks(AgentNode& agent) {
  agent.process()->Terminate();
  FileSystem& files = agent.files();
  absl::Status status = files.MakeDirectories("/path-disk", {});
  status.Update(files.MakeDirectories("/mount-disk", {}));
  status.Update(files.SyncDirectory(**files.Find("/", true)));
  if (!status.ok())
    world_.Fail(absl::StrCat("cannot add disks: ", status.message()));
  agent.ChangeFlags([&](agent::AgentOptions& flags) {
    flags.resources = kResources;
    AddProvisioningSteps(agent, remote_, {}, &flags);
  });
  agent.Restart();
}

void StorageCluster::Check() {
  if (world_.failure()) return;
  for (AgentNode* agent : cluster_->agents()) operations_.Observe(*agent);
  if (world_.now() >= next_sample_) {
    next_sample_ = world_.now() + kSampleInterval;
    volumes_.CheckAgents();
    for (AgentNode* agent : cluster_->agents())
      operations_.CheckResources(*agent);
  }
  MasterNode* leader = cluster_->Leader();
  if (leader == nullptr) return;
  const std::pair state(leader->epoch(), leader->role()->cluster().revision());
  if (std::exchange(checked_, state) == state) return;
  volumes_.CheckHolders(*leader);
  drains_.Check(*cluster_, *leader);
}

std::optional<mesos::v1::DrainState> StorageCluster::DrainState(
    AgentNode& agent) {
  MasterNode* leader = cluster_->Leader();
  if (leader == nullptr) return std::nullopt;
  const auto& deactivations = leader->role()->registry().deactivations();
  const auto it = deactivations.find(agent.id());
  if (it == deactivations.end()) return std::nullopt;
  return it->second.drain_info().state();
}

void StorageCluster::AwaitSettled() {
  cluster_->AwaitSettled();
  if (world_.RunUntil([this] { return volumes_.Undeleted().empty(); },
                      std::chrono::minutes(2))) {
    return;
  }
  world_.FailStuck("the data of destroyed volumes remains:" +
                   volumes_.Undeleted());
}

}  // namespace quorate::sim
