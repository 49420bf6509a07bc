#include "core/master/snapshot/recorder.h"

#include <algorithm>
#include <vector>

#include "core/master/snapshot/encoders.h"
#include "core/protocol/api/local_message.h"
#include "core/security/auth/view_filter.h"

namespace quorate::master {
namespace {

using mesos::v1::master::Response;

// Estimates of the heap memory behind a small Resources value, and of the cost
// of reusing a record.
constexpr size_t kResourcesBytes = 256;
constexpr size_t kReuseCost = 8;
constexpr size_t kTypicalTaskBytes = 512;
constexpr size_t kCacheLineBytes = 64;

template <typename Object>
void Prefetch(const Object& object) {
  const char* const bytes = reinterpret_cast<const char*>(&object);
  for (size_t at = 0; at < sizeof(Object); at += kCacheLineBytes) {
    __builtin_prefetch(bytes + at);
  }
}

template <typename Part>
Part& PartOf(const std::string& framework_id, std::vector<Part>& parts) {
  const auto at =
      std::ranges::lower_bound(parts, framework_id, {}, &Part::framework_id);
  if (at != parts.end() && at->framework_id == framework_id) return *at;
  return *parts.insert(at, Part{.framework_id = framework_id});
}

void KeepReservations(const v1::AgentMessage& message, AgentRecord& record) {
  if (!v1::HasReservations(message)) return;
  record.reservations =
      std::make_unique<Reservations>(Reservations{.message = message});
}

size_t AgentRecordBytes(const AgentRecord& record) {
  size_t bytes = sizeof(record) + record.text.size();
  if (record.reservations) bytes += sizeof(Reservations) + record.text.size();
  for (const Offered& offered : record.offers) {
    bytes += sizeof(offered) + kResourcesBytes + offered.text.size();
  }
  return bytes;
}

}  // namespace

std::shared_ptr<const AgentRecord> Recorder::OfAgent(const Agent& agent,
                                                     Budget& budget) const {
  auto record = std::make_shared<AgentRecord>();
  record->id = agent.id;
  record->active = agent.connected() && !agent.deactivated;
  if (format_.encoding == Encoding::kClassic) {
    classic::EncodeAgent(cluster_, agent, format_.detail, record.get());
  } else {
    api::LocalMessage<v1::AgentMessage> message;
    v1::FillAgent(cluster_, agent, message.get());
    v1::AppendElement(format_.encoding, Response::GetAgents::kAgentsFieldNumber,
                      *message, &record->text);
    KeepReservations(*message, *record);
  }
  record->text.shrink_to_fit();
  for (const std::string& id : agent.offers) {
    AddOffer(agent, cluster_.offers().at(id), *record);
  }
  record->charge.Add(meter_, AgentRecordBytes(*record));
  budget.Spend(Budget::kPerObject + record->charge.bytes());
  if (format_.encoding != Encoding::kClassic ||
      format_.detail == Detail::kResources) {
    // The allocated resources are a sum over the tasks.
    for (const auto& [framework_id, tasks] : agent.tasks) {
      budget.Spend(tasks.size() * Budget::kPerObject);
    }
  }
  return record;
}

void Recorder::AddOffer(const Agent& agent, const Offer& offer,
                        AgentRecord& record) const {
  Offered& offered = PartOf(offer.framework_id, record.offers);
  offered.resources += offer.allocated();
  if (format_.encoding == Encoding::kClassic) {
    return classic::AppendOffer(offer, &offered.text);
  }
  api::LocalMessage<mesos::v1::Offer> message;
  v1::FillOffer(agent, offer, message.get());
  v1::AppendElement(format_.encoding, v1::FrameworkMessage::kOffersFieldNumber,
                    *message, &offered.text);
}

std::shared_ptr<const AgentRecord> Recorder::OfRecoveredAgent(
    const std::string& id, const RecoveredAgent& agent, Budget& budget) const {
  auto record = std::make_shared<AgentRecord>();
  record->id = id;
  if (format_.encoding == Encoding::kClassic) {
    classic::EncodeRecoveredAgent(id, agent.info, record.get());
  } else {
    v1::AppendElement(format_.encoding,
                      Response::GetAgents::kRecoveredAgentsFieldNumber,
                      agent.info, &record->text);
    api::LocalMessage<v1::AgentMessage> message;
    *message->mutable_agent_info() = agent.info;
    KeepReservations(*message, *record);
  }
  record->charge.Add(meter_, AgentRecordBytes(*record));
  budget.Spend(Budget::kPerObject + record->charge.bytes());
  return record;
}

std::shared_ptr<const WorkloadRecord> Recorder::OfWorkload(
    const Agent& agent, Budget& budget) const {
  auto record = std::make_shared<WorkloadRecord>();
  record->frameworks.reserve(agent.tasks.size());
  for (const auto& [framework_id, ids] : agent.tasks) {
    AddTasks(agent, ids, PartOf(framework_id, record->frameworks));
  }
  for (const auto& [framework_id, executors] : agent.executors) {
    Workload& workload = PartOf(framework_id, record->frameworks);
    for (const auto& [id, executor] : executors) {
      AddExecutor(agent, framework_id, executor, workload.executors);
      workload.used += executor.resources;
    }
  }
  size_t bytes = sizeof(WorkloadRecord);
  for (Workload& workload : record->frameworks) {
    workload.tasks.text.shrink_to_fit();
    workload.executors.text.shrink_to_fit();
    bytes += sizeof(workload) + kResourcesBytes + workload.tasks.bytes() +
             workload.executors.bytes();
    budget.Spend(workload.tasks.elements.size() * Budget::kPerObject);
  }
  record->charge.Add(meter_, bytes);
  budget.Spend(bytes);
  return record;
}

void Recorder::AddTasks(const Agent& agent, const std::set<std::string>& ids,
                        Workload& workload) const {
  const Framework& framework = *cluster_.frameworks().at(workload.framework_id);
  // Cache misses dominate. In a pass of their own, those of the tasks overlap.
  std::vector<const Task*> tasks;
  tasks.reserve(ids.size());
  for (const std::string& id : ids) {
    tasks.push_back(&framework.tasks.at(id));
    Prefetch(*tasks.back());
  }
  workload.tasks.elements.reserve(ids.size());
  if (format_.detail == Detail::kTasks) {
    workload.tasks.text.reserve(ids.size() * kTypicalTaskBytes);
  }
  auto next = tasks.begin();
  for (const std::string& id : ids) {
    const Task& task = **next++;
    AddTask(task, {id, framework.id, agent.id},
            Response::GetTasks::kTasksFieldNumber, workload.tasks);
    if (!IsTerminal(task.info.state())) workload.used += task.resources;
  }
}

void Recorder::AddTask(const Task& task, const classic::TaskIds& ids, int field,
                       Elements& list) const {
  task.info.Unpack(&unpacked_);
  if (format_.detail == Detail::kTasks) {
    if (format_.encoding == Encoding::kClassic) {
      task_encoder_.Append(task, unpacked_, ids, &list.text);
    } else {
      task.resources.ToProto(unpacked_.mutable_resources());
      v1::AppendElement(format_.encoding, field, unpacked_, &list.text);
    }
  }
  const auto& statuses = unpacked_.statuses();
  list.elements.push_back(
      {.end = list.text.size(),
       .user = unpacked_.user(),
       .state = task.info.state(),
       .start_time = statuses.empty() ? 0 : statuses.Get(0).timestamp(),
       .owner = auth::OwnerOfTask(ids.task)});
}

void Recorder::AddExecutor(const Agent& agent, const std::string& framework_id,
                           const Executor& executor, Elements& list) const {
  if (format_.encoding == Encoding::kClassic) {
    classic::AppendExecutor(framework_id, agent.id, executor, &list.text);
  } else {
    api::LocalMessage<Response::GetExecutors::Executor> message;
    *message->mutable_executor_info() = executor.info;
    message->mutable_agent_id()->set_value(agent.id);
    v1::AppendElement(format_.encoding,
                      Response::GetExecutors::kExecutorsFieldNumber, *message,
                      &list.text);
  }
  list.elements.push_back(
      {.end = list.text.size(), .user = executor.info.command().user()});
}

std::shared_ptr<const FrameworkRecord> Recorder::OfFramework(
    const Framework& framework, Budget& budget) const {
  auto record = std::make_shared<FrameworkRecord>();
  record->id = framework.id;
  v1::FillFramework(framework, &record->message);
  if (format_.encoding != Encoding::kClassic) {
    for (const auto& [id, offer] : framework.inverse_offers) {
      *record->message.add_inverse_offers() = offer;
    }
  }
  record->has_reregistered = framework.reregistered_time.has_value();
  record->is_multi_role =
      framework.Has(mesos::v1::FrameworkInfo::Capability::MULTI_ROLE);
  record->charge.Add(meter_,
                     sizeof(FrameworkRecord) + record->message.ByteSizeLong());
  budget.Spend(Budget::kPerObject + record->charge.bytes());
  return record;
}

std::shared_ptr<const HistoryRecord> Recorder::OfHistory(
    const Framework& framework, const HistoryRecord* previous, Budget& budget,
    bool* complete) const {
  const HistoryRecord none;
  if (previous == nullptr) previous = &none;
  auto record = std::make_shared<HistoryRecord>();
  const bool all_unreachable =
      AddPastTasks(framework.unreachable_tasks,
                   Response::GetTasks::kUnreachableTasksFieldNumber,
                   previous->unreachable, budget, record->unreachable);
  const bool all_completed = AddPastTasks(
      framework.completed_tasks, Response::GetTasks::kCompletedTasksFieldNumber,
      previous->completed, budget, record->completed);
  *complete = all_unreachable && all_completed;
  for (const auto* tasks : {&record->unreachable, &record->completed}) {
    for (const auto& task : *tasks) record->task_bytes += task->charge.bytes();
  }
  const size_t count = record->unreachable.size() + record->completed.size();
  record->charge.Add(
      meter_, sizeof(HistoryRecord) + count * sizeof(record->completed[0]));
  budget.Spend(Budget::kPerObject + count * kReuseCost);
  return record;
}

std::shared_ptr<const PastTaskRecord> Recorder::OfPastTask(
    const Task& task, int field, Budget& budget) const {
  auto record = std::make_shared<PastTaskRecord>();
  record->serial = task.serial;
  AddTask(task, {task.id(), task.framework_id(), task.agent_id()}, field,
          record->task);
  record->task.text.shrink_to_fit();
  record->charge.Add(meter_, sizeof(PastTaskRecord) + record->task.bytes());
  budget.Spend(Budget::kPerObject + record->charge.bytes());
  return record;
}

// Both lists are in the order of their serial numbers.
bool Recorder::AddPastTasks(const TasksByAge& tasks, int field,
                            const HistoryRecord::Tasks& known, Budget& budget,
                            HistoryRecord::Tasks& out) const {
  auto next = known.begin();
  for (const Task& task : tasks) {
    while (next != known.end() && (*next)->serial < task.serial) ++next;
    if (next != known.end() && (*next)->serial == task.serial) {
      out.push_back(*next);
      continue;
    }
    if (budget.exhausted()) return false;
    out.push_back(OfPastTask(task, field, budget));
  }
  return true;
}

}  // namespace quorate::master
