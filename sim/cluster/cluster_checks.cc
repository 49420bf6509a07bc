#include "sim/cluster/cluster_checks.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/agent/state/model.h"
#include "core/coordination/registry/registrar.h"
#include "core/master/state/cluster.h"
#include "core/master/state/subscriber.h"
#include "core/protocol/link/link.h"
#include "sim/checkers/cluster/container_leaks.h"
#include "sim/world/network.h"

namespace quorate::sim {
namespace {

// The default --recovery_timeout, minus a preceding fault phase in which an
// agent may run without serving its executors.
constexpr io::Duration kAbandonedAfter = std::chrono::minutes(11);

// Changes with everything that takes or frees resources.
uint64_t Signature(const agent::Workload& workload) {
  uint64_t signature = 1;
  for (const auto& [framework_id, framework] : workload.frameworks()) {
    for (const auto& [id, executor] : framework->executors) {
      if (executor->state == agent::Executor::State::kTerminated) continue;
      signature += StableHash(executor->run->container_id);
      for (const auto& [task_id, task] : executor->tasks) {
        if (task.phase == agent::Task::Phase::kTerminated) continue;
        signature += StableHash(task_id);
      }
    }
  }
  return signature;
}

// Another one whenever its disk was replaced.
std::string DirectoryOf(World& world, const std::string& agent) {
  const FaultCounts& faults = world.faults_of(agent);
  return absl::StrCat(agent, "/disk",
                      faults.of(Fault::kDiskWiped) +
                          faults.of(Fault::kAgentDiskRolledBack) +
                          faults.of(Fault::kAgentDiskCloned));
}

// Only those of runs that are over are deleted.
void CheckSandboxes(AgentNode& node, World& world) {
  for (const auto& [framework_id, framework] :
       node.role()->workload().frameworks()) {
    for (const auto& [id, executor] : framework->executors) {
      if (executor->state != agent::Executor::State::kRunning ||
          node.files().Find(executor->sandbox, false).ok()) {
        continue;
      }
      return world.Fail(absl::StrCat(node.name(), " runs executor ", id,
                                     ", whose sandbox is gone"));
    }
  }
}

}  // namespace

ClusterChecks::ClusterChecks(World& world, const LogAgreement& agreement,
                             SteadyLeader& steady_leader)
    : world_(world),
      steady_leader_(steady_leader),
      one_leader_(world),
      epoch_fencing_(world),
      chosen_epochs_(world, agreement),
      task_truth_(world),
      one_writer_(world),
      resource_accounting_(world),
      update_delivery_(world),
      admission_(world),
      framework_ends_(world),
      queue_bounds_(world),
      quota_(world),
      fair_shares_(world) {}

void ClusterChecks::Watch(MasterNode& master) {
  master.on_turn = [this, i = masters_.size()] { moved_masters_.push_back(i); };
  masters_.push_back(
      {&master, std::make_unique<OpenSpan>(world_, master.name()), {}});
}

void ClusterChecks::Watch(AgentNode& agent) {
  agent.on_turn = [this, i = agents_.size()] { moved_agents_.push_back(i); };
  agents_.push_back({&agent, {}, "", world_.now()});
  task_truth_.Watch(agent);
  one_writer_.Watch(agent);
}

void ClusterChecks::Watch(FrameworkNode& framework) {
  frameworks_.push_back(&framework);
  framework.on_word = [this, &framework](const FrameworkNode::Word& word) {
    OnWord(framework, word);
  };
}

void ClusterChecks::WatchAdded(Node& node) {
  added_.push_back(&node);
  task_truth_.AllowOtherFrameworks();
}

void ClusterChecks::OnWord(FrameworkNode& framework,
                           const FrameworkNode::Word& word) {
  if (!word.uuid.empty()) {
    return update_delivery_.Delivered(agent_names_[word.agent_id],
                                      framework.id(), word.task_id, word.uuid);
  }
  if (word.state == "TASK_UNREACHABLE" && !word.agent_id.empty()) {
    admission_.Unreachable(framework.name(), word.agent_id);
  }
  if (word.state == "TASK_GONE_BY_OPERATOR") {
    admission_.GoneByOperator(framework.name(), word.agent_id);
  }
}

void ClusterChecks::Ended(const Node& master, const Process::Ended& ended) {
  for (const WatchedMaster& watched : masters_) {
    if (watched.node != &master || !watched.term->open()) continue;
    watched.term->End();
    if (ended.code == io::kExitLostLeadership) {
      GaveUp(*watched.node, ended.message);
    }
  }
}

void ClusterChecks::MastersRestored() {
  knows_log_ = false;
  newest_epoch_ = UINT64_MAX;
  for (WatchedMaster& master : masters_) {
    master.seen = {};
    master.node->observe_log = nullptr;
    master.node->ChangeFlags(
        [](auto& flags) { flags.registry_observer = nullptr; });
  }
}

void ClusterChecks::GaveUp(MasterNode& master, absl::string_view reason) {
  if (!knows_log_) return;
  // Masters that elect in different ways take the lead from each other.
  for (const WatchedMaster& other : masters_) {
    if (other.node->zookeeper_elects() == master.zookeeper_elects()) continue;
    return world_.Tolerate("a leader stepped down: election modes were mixed");
  }
  // A master that hands over stays up. It must have lost the way to at least
  // half of the admitted agents.
  const auto is_lost = [&](const WatchedAgent& agent) {
    const io::Instant trouble =
        std::max(agent.node->last_trouble(),
                 world_.network->LastTrouble(master.ip(), agent.node->ip()));
    // A cut link has no recent trouble while both ends back off.
    return !agent.node->running() || agent.node->paused() ||
           !world_.network->Reaches(master.ip(), agent.node->ip()) ||
           !world_.network->Reaches(agent.node->ip(), master.ip()) ||
           world_.now() - trouble <= SteadyLeader::kWaitLimit;
  };
  const size_t lost = std::ranges::count_if(agents_, is_lost);
  if (master.running() && lost > 0 &&
      2 * lost >= master.role()->registry().admitted().size()) {
    return world_.Tolerate("a leader stepped down: it had lost most agents");
  }
  steady_leader_.GaveUp(master, reason,
                        master.zookeeper_elects() ? master.ensemble : nullptr);
}

template <typename Watched>
void ClusterChecks::CheckMoved(std::vector<Watched>& watched,
                               std::vector<size_t>* moved) {
  if (moved->empty()) return;
  if (moved->size() > 1) std::sort(moved->begin(), moved->end());
  for (size_t i : *moved) {
    if (watched[i].node->HasMoved() && !world_.failure()) Check(watched[i]);
  }
  moved->clear();
}

void ClusterChecks::AfterEvent() {
  CheckMoved(masters_, &moved_masters_);
  CheckMoved(agents_, &moved_agents_);
  for (Node* node : added_) {
    if (node->HasMoved() && !world_.failure()) node->Check();
  }
  if (world_.now() < next_sample_ || world_.failure()) return;
  next_sample_ = world_.now() + SampleInterval();
  SampleQueues();
  NoteAbsentAgents();
}

void ClusterChecks::NoteAbsentAgents() {
  for (WatchedAgent& agent : agents_) {
    const AgentNode& node = *agent.node;
    // Executors are suspended together with their host.
    if (node.asleep() || (node.running() && !node.paused())) {
      agent.there = world_.now();
    } else if (world_.now() - agent.there > kAbandonedAfter) {
      task_truth_.Abandoned(node.name());
    }
  }
}

io::Duration ClusterChecks::SampleInterval() const {
  return kSampleInterval *
         std::min<size_t>(1 + agents_.size() / kSmallCluster, 10);
}

bool ClusterChecks::Due(Seen* seen) const {
  if (IsSmall()) return true;
  if (world_.now() < seen->next_check) return false;
  seen->next_check = world_.now() + SampleInterval();
  return true;
}

void ClusterChecks::Check(WatchedMaster& watched) {
  MasterNode& node = *watched.node;
  const master::Master& master = *node.role();
  if (!master.leads()) {
    if (watched.term->open()) GaveUp(node, "it stands by");
    return watched.term->End();
  }
  if (!watched.term->open() || watched.seen.epoch != master.epoch()) {
    watched.term->Begin(absl::StrCat("leads in epoch ", master.epoch()));
    if (knows_log_) one_leader_.Acts(master.id(), master.epoch());
  }
  const master::Cluster& cluster = master.cluster();
  CountSlowReaders(cluster);
  admission_.Committed(master.registry());
  NoteGoneAgents();
  framework_ends_.Committed(master.registry());
  NoteRemovedFrameworks();
  Seen& seen = watched.seen;
  // A former standby starts again at offer number 0.
  if (seen.role != &master || seen.epoch != master.epoch()) {
    seen = {.role = &master, .epoch = master.epoch()};
  }
  if (seen.changes != cluster.changes() && Due(&seen)) CheckAccounts(watched);
  if (IsSmall()) CheckSharing(watched);
}

void ClusterChecks::CheckAccounts(WatchedMaster& watched) {
  MasterNode& node = *watched.node;
  const master::Master& master = *node.role();
  const master::Cluster& cluster = master.cluster();
  Seen& seen = watched.seen;
  for (const master::Agent* agent : cluster.ChangedSince(seen.changes)) {
    resource_accounting_.Check(node.name(), AccountsOf(cluster, *agent));
    for (const std::string& id : agent->offers) {
      seen.offers = std::max(seen.offers, OfferNumber(id));
    }
  }
  seen.changes = cluster.changes();
  // A deposed leader that does not know it yet may hold tasks that have ended.
  newest_epoch_ = std::max(newest_epoch_, master.epoch());
  if (master.epoch() == newest_epoch_) {
    framework_ends_.Check(node.name(), cluster, master.registry());
    admission_.Check(node.name(), master.epoch(), cluster, master.registry());
  }
  // A failed invariant aborts the process, so a checker's finding comes first.
  if (!world_.failure()) master.CheckInvariants();
}

void ClusterChecks::CheckSharing(WatchedMaster& watched) {
  MasterNode& node = *watched.node;
  const master::Master& master = *node.role();
  Seen& seen = watched.seen;
  const bool has_new = seen.offers > seen.shared_offers;
  const bool is_due = seen.offers > 0 && !master.registry().quotas().empty() &&
                      world_.now() >= seen.next_sample;
  if (!has_new && !is_due) return;
  const Sharing sharing =
      SharingOf(master.cluster(), master.registry(), seen.shared_offers + 1);
  seen.shared_offers = seen.offers;
  if (has_new) {
    quota_.Offered(node.name(), sharing);
    fair_shares_.Check(node.name(), node.clock().Now(), sharing);
  }
  if (!is_due) return;
  seen.next_sample = world_.now() + kSampleInterval;
  // Roles with a quota wait for the agents on which they may have tasks.
  if (!master.cluster().recovered_agents().empty()) return;
  quota_.Sample(node.name(), sharing);
}

// A framework that reads nothing has an effect when events wait for it.
void ClusterChecks::CountSlowReaders(const master::Cluster& cluster) {
  for (FrameworkNode* framework : frameworks_) {
    if (!framework->reads_nothing()) {
      counted_slow_.erase(framework->name());
      continue;
    }
    const master::Framework* known = cluster.FindFramework(framework->id());
    if (known != nullptr && known->connected() &&
        known->subscriber->queued_bytes() > 0 &&
        counted_slow_.insert(framework->name()).second) {
      world_.Took(Fault::kSlowConsumer, framework->name());
    }
  }
}

void ClusterChecks::NoteRemovedFrameworks() {
  if (removed_frameworks_.size() == framework_ends_.ended().size()) return;
  for (const std::string& id : framework_ends_.ended()) {
    if (!removed_frameworks_.insert(id).second) continue;
    task_truth_.FrameworkRemoved(id);
    update_delivery_.FrameworkRemoved(id);
  }
}

bool ClusterChecks::IsGone(const AgentNode& agent) const {
  return std::any_of(agents_.begin(), agents_.end(), [&](const auto& watched) {
    return watched.node == &agent && admission_.gone().count(watched.id) > 0;
  });
}

// The tasks of a gone agent end, and their updates need not be delivered.
void ClusterChecks::NoteGoneAgents() {
  if (noted_gone_.size() == admission_.gone().size()) return;
  for (const std::string& id : admission_.gone()) {
    if (!noted_gone_.insert(id).second) continue;
    for (const WatchedAgent& agent : agents_) {
      if (agent.id != id) continue;
      task_truth_.AgentGone(agent.node->name());
      one_writer_.AgentGone(agent.node->name());
      update_delivery_.Forgotten(agent.node->name());
    }
  }
}

void ClusterChecks::Check(WatchedAgent& watched) {
  AgentNode& node = *watched.node;
  const agent::Agent& agent = *node.role();
  Seen& seen = watched.seen;
  const bool began = seen.role != &agent;
  seen.role = &agent;
  // Zero until a restarted agent has read its checkpoint.
  if (knows_log_ && agent.epoch() != 0 &&
      (began || agent.epoch() != seen.epoch)) {
    seen.epoch = agent.epoch();
    epoch_fencing_.Accepts(DirectoryOf(world_, node.name()), agent.epoch());
    chosen_epochs_.Accepts(node.name(), agent.epoch());
  }
  if (!agent.id().empty() && agent.id() != watched.id) {
    // It began anew, without a memory of what it was.
    if (!watched.id.empty()) update_delivery_.Forgotten(node.name());
    watched.id = agent.id();
    agent_names_[watched.id] = node.name();
    task_truth_.AgentBegins(node.name());
    one_writer_.AgentBegins(node.name());
  }
  if (began) seen.changes = 0;
  if (Due(&seen)) CheckWorkload(watched);
}

void ClusterChecks::CheckWorkload(WatchedAgent& watched) {
  const agent::Agent& agent = *watched.node->role();
  const uint64_t signature = Signature(agent.workload());
  if (watched.seen.changes != signature) {
    watched.seen.changes = signature;
    resource_accounting_.Check(
        watched.node->name(),
        AccountsOf(watched.id, agent.total(), agent.workload()));
  }
  if (!world_.failure()) agent.CheckInvariants();
}

void ClusterChecks::MarkedGone(const std::string& agent_id) {
  for (const WatchedMaster& master : masters_) {
    const master::Master* role = master.node->role();
    if (role != nullptr) admission_.Committed(role->registry());
  }
  admission_.GoneByOperator("the operator", agent_id);
}

void ClusterChecks::FrameworkEnded(const std::string& framework_id) {
  task_truth_.FrameworkRemoved(framework_id);
}

void ClusterChecks::TornDown(const std::string& framework_id) {
  for (const WatchedMaster& master : masters_) {
    const master::Master* role = master.node->role();
    if (role != nullptr) framework_ends_.Committed(role->registry());
  }
  framework_ends_.EndReported("the operator", framework_id);
}

void ClusterChecks::SampleQueues() {
  for (const WatchedMaster& master : masters_) {
    MasterNode* node = master.node;
    if (node->role() == nullptr) continue;
    queue_bounds_.Sample(node->name(), node->role()->queues());
  }
  for (const WatchedAgent& agent : agents_) {
    AgentNode* node = agent.node;
    if (node->role() == nullptr) continue;
    queue_bounds_.Sample(node->name(), node->role()->queues());
    if (IsSmall() && !world_.failure()) CheckSandboxes(*node, world_);
  }
  if (world_.network == nullptr) return;
  queue_bounds_.Sample("network",
                       {{"unsent bytes", world_.network->LongestQueue(),
                         wire::kMaxQueuedBytes + wire::kMaxFrameBytes, true}});
}

std::string ClusterChecks::Unsettled(MasterNode& leader) {
  std::string unsettled =
      absl::StrCat(task_truth_.Unsettled(),
                   update_delivery_.Undelivered([this](const std::string& id) {
                     return task_truth_.Judges(id);
                   }));
  const master::Cluster& cluster = leader.role()->cluster();
  for (const WatchedAgent& watched : agents_) {
    AgentNode* node = watched.node;
    const agent::Agent* agent = node->role();
    const master::Agent* known =
        agent == nullptr ? nullptr : cluster.FindAgent(agent->id());
    if (known == nullptr) {
      absl::StrAppend(&unsettled, node->name(), " is not registered; ");
      continue;
    }
    absl::StrAppend(&unsettled, ResourceAccounting::Differences(
                                    AccountsOf(cluster, *known),
                                    AccountsOf(agent->id(), agent->total(),
                                               agent->workload())));
    absl::StrAppend(&unsettled, ContainerLeaks(*node, agent->workload()));
    for (const auto& [id, framework] : cluster.frameworks()) {
      for (const master::Task& task : framework->unreachable_tasks) {
        if (task.agent_id() == known->id)
          absl::StrAppend(&unsettled, task.id(), " is still unreachable; ");
      }
    }
  }
  for (Node* node : added_) {
    const std::string pending = node->Unsettled();
    if (pending.empty()) continue;
    absl::StrAppend(&unsettled, node->name(), ": ", pending, "; ");
  }
  return unsettled;
}

}  // namespace quorate::sim
