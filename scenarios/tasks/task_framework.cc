#include "scenarios/tasks/task_framework.h"

#include <memory>
#include <utility>

#include "core/resources/resources.h"
#include "core/scheduler/execute_request.h"
#include "core/scheduler/scheduler.h"

namespace quorate::scenarios {

using mesos::v1::Offer;
using mesos::v1::TaskInfo;
using mesos::v1::TaskStatus;
using mesos::v1::scheduler::Call;
using mesos::v1::scheduler::Event;

TaskInfo ScriptTask(const std::string& id, const std::string& script) {
  TaskInfo task;
  task.set_name(id);
  task.mutable_task_id()->set_value(id);
  Resources::ParseText("cpus:0.1;mem:32")->ToProto(task.mutable_resources());
  task.mutable_command()->set_value(script);
  auto& variable =
      *task.mutable_command()->mutable_environment()->add_variables();
  variable.set_name("TASK");
  variable.set_value(id);
  return task;
}

TaskInfo WithHealthCheck(TaskInfo task, const std::string& script,
                         uint32_t consecutive_failures) {
  mesos::v1::HealthCheck& check = *task.mutable_health_check();
  check.mutable_command()->set_value(script);
  check.set_delay_seconds(1);
  check.set_interval_seconds(1);
  check.set_consecutive_failures(consecutive_failures);
  return task;
}

class TaskFramework::Running final : public sim::Program,
                                     private scheduler::Scheduler {
 public:
  Running(io::Environment& environment, TaskFramework& node)
      : node_(node),
        environment_(environment),
        clock_(environment.clock()),
        driver_(environment, {.master = node.masters_, .framework = Info(node)},
                this) {
    driver_.Start();
    Tick();
  }

 private:
  static mesos::v1::FrameworkInfo Info(const TaskFramework& node) {
    mesos::v1::FrameworkInfo info;
    if (!node.id_.empty()) info.mutable_id()->set_value(node.id_);
    info.set_name(node.name());
    info.set_user("root");
    info.set_checkpoint(true);
    info.set_failover_timeout(1e6);
    info.add_capabilities()->set_type(
        mesos::v1::FrameworkInfo::Capability::PARTITION_AWARE);
    return info;
  }

  void OnSubscribed(const mesos::v1::FrameworkID& id,
                    const mesos::v1::MasterInfo&) override {
    node_.id_ = id.value();
  }
  void OnDisconnected() override {}
  void OnError(const std::string& message) override {
    // A SUBSCRIBE that the driver has abandoned can arrive after its successor.
    if (message == "Framework failed over") {
      node_.world().Tolerate("a framework restarted: its SUBSCRIBE came late");
      node_.Supervise(std::chrono::seconds(1));
      return environment_.Exit(io::kExitOk, message);
    }
    node_.world().Fail("the master refused the task framework: " + message);
  }

  void OnEvent(const Event& event) override {
    for (const Offer& offer : event.offers().offers()) OnOffer(offer);
    if (!event.has_update()) return;
    const TaskStatus& status = event.update().status();
    driver_.Acknowledge(status);
    if (status.has_uuid() && !node_.seen_.insert(status.uuid()).second) return;
    const std::string& id = status.task_id().value();
    if (status.has_uuid()) node_.tasks_[id].updates.push_back(status);
    if (!node_.Ended(id)) node_.tasks_[id].latest = status;
  }

  void OnOffer(const Offer& offer) {
    Call call;
    call.set_type(Call::ACCEPT);
    *call.mutable_accept()->add_offer_ids() = offer.id();
    call.mutable_accept()->mutable_filters()->set_refuse_seconds(1);
    if (!node_.waiting_.empty()) {
      Resources offered = *Resources::FromProto(offer.resources());
      offered.Unallocate();
      Offer::Operation operation = node_.waiting_.front();
      if (scheduler::BindToOffer(offered, offer.agent_id(), "*", &operation)
              .empty()) {
        for (const TaskInfo& task : scheduler::TasksOf(operation)) {
          node_.tasks_[task.task_id().value()].agent_id =
              offer.agent_id().value();
        }
        *call.mutable_accept()->add_operations() = std::move(operation);
        node_.waiting_.pop_front();
      }
    }
    // Reconciliation reports a launch that was lost.
    driver_.Send(std::move(call)).IgnoreError();
  }

  // Kills or reconciles every open task. What is lost is repeated next time.
  void Tick() {
    timer_ = clock_.RunAfter(std::chrono::seconds(5), [this] { Tick(); });
    for (const auto& [id, task] : node_.tasks_) {
      if (task.agent_id.empty() || node_.Ended(id)) continue;
      Call call;
      if (node_.kills_.count(id) > 0) {
        call.set_type(Call::KILL);
        call.mutable_kill()->mutable_task_id()->set_value(id);
        call.mutable_kill()->mutable_agent_id()->set_value(task.agent_id);
      } else {
        call.set_type(Call::RECONCILE);
        auto& asked = *call.mutable_reconcile()->add_tasks();
        asked.mutable_task_id()->set_value(id);
        asked.mutable_agent_id()->set_value(task.agent_id);
      }
      driver_.Send(std::move(call)).IgnoreError();
    }
  }

  TaskFramework& node_;
  io::Environment& environment_;
  io::Clock& clock_;
  scheduler::Driver driver_;
  io::Timer timer_;
};

TaskFramework::TaskFramework(sim::World& world, sim::Network& network,
                             sim::Ensemble& ensemble, std::string name,
                             std::string ip, election::MasterLocation masters)
    : Node(world, network, ensemble, std::move(name), std::move(ip)),
      masters_(std::move(masters)) {}

sim::ProgramFactory TaskFramework::MakeFactory() {
  return [this](io::Environment& environment) {
    return std::make_unique<Running>(environment, *this);
  };
}

void TaskFramework::Launch(const TaskInfo& task) {
  Offer::Operation& operation = waiting_.emplace_back();
  operation.set_type(Offer::Operation::LAUNCH);
  *operation.mutable_launch()->add_task_infos() = task;
}

void TaskFramework::LaunchGroup(const std::vector<TaskInfo>& tasks) {
  Offer::Operation& operation = waiting_.emplace_back();
  operation.set_type(Offer::Operation::LAUNCH_GROUP);
  Offer::Operation::LaunchGroup& launch = *operation.mutable_launch_group();
  mesos::v1::ExecutorInfo& executor = *launch.mutable_executor();
  executor.set_type(mesos::v1::ExecutorInfo::DEFAULT);
  executor.mutable_executor_id()->set_value("pod-" + tasks.front().name());
  Resources::ParseText("cpus:0.1;mem:32;disk:10")
      ->ToProto(executor.mutable_resources());
  launch.mutable_task_group()->mutable_tasks()->Add(tasks.begin(), tasks.end());
}

bool TaskFramework::Ended(const std::string& id) {
  switch (tasks_[id].latest.state()) {
    case mesos::v1::TASK_STAGING:
    case mesos::v1::TASK_STARTING:
    case mesos::v1::TASK_RUNNING:
    case mesos::v1::TASK_KILLING:
    case mesos::v1::TASK_UNREACHABLE:
      return false;
    default:
      return true;
  }
}

std::string TaskFramework::Unsettled() {
  if (!waiting_.empty()) return "a launch waits for an offer";
  for (const std::string& id : kills_) {
    if (!Ended(id)) return "task " + id + " was killed and has not ended";
  }
  return "";
}

}  // namespace quorate::scenarios
