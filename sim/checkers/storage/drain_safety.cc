#include "sim/checkers/storage/drain_safety.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "core/agent/state/model.h"
#include "core/coordination/registry/registrar.h"
#include "core/master/state/cluster.h"
#include "core/protocol/volumes/inquiry_channel.h"

namespace quorate::sim {
namespace {

std::set<std::string> GrantsOf(const master::Master& master,
                               const std::string& agent_id) {
  std::set<std::string> grants;
  const master::Agent* agent = master.cluster().FindAgent(agent_id);
  if (agent == nullptr) return grants;
  // Volumes may still be read off it.
  for (const std::string& id : agent->offers) {
    if (!id.ends_with(volumes::kReaderOfferSuffix))
      grants.insert("offer " + id);
  }
  for (const auto& [framework_id, tasks] : agent->tasks) {
    const auto& records = master.cluster().FindFramework(framework_id)->tasks;
    for (const std::string& id : tasks) {
      // An agent that restarts may report again an end that was acknowledged.
      if (master::IsTerminal(records.at(id).info.state())) continue;
      mesos::v1::Task task;
      records.at(id).info.Unpack(&task);
      if (std::ranges::count(task.labels().labels(),
                             std::string(volumes::kVolumeReader),
                             &mesos::v1::Label::key) > 0)
        continue;
      grants.insert("task " + id);
    }
  }
  return grants;
}

}  // namespace

void DrainSafety::Check(Cluster& cluster, MasterNode& leader) {
  const master::Master& master = *leader.role();
  if (std::exchange(epoch_, master.epoch()) != master.epoch()) grants_.clear();
  const auto before = std::exchange(grants_, {});
  for (const auto& [id, deactivation] : master.registry().deactivations()) {
    if (deactivation.drain_info().state() == mesos::v1::DRAINED) {
      CheckDrained(cluster, leader, id);
    }
    // An agent that registers brings its old tasks.
    const master::Agent* agent = master.cluster().FindAgent(id);
    if (agent == nullptr || !agent->connected()) continue;
    const std::set<std::string>& grants = grants_[id] = GrantsOf(master, id);
    const auto known = before.find(id);
    if (known == before.end()) continue;
    for (const std::string& grant : grants) {
      if (known->second.contains(grant)) continue;
      return world_.Fail(absl::StrCat(leader.name(), " has the new ", grant,
                                      " on the deactivated agent ", id));
    }
  }
}

void DrainSafety::CheckDrained(Cluster& cluster, MasterNode& leader,
                               const std::string& agent_id) {
  AgentNode* node = cluster.AgentWithId(agent_id);
  const agent::Agent* agent = node == nullptr ? nullptr : node->role();
  // A deposed leader may not know that the agent was reactivated.
  if (agent == nullptr || !agent->registered() ||
      agent->epoch() != leader.epoch())
    return;
  for (const auto& [framework_id, framework] : agent->workload().frameworks()) {
    for (const auto& [id, executor] : framework->executors) {
      if (framework->terminating || !executor->HasLiveTasks()) continue;
      return world_.Fail(absl::StrCat(
          node->name(), " is DRAINED, and executor ", id, " runs a task"));
    }
  }
}

}  // namespace quorate::sim
