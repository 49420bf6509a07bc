// How executors end, and what is found after a restart.

#include <glog/logging.h>

#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "core/agent/executors/executors.h"
#include "core/agent/executors/launching.h"
#include "core/base/logging.h"
#include "core/base/mutation.h"

namespace quorate::agent {

using mesos::v1::TaskStatus;

// -----------------------------------------------------------------------------
// Endings

void Executors::ShutDown(Executor& executor) {
  if (executor.state == Executor::State::kTerminating ||
      executor.state == Executor::State::kTerminated) {
    return;
  }
  if (executor.state == Executor::State::kRegistering ||
      executor.stream == nullptr) {
    return Terminate(executor, std::nullopt);
  }
  executor.state = Executor::State::kTerminating;
  Event event;
  event.set_type(Event::SHUTDOWN);
  Send(executor, event);
  ArmDeadline(executor, ShutdownDeadline(context_.options, executor),
              std::nullopt);
}

void Executors::ArmDeadline(Executor& executor, io::Duration delay,
                            std::optional<Executor::Cause> cause) {
  executor.deadline =
      clock_.RunAfter(delay, [this, &executor, cause = std::move(cause)] {
        Terminate(executor, cause);
      });
}

void Executors::Terminate(Executor& executor,
                          std::optional<Executor::Cause> cause) {
  LOG_IF(INFO, LogsInfo()) << "killing executor '" << executor.id()
                           << "' of framework " << executor.run->framework_id
                           << (cause.has_value() ? ": " + cause->message : "");
  executor.state = Executor::State::kTerminating;
  if (cause.has_value()) executor.cause = std::move(cause);
  if (!executor.launched) return End(executor, {});
  context_.containerizer.Destroy(executor.run->container_id);
}

void Executors::OnExited(const Run& run, const Termination& termination) {
  Executor* executor = workload_.FindRun(run);
  if (executor == nullptr) return;
  if (termination.reason.has_value()) {
    executor->cause = Executor::Cause{*termination.reason, termination.message,
                                      termination.limitation};
  }
  End(*executor, termination.wait_status);
}

void Executors::End(Executor& executor, std::optional<int> wait_status) {
  LOG_IF(INFO, LogsInfo()) << "executor '" << executor.id() << "' has ended";
  executor.state = Executor::State::kTerminated;
  executor.deadline.Cancel();
  executor.heartbeat.Cancel();
  if (executor.stream != nullptr) executor.stream->Close();
  executor.stream.reset();
  ++terminated_;
  // Before its tasks are acknowledged: on a full disk that might wait for this.
  if (executor.launched) context_.sandboxes.Add(executor.sandbox);
  if (!executor.generated) {
    wire::ExecutorExited exited;
    if (wait_status) exited.set_wait_status(*wait_status);
    TellExited(executor.run->framework_id, executor.id(), std::move(exited));
  }
  EndTasks(executor);
  CompleteIfOver(executor);
}

void Executors::EndTasks(Executor& executor) {
  const bool unwanted =
      workload_.FindFramework(executor.run->framework_id)->terminating;
  const Executor::Cause cause = executor.cause.value_or(Executor::Cause{
      TaskStatus::REASON_EXECUTOR_TERMINATED, "Executor terminated"});
  std::vector<std::string> ids;
  for (const auto& [task_id, task] : executor.tasks) ids.push_back(task_id);
  for (const std::string& task_id : ids) {
    // A report may complete another task, but not this one.
    Task& task = executor.tasks.at(task_id);
    const bool live = task.phase != Task::Phase::kTerminated;
    if (!unwanted) {
      if (live) {
        Report(executor, task,
               {mesos::v1::TASK_FAILED, cause.reason, cause.message,
                cause.limitation});
      }
      continue;
    }
    if (live) {
      auto status = std::make_shared<TaskStatus>();
      *status->mutable_task_id() = task.info.task_id();
      status->set_state(mesos::v1::TASK_KILLED);
      status->set_reason(TaskStatus::REASON_FRAMEWORK_REMOVED);
      status->set_source(TaskStatus::SOURCE_AGENT);
      status->set_timestamp(io::ToUnixSeconds(clock_.WallNow()));
      task.Add(std::move(status));
      CountEnd(task.state);
    }
    workload_.CompleteTask(executor, task_id);
  }
  executor.queue.clear();
}

void Executors::CompleteIfOver(Executor& executor) {
  if (executor.state != Executor::State::kTerminated ||
      !executor.tasks.empty()) {
    return;
  }
  if (executor.checkpointed) {
    context_.store.Write(
        [run = executor.run](Checkpoints& checkpoints) {
          return checkpoints.EndRun(*run);
        },
        [] {});
  }
  Framework& framework = *workload_.FindFramework(executor.run->framework_id);
  const std::unique_ptr<Executor> forgotten =
      workload_.CompleteExecutor(framework, std::string(executor.id()));
  if (forgotten != nullptr) Detach(*forgotten);
  CompleteIfOver(framework);
}

void Executors::CompleteIfOver(Framework& framework) {
  if (!framework.executors.empty()) return;
  const std::unique_ptr<Framework> forgotten =
      workload_.CompleteFramework(std::string(framework.id()));
  if (forgotten != nullptr) Forget(*forgotten);
  if (workload_.frameworks().empty() && on_empty_ != nullptr) {
    std::exchange(on_empty_, nullptr)();
  }
}

void Executors::ShutDown(std::function<void()> done) {
  std::vector<std::string> ids;
  for (const auto& [id, framework] : workload_.frameworks()) ids.push_back(id);
  if (ids.empty()) return done();
  on_empty_ = std::move(done);
  for (const std::string& id : ids) ShutDownFramework(id);
}

// -----------------------------------------------------------------------------
// After a restart

void Executors::Restore(std::vector<RecoveredFramework> frameworks,
                        const std::vector<io::ContainerInfo>& running,
                        bool rebooted) {
  std::map<std::string, int64_t> pids;
  for (const io::ContainerInfo& container : running) {
    pids[container.id] = container.pid;
  }
  std::vector<std::shared_ptr<const Run>> missing;
  std::vector<std::shared_ptr<const Run>> found;
  std::vector<ContainerConfig> configs;
  for (RecoveredFramework& entry : frameworks) {
    Framework& framework = workload_.AddFramework(entry.info);
    for (RecoveredExecutor& executor : entry.executors) {
      RestoreExecutor(framework, std::move(executor));
    }
    for (const auto& [id, executor] : framework.executors) {
      const auto pid = pids.find(executor->run->container_id);
      if (rebooted || pid == pids.end() || Mutated(Bug::kExecutorsForgotten)) {
        missing.push_back(executor->run);
        continue;
      }
      executor->pid = pid->second;
      found.push_back(executor->run);
      configs.push_back(
          MakeContainerConfig(context_.options, self_, *executor));
    }
  }
  // It destroys the rest: the containers of frameworks without checkpoints, and
  // of executors that are over.
  context_.containerizer.Recover(std::move(configs), running);
  for (const auto& run : found) runner_.Watch(run);
  for (const auto& run : missing) {
    Executor& executor = *workload_.FindRun(*run);
    executor.cause = Executor::Cause{
        TaskStatus::REASON_EXECUTOR_TERMINATED,
        rebooted ? "The machine of the agent restarted"
                 : "Executor terminated while the agent was not running"};
    End(executor, {});
  }
}

void Executors::RestoreExecutor(Framework& framework,
                                RecoveredExecutor recovered) {
  const std::string& id = recovered.record.info().executor_id().value();
  if (framework.executors.count(id) > 0) {
    // The older run has ended on disk before the newer one begins.
    LOG(ERROR) << "giving up run " << recovered.container_id << " of executor '"
               << id << "', because another run of it was recovered";
    return;
  }
  framework.executors[id] = std::make_unique<Executor>();
  Executor& executor = *framework.executors[id];
  executor.run = std::make_shared<Run>(
      Run{agent_id_, framework.id(), id, recovered.container_id});
  executor.info = recovered.record.info();
  executor.generated = recovered.record.generated();
  executor.checkpointed = executor.recorded = true;
  executor.launched = true;
  executor.user = UserOf(framework.info, executor.info,
                         executor.generated && !recovered.tasks.empty()
                             ? recovered.tasks.begin()->second.info
                             : mesos::v1::TaskInfo::default_instance());
  executor.sandbox = context_.store.paths().Sandbox(*executor.run);
  Attach(executor);
  for (auto& [task_id, task] : recovered.tasks) {
    RestoreTask(executor, std::move(task));
  }
}

void Executors::RestoreTask(Executor& executor, RecoveredTask recovered) {
  const std::string task_id = recovered.info.task_id().value();
  Task& task = executor.tasks[task_id];
  task.info = std::move(recovered.info);
  task.launch = std::move(recovered.launch);
  task.phase = Task::Phase::kLaunched;
  task.durable = true;
  // What was acknowledged has been forwarded, and the one after it may have
  // been.
  size_t forwarded = 1;
  for (const RecoveredUpdate& update : recovered.updates) {
    if (update.status == nullptr) ++forwarded;
  }
  for (const RecoveredUpdate& update : recovered.updates) {
    if (update.status == nullptr) continue;
    if (task.phase != Task::Phase::kTerminated) task.Add(update.status);
    if (forwarded == 0) continue;
    --forwarded;
    task.forwarded_state = update.status->state();
    task.forwarded_uuid = update.status->uuid();
  }
  if (!updates_.Recover(executor.run, task_id, recovered.updates)) {
    workload_.CompleteTask(executor, task_id);
  }
}

bool Executors::AwaitsExecutors() const {
  for (const auto& [framework_id, framework] : workload_.frameworks()) {
    for (const auto& [id, executor] : framework->executors) {
      if (executor->state == Executor::State::kRegistering) return true;
    }
  }
  return false;
}

void Executors::GiveUpMissing() {
  std::vector<std::shared_ptr<const Run>> missing;
  for (const auto& [framework_id, framework] : workload_.frameworks()) {
    for (const auto& [id, executor] : framework->executors) {
      if (executor->state == Executor::State::kRegistering) {
        missing.push_back(executor->run);
      }
    }
  }
  for (const auto& run : missing) {
    Executor* executor = workload_.FindRun(*run);
    if (executor == nullptr) continue;
    Terminate(*executor, Executor::Cause{
                             TaskStatus::REASON_EXECUTOR_REREGISTRATION_TIMEOUT,
                             "Executor did not subscribe again in time"});
  }
}

// -----------------------------------------------------------------------------
// Sandboxes, counters

void Executors::Attach(const Executor& executor) {
  const std::string runs = context_.store.paths().Runs(*executor.run);
  context_.files.Attach(executor.sandbox, executor.sandbox);
  context_.files.Attach(runs + "/latest", executor.sandbox);
  context_.files.Attach(
      absl::StrCat("/frameworks/", executor.run->framework_id, "/executors/",
                   executor.id(), "/runs/latest"),
      executor.sandbox);
}

void Executors::Detach(const Executor& executor) {
  const Run& run = *executor.run;
  context_.files.Detach(executor.sandbox);
  context_.files.Detach(context_.store.paths().Runs(run) + "/latest");
  context_.files.Detach(absl::StrCat("/frameworks/", run.framework_id,
                                     "/executors/", run.executor_id,
                                     "/runs/latest"));
  const Executor* newer =
      workload_.FindExecutor(run.framework_id, run.executor_id);
  if (newer != nullptr) Attach(*newer);
}

void Executors::Forget(const Framework& framework) {
  for (const auto& executor : framework.completed) Detach(*executor);
  if (!framework.info.checkpoint()) return;
  context_.store.Try(
      [agent_id = agent_id_, id = framework.id()](Checkpoints& checkpoints) {
        return checkpoints.ForgetFramework(agent_id, id);
      },
      // What is left goes at the next start.
      [](const absl::Status&) {});
}

void Executors::CountEnd(mesos::v1::TaskState state) {
  // TASK_FINISHED is slave/tasks_finished.
  ++context_.metrics.AddCounter(absl::StrCat(
      "slave/tasks", absl::AsciiStrToLower(TaskState_Name(state).substr(4))));
}

void Executors::CheckInvariants() const {
  updates_.CheckInvariants();
  for (const auto& [framework_id, framework] : workload_.frameworks()) {
    for (const auto& [id, executor] : framework->executors) {
      CHECK_EQ(executor->run->framework_id, framework_id);
      size_t queued = 0;
      for (const auto& [task_id, task] : executor->tasks) {
        queued += task.phase == Task::Phase::kQueued;
        CHECK_EQ(task.phase == Task::Phase::kTerminated, IsTerminal(task.state))
            << task_id;
      }
      CHECK_EQ(queued, executor->queue.size()) << id;
      if (executor->state != Executor::State::kTerminated) continue;
      CHECK(executor->stream == nullptr) << id;
      CHECK(!executor->HasLiveTasks()) << id;
    }
  }
}

}  // namespace quorate::agent
