#include "core/master/state/cluster.h"

#include <glog/logging.h>

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/mutation.h"
#include "core/master/state/limits.h"
#include "core/master/state/subscriber.h"

namespace quorate::master {
namespace {

using mesos::v1::FrameworkInfo;
using mesos::v1::TaskState;

Resources WithoutMarks(Resources resources) {
  resources.Unallocate();
  return resources;
}

}  // namespace

std::string Agent::pid() const {
  return absl::StrCat("slave(1)@", address.ToString());
}

void Task::ToProto(mesos::v1::Task* out) const {
  info.Unpack(out);
  out->clear_resources();
  resources.ToProto(out->mutable_resources());
}

void TasksByAge::Add(Task task, size_t max) {
  task.serial = ++last_serial_;
  Remove(task.id());
  const auto added = tasks_.insert(tasks_.end(), std::move(task));
  by_id_[added->id()] = added;
  while (tasks_.size() > max) Remove(tasks_.front().id());
}

const Task* TasksByAge::Find(absl::string_view id) const {
  const auto known = by_id_.find(id);
  return known == by_id_.end() ? nullptr : &*known->second;
}

std::optional<Task> TasksByAge::Remove(absl::string_view id) {
  const auto known = by_id_.find(id);
  if (known == by_id_.end()) return std::nullopt;
  const auto at = known->second;
  by_id_.erase(known);
  std::optional<Task> removed = std::move(*at);
  tasks_.erase(at);
  return removed;
}

AgentPeer::~AgentPeer() {
  CHECK(agent_ == nullptr) << agent_->id << " has lost its peer unawares";
}

Framework::Framework() = default;
Framework::~Framework() = default;

bool Framework::Has(FrameworkInfo::Capability::Type wanted) const {
  for (const FrameworkInfo::Capability& capability : info.capabilities()) {
    if (capability.type() == wanted) return true;
  }
  return false;
}

std::vector<std::string> Framework::roles() const {
  if (!Has(FrameworkInfo::Capability::MULTI_ROLE)) return {info.role()};
  return {info.roles().begin(), info.roles().end()};
}

Resources Offer::allocated() const {
  Resources allocated = resources;
  allocated.Allocate(role);
  return allocated;
}

Cluster::Cluster() = default;
Cluster::~Cluster() = default;

void Cluster::AddObserver(ClusterObserver* observer) {
  observers_.push_back(observer);
}

void Cluster::RemoveObserver(ClusterObserver* observer) {
  std::erase(observers_, observer);
}

Agent* Cluster::FindAgent(const std::string& id) const {
  auto it = agent_index_.find(id);
  return it == agent_index_.end() ? nullptr : it->second;
}

Agent* Cluster::FindAgentAt(const io::Endpoint& address) const {
  auto it = agents_by_address_.find(address);
  return it == agents_by_address_.end() ? nullptr : it->second;
}

Framework* Cluster::FindFramework(const std::string& id) const {
  auto it = frameworks_.find(id);
  return it == frameworks_.end() ? nullptr : it->second.get();
}

const Framework* Cluster::FindCompleted(const std::string& id) const {
  for (const auto& framework : completed_) {
    if (framework->id == id) return framework.get();
  }
  return nullptr;
}

Offer* Cluster::FindOffer(const std::string& id) {
  auto it = offers_.find(id);
  return it == offers_.end() ? nullptr : &it->second;
}

Agent& Cluster::AddAgent(std::unique_ptr<Agent> agent) {
  Agent& added = *agent;
  const auto [entry, is_new] = agents_.emplace(added.id, std::move(agent));
  CHECK(is_new) << entry->first;
  agent_index_[entry->first] = &added;
  added.shared_id = std::make_shared<std::string>(added.id);
  agents_by_address_[added.address] = &added;
  added.place = agents_by_change_.insert(agents_by_change_.end(), &added);
  Notify(&ClusterObserver::OnAgentAdded, added);
  NoteChange(added);
  return added;
}

void Cluster::RemoveAgent(Agent& agent) {
  CHECK(agent.tasks.empty() && agent.offers.empty()) << agent.id;
  CHECK(!agent.connected()) << agent.id;
  Notify(&ClusterObserver::OnAgentRemoved, agent);
  for (const auto& [id, framework] : frameworks_) {
    framework->agents_with_others.erase(agent.id);
  }
  ForgetAddress(agent);
  agents_by_change_.erase(agent.place);
  agent_index_.erase(agent.id);
  agents_.erase(std::string(agent.id));
  ++changes_;
}

void Cluster::SetAddress(Agent& agent, const io::Endpoint& address) {
  ForgetAddress(agent);
  agent.address = address;
  agents_by_address_[address] = &agent;
  Notify(&ClusterObserver::OnAgentChanged, agent);
}

void Cluster::SetPeer(Agent& agent, AgentPeer* peer) {
  if (agent.peer != nullptr) agent.peer->agent_ = nullptr;
  if (peer != nullptr) {
    CHECK(peer->agent_ == nullptr)
        << peer->agent_->id << " has the peer that " << agent.id << " wants";
    peer->agent_ = &agent;
  }
  agent.peer = peer;
  NoteChange(agent);
}

void Cluster::SetSubscriber(Framework& framework,
                            std::unique_ptr<Subscriber> subscriber) {
  framework.subscriber = std::move(subscriber);
  framework.deactivated = false;
  ++changes_;
  Notify(&ClusterObserver::OnFrameworkChanged, framework);
}

void Cluster::NoteChange(Agent& agent) {
  agent.changed = ++changes_;
  agents_by_change_.splice(agents_by_change_.end(), agents_by_change_,
                           agent.place);
  Notify(&ClusterObserver::OnAgentChanged, agent);
}

std::vector<const Agent*> Cluster::ChangedSince(uint64_t changes) const {
  auto first = agents_by_change_.end();
  while (first != agents_by_change_.begin() &&
         (*std::prev(first))->changed > changes) {
    --first;
  }
  return {first, agents_by_change_.end()};
}

void Cluster::ForgetAddress(const Agent& agent) {
  auto at = agents_by_address_.find(agent.address);
  if (at != agents_by_address_.end() && at->second == &agent) {
    agents_by_address_.erase(at);
  }
}

void Cluster::SetTotal(Agent& agent, Resources total) {
  agent.total = std::move(total);
  NoteChange(agent);
  if (on_available_) on_available_();
}

Framework& Cluster::AddFramework(std::unique_ptr<Framework> framework) {
  Framework& added = *framework;
  CHECK(frameworks_.emplace(added.id, std::move(framework)).second) << added.id;
  added.shared_id = std::make_shared<std::string>(added.id);
  ++changes_;
  Notify(&ClusterObserver::OnFrameworkAdded, added);
  return added;
}

void Cluster::CompleteFramework(Framework& framework, size_t max_completed) {
  CHECK(framework.tasks.empty() && framework.offers.empty()) << framework.id;
  Notify(&ClusterObserver::OnFrameworkRemoved, framework);
  AddCompleted(std::move(frameworks_.extract(framework.id).mapped()),
               max_completed);
}

void Cluster::AddCompleted(std::unique_ptr<Framework> framework,
                           size_t max_completed) {
  completed_.push_back(std::move(framework));
  while (completed_.size() > max_completed) completed_.pop_front();
  ++changes_;
}

Task& Cluster::AddTask(Task task) {
  Agent& agent = *CHECK_NOTNULL(FindAgent(task.agent_id()));
  Framework& framework = *CHECK_NOTNULL(FindFramework(task.framework_id()));
  const std::string& id = *agent.tasks[framework.id].insert(task.id()).first;
  auto [it, added] = framework.tasks.emplace(id, std::move(task));
  CHECK(added) << framework.id << " " << id;
  Task& made = it->second;
  ++framework.task_counts[made.info.state()];
  if (!IsTerminal(made.info.state())) {
    Use(agent, framework.id, made.role, made.resources);
  }
  return made;
}

void Cluster::SetTaskState(Task& task, TaskState state) {
  if (state == task.info.state()) return;
  const std::string& framework_id = task.framework_id();
  Framework& framework = *CHECK_NOTNULL(FindFramework(framework_id));
  --framework.task_counts[task.info.state()];
  ++framework.task_counts[state];
  const bool was_terminal = IsTerminal(task.info.state());
  task.info.set_state(state);
  if (IsTerminal(state) == was_terminal) return;
  Agent& agent = *CHECK_NOTNULL(FindAgent(task.agent_id()));
  if (was_terminal) {
    Use(agent, framework_id, task.role, task.resources);
  } else {
    Free(agent, framework_id, task.role, task.resources);
  }
}

void Cluster::Detach(Framework& framework, const Task& task) {
  --framework.task_counts[task.info.state()];
  Agent& agent = *CHECK_NOTNULL(FindAgent(task.agent_id()));
  const std::string& framework_id = task.framework_id();
  auto it = agent.tasks.find(framework_id);
  CHECK(it != agent.tasks.end()) << task.id();
  it->second.erase(task.id());
  if (it->second.empty()) agent.tasks.erase(it);
  if (!IsTerminal(task.info.state())) {
    Free(agent, framework_id, task.role, task.resources);
  }
  Notify(&ClusterObserver::OnWorkloadChanged, agent);
}

void Cluster::CompleteTask(Framework& framework, Task& task,
                           size_t max_completed) {
  auto node = framework.tasks.extract(task.id());
  CHECK(!node.empty());
  Detach(framework, node.mapped());
  framework.completed_tasks.Add(std::move(node.mapped()), max_completed);
  Notify(&ClusterObserver::OnTaskHistoryChanged, framework);
}

void Cluster::MoveToUnreachable(Framework& framework, Task& task) {
  auto node = framework.tasks.extract(task.id());
  CHECK(!node.empty());
  Detach(framework, node.mapped());
  framework.unreachable_tasks.Add(std::move(node.mapped()),
                                  kMaxUnreachableTasksPerFramework);
  Notify(&ClusterObserver::OnTaskHistoryChanged, framework);
}

void Cluster::DropUnreachable(Framework& framework,
                              const std::string& task_id) {
  framework.unreachable_tasks.Remove(task_id);
  Notify(&ClusterObserver::OnTaskHistoryChanged, framework);
}

void Cluster::ForgetUnreachable(const std::string& agent_id) {
  for (const auto& [id, framework] : frameworks_) {
    TasksByAge& tasks = framework->unreachable_tasks;
    for (auto next = tasks.begin(); next != tasks.end();) {
      const Task& task = *next++;
      if (task.agent_id() != agent_id) continue;
      tasks.Remove(task.id());
      Notify(&ClusterObserver::OnTaskHistoryChanged, *framework);
    }
  }
}

void Cluster::CompleteUnreachable(Framework& framework,
                                  const std::string& task_id, TaskState state,
                                  size_t max_completed) {
  std::optional<Task> task = framework.unreachable_tasks.Remove(task_id);
  if (!task) return;
  task->info.set_state(state);
  Notify(&ClusterObserver::OnTaskUpdated, *task);
  framework.completed_tasks.Add(*std::move(task), max_completed);
  Notify(&ClusterObserver::OnTaskHistoryChanged, framework);
}

void Cluster::AddExecutor(Agent& agent, const std::string& framework_id,
                          Executor executor) {
  const std::string id = executor.info.executor_id().value();
  RemoveExecutor(agent, framework_id, id);
  Executor& added = agent.executors[framework_id][id] = std::move(executor);
  Use(agent, framework_id, added.role, added.resources);
  Notify(&ClusterObserver::OnWorkloadChanged, agent);
}

void Cluster::RemoveExecutor(Agent& agent, const std::string& framework_id,
                             const std::string& executor_id) {
  auto it = agent.executors.find(framework_id);
  if (it == agent.executors.end()) return;
  const auto node = it->second.extract(executor_id);
  if (node.empty()) return;
  Free(agent, framework_id, node.mapped().role, node.mapped().resources);
  if (it->second.empty()) agent.executors.erase(it);
  Notify(&ClusterObserver::OnWorkloadChanged, agent);
}

void Cluster::RemoveExecutors(Agent& agent, const std::string& framework_id) {
  auto it = agent.executors.find(framework_id);
  if (it == agent.executors.end()) return;
  for (size_t left = it->second.size(); left > 0; --left) {
    RemoveExecutor(agent, framework_id, it->second.begin()->first);
  }
}

Offer& Cluster::AddOffer(Offer offer) {
  Agent& agent = *CHECK_NOTNULL(FindAgent(offer.agent_id));
  Framework& framework = *CHECK_NOTNULL(FindFramework(offer.framework_id));
  const auto [it, added] = offers_.try_emplace(offer.id);
  CHECK(added) << offer.id;
  Offer& made = it->second;
  made = std::move(offer);
  agent.offers.insert(made.id);
  framework.offers.insert(made.id);
  agent.offered += made.resources;
  agent.held.Add(made.framework_id, made.role, made.resources);
  NoteChange(agent);
  return made;
}

void Cluster::RemoveOffer(const std::string& id) {
  auto node = offers_.extract(id);
  CHECK(!node.empty()) << id;
  const Offer& offer = node.mapped();
  CHECK_NOTNULL(FindFramework(offer.framework_id))->offers.erase(offer.id);
  Agent& agent = *CHECK_NOTNULL(FindAgent(offer.agent_id));
  agent.offers.erase(offer.id);
  agent.offered = WithoutMarks(OfferedOn(agent));
  agent.held.Remove(offer.framework_id, offer.role, offer.resources);
  NoteChange(agent);
  if (on_available_) on_available_();
}

void Cluster::Use(Agent& agent, const std::string& framework_id,
                  const std::string& role, const Resources& resources) {
  agent.used += WithoutMarks(resources);
  agent.held.Add(framework_id, role, resources);
  NoteChange(agent);
}

// The tasks that an agent reports may overlap (the same port twice), so another
// task may still hold what this one releases. Their sum may also be arbitrarily
// large.
void Cluster::Free(Agent& agent, const std::string& framework_id,
                   const std::string& role, const Resources& resources) {
  if (resources.empty()) return;
  const Resources freed = WithoutMarks(resources);
  if (freed.HasOnlyScalars() && agent.used.Contains(freed)) {
    agent.used -= freed;
  } else {
    agent.used = WithoutMarks(UsedOn(agent));
  }
  agent.held.Remove(framework_id, role, resources);
  NoteChange(agent);
  if (on_available_) on_available_();
}

template <typename Visit>
void Cluster::VisitUses(const Agent& agent, const Visit& visit) const {
  for (const auto& [framework_id, tasks] : agent.tasks) {
    const Framework& framework = *frameworks_.at(framework_id);
    for (const std::string& id : tasks) {
      const Task& task = framework.tasks.at(id);
      if (IsTerminal(task.info.state())) continue;
      visit(framework_id, task.role, task.resources);
    }
  }
  for (const auto& [framework_id, executors] : agent.executors) {
    for (const auto& [id, executor] : executors) {
      visit(framework_id, executor.role, executor.resources);
    }
  }
}

Resources Cluster::UsedOn(const Agent& agent) const {
  Resources used;
  VisitUses(agent, [&used](const std::string&, const std::string&,
                           const Resources& resources) { used += resources; });
  return used;
}

Resources Cluster::OfferedOn(const Agent& agent) const {
  Resources offered;
  for (const std::string& id : agent.offers) {
    offered += offers_.at(id).allocated();
  }
  return offered;
}

Resources Cluster::Available(const Agent& agent) {
  const Resources held = Mutated(Bug::kOfferedIsAvailable)
                             ? agent.used
                             : agent.used + agent.offered;
  if (!agent.total.Contains(held)) return Resources();
  return agent.total - held;
}

Resources Cluster::UsedBy(const Framework& framework) const {
  Resources used;
  for (const auto& [id, task] : framework.tasks) {
    if (!IsTerminal(task.info.state())) used += task.resources;
  }
  for (const auto& [agent_id, agent] : agents_) {
    auto it = agent->executors.find(framework.id);
    if (it == agent->executors.end()) continue;
    for (const auto& [id, executor] : it->second) used += executor.resources;
  }
  return used;
}

Resources Cluster::OfferedTo(const Framework& framework) const {
  Resources offered;
  for (const std::string& id : framework.offers) {
    offered += offers_.at(id).allocated();
  }
  return offered;
}

void Cluster::CheckSums(const Agent& agent) const {
  allocator::Holdings held;
  VisitUses(agent,
            [&held](const std::string& framework_id, const std::string& role,
                    const Resources& resources) {
              held.Add(framework_id, role, resources);
            });
  for (const std::string& id : agent.offers) {
    const Offer& offer = offers_.at(id);
    held.Add(offer.framework_id, offer.role, offer.resources);
  }
  CHECK(agent.held == held) << agent.id;
  CHECK(agent.used == WithoutMarks(UsedOn(agent))) << agent.id;
  CHECK(agent.offered == WithoutMarks(OfferedOn(agent))) << agent.id;
}

void Cluster::CheckInvariants() const {
  for (const auto& [id, agent] : agents_) {
    // Only available resources are offered. An agent that reports more tasks
    // than it has resources for gets no offers.
    CHECK(agent->offers.empty() ||
          agent->total.Contains(agent->used + agent->offered))
        << "agent " << id << " has " << agent->total.ToText() << "; "
        << agent->used.ToText() << " is used and " << agent->offered.ToText()
        << " offered";
    CHECK(agent->connected() || agent->offers.empty()) << id;
    CHECK(!agent->connected() || agent->peer->agent_ == agent.get()) << id;
    for (const auto& [framework_id, tasks] : agent->tasks) {
      auto framework = frameworks_.find(framework_id);
      CHECK(framework != frameworks_.end()) << id << " " << framework_id;
      for (const std::string& task : tasks) {
        auto it = framework->second->tasks.find(task);
        CHECK(it != framework->second->tasks.end()) << id << " " << task;
        CHECK_EQ(it->second.agent_id(), id) << task;
      }
    }
  }
  for (const auto& [id, framework] : frameworks_) {
    CHECK(framework->connected() || framework->offers.empty()) << id;
    decltype(framework->task_counts) counts{};
    for (const auto& [task_id, task] : framework->tasks) {
      ++counts[task.info.state()];
      auto agent = agents_.find(task.agent_id());
      CHECK(agent != agents_.end()) << task_id << " on " << task.agent_id();
      auto tasks = agent->second->tasks.find(id);
      CHECK(tasks != agent->second->tasks.end()) << task_id;
      CHECK_EQ(tasks->second.count(task_id), 1) << task_id;
    }
    CHECK(counts == framework->task_counts) << id;
  }
  for (const auto& [id, offer] : offers_) {
    CHECK_EQ(agents_.at(offer.agent_id)->offers.count(id), 1) << id;
    CHECK_EQ(frameworks_.at(offer.framework_id)->offers.count(id), 1) << id;
  }
  for (const auto& [id, agent] : agents_) CheckSums(*agent);
}

}  // namespace quorate::master
