#include "core/framework/executor/command_executor.h"

#include <glog/logging.h>

#include <algorithm>
#include <list>
#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/logging.h"
#include "core/framework/executor/agent_client.h"
#include "core/framework/executor/task_runner.h"
#include "core/protocol/api/task_validation.h"
#include "core/protocol/launch_spec/image_health.h"

namespace quorate::executor {
namespace {

using mesos::v1::TaskInfo;
using mesos::v1::TaskState;
using mesos::v1::executor::Event;
using std::chrono::seconds;

// The executor exits this long after the agent has acknowledged the last
// update.
constexpr io::Duration kExitDelay = seconds(1);
// The executor waits this long for the acknowledgement of the last update.
constexpr io::Duration kAcknowledgementTimeout = seconds(60);

}  // namespace

class CommandExecutor::Core final : private AgentClient::Listener {
 public:
  Core(io::Environment& environment, ExecutorOptions options)
      : environment_(environment),
        options_(std::move(options)),
        context_{.environment = environment,
                 .agent = options_.agent,
                 .sandbox = options_.sandbox,
                 .variables = std::move(options_.environment),
                 .inherit_output = options_.inherit_output,
                 .executor_program = options_.program,
                 .authorization = options_.authorization},
        client_(environment, options_, this) {}

  void Start() { client_.Start(); }

 private:
  struct Task {
    uint64_t group = 0;
    TaskInfo info;
    std::unique_ptr<TaskContainer> container;
    std::unique_ptr<TaskRunner> runner;
  };

  // AgentClient::Listener
  void OnEvent(const Event& event) override;
  void OnAbandoned(const absl::Status& why) override;

  void OnSubscribed(const Event::Subscribed& subscribed);
  void OnLaunch(const TaskInfo& task);
  void OnLaunchGroup(const mesos::v1::TaskGroupInfo& group);
  void OnKill(const Event::Kill& kill);
  void OnAcknowledged(const std::string& task_id);
  void OnShutdown();

  void StartTask(TaskInfo task, bool nested);
  void LinkSandbox(const TaskRunner& runner);
  void Refuse(const TaskInfo& task, const std::string& message);
  void OnTaskEnded(uint64_t group, const std::string& id, TaskState state);
  // Null unless the task has yet to end.
  TaskRunner* FindLive(const std::string& task_id);
  bool HasLiveTasks() const;
  void ExitIfDone();
  void ExitAfter(io::Duration delay);

  io::Environment& environment_;
  ExecutorOptions options_;
  ContainerContext context_;
  AgentClient client_;
  bool sends_killing_ = false;
  bool runs_groups_ = false;  // It is the default executor.

  std::list<Task> tasks_;  // Ended ones go when the next group arrives.
  uint64_t groups_ = 0;    // Launched so far. A single task counts as one.
  bool shutdown_ = false;
  std::optional<absl::Status> abandoned_;
  io::Timer exit_;
  std::unique_ptr<io::WorkQueue> work_queue_;  // Created for the first group.
};

void CommandExecutor::Core::OnEvent(const Event& event) {
  switch (event.type()) {
    case Event::SUBSCRIBED:
      return OnSubscribed(event.subscribed());
    case Event::LAUNCH:
      return OnLaunch(event.launch().task());
    case Event::LAUNCH_GROUP:
      return OnLaunchGroup(event.launch_group().task_group());
    case Event::KILL:
      return OnKill(event.kill());
    case Event::ACKNOWLEDGED:
      return OnAcknowledged(event.acknowledged().task_id().value());
    case Event::SHUTDOWN:
      return OnShutdown();
    default:
      LOG(WARNING) << "ignoring event " << Event::Type_Name(event.type());
  }
}

void CommandExecutor::Core::OnSubscribed(const Event::Subscribed& subscribed) {
  const mesos::v1::ExecutorInfo& info = subscribed.executor_info();
  sends_killing_ = WantsKilling(subscribed.framework_info());
  runs_groups_ = info.type() == mesos::v1::ExecutorInfo::DEFAULT;
  context_.executor_container = subscribed.container_id();
  context_.pod_has_network = info.container().network_infos_size() > 0;
}

void CommandExecutor::Core::OnLaunch(const TaskInfo& task) {
  if (runs_groups_) {
    return Refuse(task, "The default executor runs task groups only");
  }
  if (groups_ > 0 && tasks_.front().runner->id() == task.task_id().value()) {
    return;
  }
  if (groups_ > 0 || shutdown_) {
    return Refuse(task, "The command executor runs one task only");
  }
  ++groups_;
  TaskInfo own = task;
  // The agent fetched them into the sandbox before it started this executor,
  // unless the task is on a cluster network and must download through that.
  const auto& networks = own.container().network_infos();
  if (networks.empty() || !networks[0].name().starts_with('/'))
    own.mutable_command()->clear_uris();
  StartTask(std::move(own), api::NeedsOwnContainer(task));
}

void CommandExecutor::Core::OnLaunchGroup(
    const mesos::v1::TaskGroupInfo& group) {
  if (!runs_groups_ || shutdown_) {
    for (const TaskInfo& task : group.tasks()) {
      Refuse(task, "The executor does not accept task groups");
    }
    return;
  }
  ++groups_;
  exit_.Cancel();
  std::erase_if(tasks_, [](const Task& task) { return task.runner->ended(); });
  for (const TaskInfo& task : group.tasks()) {
    if (FindLive(task.task_id().value()) != nullptr) continue;
    StartTask(task, /*nested=*/true);
  }
}

void CommandExecutor::Core::StartTask(TaskInfo task, bool nested) {
  TaskRunner::Options options = {
      .sends_killing = sends_killing_,
      .on_ended = [this, group = groups_, id = task.task_id().value()](
                      TaskState state) { OnTaskEnded(group, id, state); }};
  Task& added = tasks_.emplace_back(Task{groups_, std::move(task)});
  added.container = nested ? NewNestedContainer(context_, added.info)
                           : NewLocalContainer(context_, added.info);
  added.runner = std::make_unique<TaskRunner>(environment_.clock(), added.info,
                                              *added.container, client_,
                                              std::move(options));
  if (runs_groups_) LinkSandbox(*added.runner);
  client_.AddTask(added.info);
  added.runner->Start(
      launch_spec::UsesImageHealth(added.info)
          ? absl::UnimplementedError(
                "An executor process cannot run the image's HEALTHCHECK; give "
                "the task a COMMAND check, or start the agent without "
                "--command_executor=process")
          : TaskRunner::Validate(added.info));
}

// Tools find the sandbox of a pod's task at tasks/<task id>.
void CommandExecutor::Core::LinkSandbox(const TaskRunner& runner) {
  if (work_queue_ == nullptr)
    work_queue_ = environment_.NewWorkQueue("sandbox");
  work_queue_->Run(
      [&disk = environment_.disk(), tasks = options_.sandbox + "/tasks",
       id = runner.id(), name = runner.nested_id()->value()] {
        absl::Status status = disk.MakeDirectories(tasks);
        if (status.ok()) {
          status = disk.Symlink("../containers/" + name,
                                absl::StrCat(tasks, "/", id));
        }
        LOG_IF(WARNING, !status.ok())
            << "cannot link the sandbox of task '" << id << "': " << status;
      },
      [] {});
}

void CommandExecutor::Core::Refuse(const TaskInfo& task,
                                   const std::string& message) {
  mesos::v1::TaskStatus status;
  *status.mutable_task_id() = task.task_id();
  status.set_state(mesos::v1::TASK_FAILED);
  status.set_message(message);
  client_.SendUpdate(std::move(status));
}

void CommandExecutor::Core::OnKill(const Event::Kill& kill) {
  TaskRunner* runner = FindLive(kill.task_id().value());
  if (runner == nullptr) {
    LOG(WARNING) << "no task '" << kill.task_id().value() << "' to kill";
    return;
  }
  runner->Kill(GraceOf(kill.kill_policy(), runner->Grace()));
}

void CommandExecutor::Core::OnAcknowledged(const std::string& task_id) {
  if (TaskRunner* runner = FindLive(task_id)) runner->OnAcknowledged();
  ExitIfDone();
}

void CommandExecutor::Core::OnTaskEnded(uint64_t group, const std::string& id,
                                        TaskState state) {
  for (const Task& task : tasks_) {
    if (state == mesos::v1::TASK_FINISHED || task.group != group ||
        task.runner->killing()) {
      continue;
    }
    task.runner->Kill(task.runner->Grace(),
                      absl::StrCat("Task '", id, "' of the same group is ",
                                   TaskState_Name(state)));
  }
  if (HasLiveTasks()) return;
  if (abandoned_.has_value()) {
    return environment_.Exit(io::kExitFailure, abandoned_->message());
  }
  // While the agent is away, the client's reconnect timeout applies instead.
  ExitAfter(options_.checkpoint
                ? std::max(kAcknowledgementTimeout, options_.recovery_timeout)
                : kAcknowledgementTimeout);
}

TaskRunner* CommandExecutor::Core::FindLive(const std::string& task_id) {
  for (const Task& task : tasks_) {
    if (!task.runner->ended() && task.runner->id() == task_id) {
      return task.runner.get();
    }
  }
  return nullptr;
}

bool CommandExecutor::Core::HasLiveTasks() const {
  return std::any_of(tasks_.begin(), tasks_.end(),
                     [](const Task& task) { return !task.runner->ended(); });
}

void CommandExecutor::Core::ExitIfDone() {
  if (groups_ == 0 || HasLiveTasks() || client_.HasUnacknowledged()) return;
  ExitAfter(kExitDelay);
}

void CommandExecutor::Core::ExitAfter(io::Duration delay) {
  exit_ = environment_.clock().RunAfter(
      delay, [this] { environment_.Exit(io::kExitOk, "done"); });
}

void CommandExecutor::Core::OnShutdown() {
  LOG_IF(INFO, LogsInfo()) << "received SHUTDOWN from the agent";
  shutdown_ = true;
  if (groups_ == 0) return ExitAfter(io::Duration::zero());
  for (const Task& task : tasks_) {
    task.runner->ShutDown(options_.shutdown_grace_period);
  }
  ExitIfDone();
}

void CommandExecutor::Core::OnAbandoned(const absl::Status& why) {
  LOG(ERROR) << "ending without an agent: " << why;
  abandoned_ = why;
  // Only the agent can signal a nested container. It ends with this process.
  if (!HasLiveTasks() || tasks_.front().runner->nested_id() != nullptr) {
    return environment_.Exit(io::kExitFailure, why.message());
  }
  TaskRunner& runner = *tasks_.front().runner;
  runner.Kill(runner.Grace());
}

CommandExecutor::CommandExecutor(io::Environment& environment,
                                 ExecutorOptions options)
    : core_(std::make_unique<Core>(environment, std::move(options))) {}

CommandExecutor::~CommandExecutor() = default;

void CommandExecutor::Start() { core_->Start(); }

}  // namespace quorate::executor
