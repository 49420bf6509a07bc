#include "sim/simulate/cluster/stand_in_agent.h"

#include <glog/logging.h>

#include <algorithm>
#include <chrono>
#include <set>

#include "absl/strings/str_cat.h"
#include "core/base/version.h"
#include "core/protocol/api/task_state.h"
#include "core/protocol/launch_spec/service.h"
#include "core/protocol/volumes/inquiry.pb.h"
#include "core/protocol/volumes/inquiry_channel.h"
#include "core/resources/operations.h"

namespace quorate::whatif {
namespace {

using mesos::v1::TaskStatus;

constexpr uint16_t kAgentPort = 5051;
constexpr io::Duration kRegistrationRetry = std::chrono::seconds(5);
constexpr const char* kCapabilities[] = {
    "MULTI_ROLE",    "HIERARCHICAL_ROLE",        "RESERVATION_REFINEMENT",
    "RESIZE_VOLUME", "AGENT_OPERATION_FEEDBACK", "AGENT_DRAINING"};

bool HoldsPort(const mesos::v1::TaskInfo& task, uint64_t port) {
  for (const mesos::v1::Resource& resource : task.resources()) {
    for (const auto& range : resource.ranges().range()) {
      if (range.begin() <= port && port <= range.end()) return true;
    }
  }
  return false;
}

// An empty answer says that the agent can neither see a task's sockets nor pull
// an image in advance, so Marathon waits for neither.
std::optional<wire::AgentMessage> AnswerInquiry(
    const wire::FrameworkMessage& message) {
  volumes::Question question;
  if (message.executor_id().value() != volumes::kInquiryChannel ||
      !question.ParseFromString(message.data()) ||
      (!question.has_sockets_of() && question.images().empty()))
    return std::nullopt;
  volumes::Answer answer;
  answer.set_id(question.id());
  wire::AgentMessage reply;
  *reply.mutable_executor_message() = message;
  reply.mutable_executor_message()->set_data(answer.SerializeAsString());
  return reply;
}

}  // namespace

StandInAgent::StandInAgent(
    io::Environment& environment, const AgentSeed& seed,
    const std::map<std::string, mesos::v1::FrameworkInfo>& frameworks,
    const election::MasterLocation& masters, Observer& observer)
    : environment_(environment),
      frameworks_(frameworks),
      observer_(observer),
      info_(seed.info),
      ip_(seed.fields->ip),
      total_(seed.total),
      serial_(seed.tasks.size()),
      volumes_(*seed.fields) {
  for (const auto& executor : seed.executors) {
    executors_[{executor.framework_id().value(),
                executor.executor_info().executor_id().value()}] = executor;
  }
  for (const TaskSeed& task : seed.tasks) Restore(task);
  detector_ =
      election::NewDetector(environment, masters, "",
                            [this](const auto& leader) { OnLeader(leader); });
}

void StandInAgent::NoteLoss() {
  for (auto& [key, task] : tasks_) {
    if (task.stopping) continue;
    SetServing(task, false);
    observer_.OnCutShort(task.listing);
  }
}

bool StandInAgent::Serves(const io::Endpoint& target) const {
  return Passes(target, &Task::serves);
}

bool StandInAgent::IsHealthy(const io::Endpoint& target) const {
  return Passes(target, &Task::healthy);
}

// A port that no task was given passes once all of the agent's tasks serve.
bool StandInAgent::Passes(const io::Endpoint& target,
                          bool Task::* check) const {
  bool all_serve = true;
  for (const auto& [key, task] : tasks_) {
    if (task.stopping) continue;
    if (target.ip == ip_ ? HoldsPort(task.listing.task_info(), target.port)
                         : target.ip == task.address) {
      return task.*check;
    }
    all_serve &= task.*check || task.schedule.app.empty();
  }
  return all_serve && target.ip == ip_;
}

Resources StandInAgent::Used() const {
  Resources used;
  for (const auto& [key, task] : tasks_) {
    if (api::IsTerminal(task.listing.state())) continue;
    used += Resources::FromProto(task.listing.task_info().resources()).value();
  }
  for (const auto& [key, executor] : executors_) {
    used += Resources::FromProto(executor.executor_info().resources()).value();
  }
  used.Unallocate();
  return used;
}

// -----------------------------------------------------------------------------
// The link

void StandInAgent::OnLeader(
    const std::optional<mesos::v1::MasterInfo>& leader) {
  if (!leader || leader->address().ip() == leader_ip_) return;
  leader_ip_ = leader->address().ip();
  OnDown(absl::OkStatus());
  dialer_ = wire::NewDialer(
      environment_.clock(), environment_.network(),
      {leader->address().ip(), static_cast<uint16_t>(leader->address().port())},
      [this] {
        return wire::Handshake{.purpose = wire::Purpose::kAgent,
                               .node_id = info_.id().value(),
                               .address = {ip_, kAgentPort}};
      },
      {}, environment_.random().Next(), this);
}

void StandInAgent::RegisterAfter(io::Duration delay) {
  first_registration_ = environment_.clock().Now() + delay;
}

// Like the real agent, it waits for up to a second.
void StandInAgent::OnUp(const wire::Handshake&) {
  const io::Instant now = environment_.clock().Now();
  retry_ = environment_.clock().RunAfter(
      now < first_registration_
          ? first_registration_ - now
          : environment_.random().Between({}, std::chrono::seconds(1)),
      [this] { Register(); });
}

void StandInAgent::OnDown(const absl::Status&) {
  registered_ = false;
  retry_.Cancel();
}

void StandInAgent::Register() {
  wire::AgentMessage message;
  wire::ReregisterAgent& self = *message.mutable_reregister_agent();
  *self.mutable_agent_info() = info_;
  self.set_version(kVersion);
  for (const char* capability : kCapabilities)
    self.add_capabilities(capability);
  if (total_.HasReservations()) total_.ToProto(self.mutable_total_resources());
  std::set<std::string> frameworks;
  for (const auto& [key, task] : tasks_) {
    *self.add_tasks() = task.listing;
    frameworks.insert(key.first);
  }
  for (const auto& [key, executor] : executors_) {
    *self.add_executors() = executor;
    frameworks.insert(key.first);
  }
  for (const auto& id : frameworks) *self.add_frameworks() = frameworks_.at(id);
  dialer_->Send(message.SerializeAsString());
  retry_ =
      environment_.clock().RunAfter(kRegistrationRetry, [this] { Register(); });
}

void StandInAgent::Send(const wire::AgentMessage& message) {
  if (registered_) dialer_->Send(message.SerializeAsString());
}

void StandInAgent::OnMessage(absl::string_view payload) {
  using Message = wire::AgentMessage;
  Message message;
  CHECK(
      message.ParseFromArray(payload.data(), static_cast<int>(payload.size())));
  switch (message.kind_case()) {
    case Message::kAgentReregistered:
      registered_ = true;
      retry_.Cancel();
      return ForwardAll();
    case Message::kFrameworkReturned:
      return ForwardAll();
    case Message::kPing:
      if (!message.ping().connected()) Register();
      message.mutable_pong();
      return Send(message);
    case Message::kRunTask:
      return Launch(message.run_task());
    case Message::kKillTask: {
      const auto task = tasks_.find({message.kill_task().framework_id().value(),
                                     message.kill_task().task_id().value()});
      if (task != tasks_.end()) Kill(task->second, /*for_drain=*/false);
      return;
    }
    case Message::kDrainAgent:
      for (auto& [key, task] : tasks_) Kill(task, /*for_drain=*/true);
      return;
    case Message::kStatusUpdateAcknowledgement:
      return OnAcknowledged(message.status_update_acknowledgement());
    case Message::kReconcileTasks:
      return Reconcile(message.reconcile_tasks());
    case Message::kApplyOperation:
      return Apply(message.apply_operation());
    case Message::kFrameworkMessage:
      if (const auto answer = volumes_.Answer(message.framework_message()))
        Send(*answer);
      if (const auto answer = AnswerInquiry(message.framework_message()))
        Send(*answer);
      return;
    case Message::kAcknowledgeOperationStatus:
    case Message::kLatestChanges:
      return;
    case Message::kShutdownAgent:
      return environment_.Exit(
          io::kExitFailure,
          "the master refuses it: " + message.shutdown_agent().message());
    default:
      return environment_.Exit(
          io::kExitFailure,
          absl::StrCat("it does not implement message ", message.kind_case(),
                       " of the master"));
  }
}

// -----------------------------------------------------------------------------
// Tasks

StandInAgent::Task& StandInAgent::Add(wire::AgentTask listing,
                                      std::string address) {
  Task& task = tasks_[{listing.framework_id().value(),
                       listing.task_info().task_id().value()}];
  task.listing = std::move(listing);
  task.address = std::move(address);
  task.schedule = observer_.ScheduleOf(task.listing);
  return task;
}

void StandInAgent::Restore(const TaskSeed& seed) {
  Task& task = Add(seed.listing, seed.address);
  task.schedule.app = seed.app;
  if (seed.health == TaskSeed::Health::kStarting) return Start(task);
  const bool healthy = seed.health == TaskSeed::Health::kHealthy;
  if (task.listing.task_info().has_health_check()) {
    TaskStatus& status = *task.listing.add_statuses();
    status = NewStatus(task, mesos::v1::TASK_RUNNING);
    status.set_healthy(healthy);
  }
  task.healthy = healthy;
  if (healthy) Serve(task);
}

void StandInAgent::Launch(const wire::RunTask& run) {
  wire::AgentTask listing;
  *listing.mutable_framework_id() = run.framework_info().id();
  *listing.mutable_task_info() = run.task();
  *listing.mutable_launch() = run.launch();
  if (run.task().has_executor()) {
    auto& executor = executors_[{listing.framework_id().value(),
                                 run.task().executor().executor_id().value()}];
    *executor.mutable_framework_id() = listing.framework_id();
    *executor.mutable_executor_info() = run.task().executor();
  }
  Start(Add(std::move(listing), TaskAddress(ip_, ++serial_)));
}

void StandInAgent::Start(Task& task) {
  task.listing.set_state(mesos::v1::TASK_STAGING);
  io::Clock& clock = environment_.clock();
  task.timer = clock.RunAfter(task.schedule.start, [this, &clock, &task] {
    Report(task, NewStatus(task, mesos::v1::TASK_RUNNING));
    task.timer = clock.RunAfter(task.schedule.health,
                                [this, &task] { OnHealthy(task); });
  });
}

void StandInAgent::OnHealthy(Task& task) {
  task.healthy = true;
  const Schedule& schedule = task.schedule;
  task.timer = environment_.clock().RunAfter(
      std::max(schedule.readiness, schedule.health) - schedule.health,
      [this, &task] { Serve(task); });
  if (!task.listing.task_info().has_health_check()) return;
  TaskStatus status = NewStatus(task, mesos::v1::TASK_RUNNING);
  status.set_healthy(true);
  Report(task, std::move(status));
}

void StandInAgent::Serve(Task& task) {
  SetServing(task, true);
  if (!task.schedule.run) return;
  task.timer = environment_.clock().RunAfter(*task.schedule.run, [this, &task] {
    End(task, NewStatus(task, mesos::v1::TASK_FINISHED));
  });
}

void StandInAgent::SetServing(Task& task, bool serves) {
  if (std::exchange(task.serves, serves) != serves &&
      !task.schedule.app.empty()) {
    observer_.OnServing(task.schedule.app, serves ? 1 : -1);
  }
}

void StandInAgent::Kill(Task& task, bool for_drain) {
  if (std::exchange(task.stopping, true)) return;
  SetServing(task, false);
  observer_.OnCutShort(task.listing);
  const auto& policy = task.listing.task_info().kill_policy();
  const io::Duration time =
      std::max(kStopTime, io::Duration(policy.grace_period().nanoseconds()));
  task.timer = environment_.clock().RunAfter(time, [=, this, &task] {
    TaskStatus status = NewStatus(task, mesos::v1::TASK_KILLED);
    if (for_drain) status.set_reason(TaskStatus::REASON_AGENT_DRAINING);
    End(task, std::move(status));
  });
}

// An executor exits with its last task.
void StandInAgent::End(Task& task, TaskStatus status) {
  task.stopping = true;
  Report(task, std::move(status));
  const auto executor_of = [](const Task& each) {
    return Key(each.listing.framework_id().value(),
               each.listing.task_info().executor().executor_id().value());
  };
  const Key key = executor_of(task);
  const auto keeps_executor = [&](const auto& entry) {
    return !api::IsTerminal(entry.second.listing.state()) &&
           executor_of(entry.second) == key;
  };
  if (!executors_.contains(key) ||
      std::ranges::any_of(tasks_, keeps_executor)) {
    return;
  }
  executors_.erase(key);
  wire::AgentMessage message;
  wire::ExecutorExited& exited = *message.mutable_executor_exited();
  exited.mutable_framework_id()->set_value(key.first);
  exited.mutable_executor_id()->set_value(key.second);
  exited.set_wait_status(0);
  Send(message);
}

void StandInAgent::Apply(const wire::ApplyOperation& operation) {
  absl::StatusOr<Resources> total = ApplyOperation(total_, operation.info());
  if (!total.ok()) {
    return environment_.Exit(io::kExitFailure, total.status().message());
  }
  total_ = *std::move(total);
  wire::AgentMessage message;
  auto& update = *message.mutable_operation_status_update();
  *update.mutable_framework_id() = operation.framework_id();
  update.set_operation_uuid(operation.operation_uuid());
  mesos::v1::OperationStatus& status = *update.mutable_status();
  status.set_state(mesos::v1::OPERATION_FINISHED);
  status.mutable_uuid()->set_value(operation.operation_uuid());
  *status.mutable_agent_id() = info_.id();
  Send(message);
}

// The launches of these tasks were lost with a link.
void StandInAgent::Reconcile(const wire::ReconcileTasks& request) {
  for (const mesos::v1::TaskID& id : request.task_ids()) {
    const Key key(request.framework_info().id().value(), id.value());
    if (tasks_.contains(key)) continue;
    Task& task = tasks_[key];
    *task.listing.mutable_framework_id() = request.framework_info().id();
    mesos::v1::TaskInfo& info = *task.listing.mutable_task_info();
    info.set_name("");
    *info.mutable_task_id() = id;
    *info.mutable_agent_id() = info_.id();
    End(task, NewStatus(task, mesos::v1::TASK_DROPPED));
  }
}

// -----------------------------------------------------------------------------
// Status updates

TaskStatus StandInAgent::NewStatus(const Task& task,
                                   mesos::v1::TaskState state) {
  TaskStatus status;
  *status.mutable_task_id() = task.listing.task_info().task_id();
  *status.mutable_agent_id() = info_.id();
  status.set_state(state);
  status.set_source(TaskStatus::SOURCE_EXECUTOR);
  status.set_timestamp(io::ToUnixSeconds(environment_.clock().WallNow()));
  status.mutable_container_status()
      ->add_network_infos()
      ->add_ip_addresses()
      ->set_ip_address(task.address);
  // Without a report, Marathon takes the hooks of a service to have failed.
  if (state == mesos::v1::TASK_RUNNING &&
      launch_spec::ServiceSettingsOf(task.listing.task_info()))
    launch_spec::SetProcessReport({}, status);
  return status;
}

void StandInAgent::Report(Task& task, TaskStatus status) {
  status.set_uuid(environment_.random().UuidBytes());
  task.listing.set_state(status.state());
  task.unacknowledged.push_back(std::move(status));
  if (task.unacknowledged.size() == 1) Forward(task);
}

void StandInAgent::Forward(Task& task) {
  if (task.unacknowledged.empty()) return;
  const TaskStatus& status = task.unacknowledged.front();
  task.listing.clear_statuses();
  *task.listing.add_statuses() = status;
  task.listing.set_status_update_state(status.state());
  task.listing.set_status_update_uuid(status.uuid());
  wire::AgentMessage message;
  wire::StatusUpdate& update = *message.mutable_status_update();
  *update.mutable_framework_id() = task.listing.framework_id();
  *update.mutable_status() = status;
  update.set_latest_state(task.listing.state());
  *update.mutable_launch() = task.listing.launch();
  Send(message);
}

void StandInAgent::ForwardAll() {
  for (auto& [key, task] : tasks_) Forward(task);
}

void StandInAgent::OnAcknowledged(
    const wire::StatusUpdateAcknowledgement& message) {
  const auto entry =
      tasks_.find({message.framework_id().value(), message.task_id().value()});
  if (entry == tasks_.end()) return;
  Task& task = entry->second;
  if (task.unacknowledged.empty() ||
      task.unacknowledged.front().uuid() != message.uuid()) {
    return;
  }
  task.unacknowledged.pop_front();
  Forward(task);
  if (task.unacknowledged.empty() && api::IsTerminal(task.listing.state())) {
    tasks_.erase(entry);
  }
}

}  // namespace quorate::whatif
