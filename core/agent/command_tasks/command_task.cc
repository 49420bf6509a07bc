#include "core/agent/command_tasks/command_task.h"

#include <glog/logging.h>

#include <algorithm>
#include <chrono>
#include <csignal>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/agent/command_tasks/check_probe.h"
#include "core/agent/command_tasks/image_check.h"
#include "core/agent/command_tasks/service_process.h"
#include "core/agent/nested/nested_config.h"
#include "core/base/mutation.h"
#include "core/protocol/api/task_validation.h"
#include "core/protocol/launch_spec/exec_request.h"
#include "core/protocol/launch_spec/image_health.h"
#include "core/protocol/launch_spec/service.h"

namespace quorate::agent {
namespace {

using executor::Probe;
using executor::TaskProgress;
using executor::TaskRecord;
using mesos::v1::CommandInfo;
using mesos::v1::TaskInfo;
using mesos::v1::TaskStatus;

// For an update that was refused because its task's stream is full.
constexpr io::Duration kUpdateRetryInterval = std::chrono::seconds(10);

TaskRecord RecordOf(const AgentOptions& options, const Executor& owner) {
  const TaskInfo& task = owner.tasks.begin()->second.info;
  TaskRecord record;
  record.set_version(executor::kTaskRecordVersion);
  TaskInfo& kept = *record.mutable_task();
  *kept.mutable_task_id() = task.task_id();
  if (task.has_health_check())
    *kept.mutable_health_check() = task.health_check();
  if (task.has_check()) *kept.mutable_check() = task.check();
  *kept.mutable_kill_policy() = task.kill_policy();
  *kept.mutable_max_completion_time() = task.max_completion_time();
  // Without a checkpoint, the next agent would not know the task.
  if (owner.checkpointed) {
    record.set_recovery_timeout_ns(options.recovery_timeout.count());
  }
  record.set_has_own_network(executor::AsksForNetwork(task.container()));
  return record;
}

TaskRecord::Surroundings SurroundingsOf(const Launch& launch) {
  TaskRecord::Surroundings surroundings;
  surroundings.set_directory(launch.spec.directory);
  surroundings.set_user(launch.spec.user);
  for (const auto& [name, value] : launch.spec.environment) {
    surroundings.add_variable_names(name);
    surroundings.add_variable_values(value);
  }
  surroundings.set_no_new_privileges(launch.isolation.no_new_privileges);
  if (const auto& capabilities = launch.isolation.capabilities) {
    surroundings.set_effective_capabilities(capabilities->effective);
    surroundings.set_bounding_capabilities(capabilities->bounding);
  }
  return surroundings;
}

bool BelongsToMarathon(const TaskInfo& task) {
  return std::ranges::any_of(
      task.command().environment().variables(),
      [](const auto& each) { return each.name() == "MARATHON_APP_ID"; });
}

}  // namespace

CommandTask::CommandTask(const Context& context,
                         const mesos::v1::FrameworkInfo& framework,
                         Executor& owner)
    : RecordedTask(context.environment, context.records,
                   owner.run->container_id, RecordOf(context.options, owner),
                   executor::WantsKilling(framework)),
      context_(context),
      owner_(owner) {
  const auto settings = launch_spec::ServiceSettingsOf(task().info);
  if (settings == nullptr || !settings->has_restart()) return;
  service_ = std::make_unique<ServiceProcess>(
      ServiceProcess::Context{
          .environment = context.environment,
          .containerizer = context.containerizer,
          .container_id = container_id(),
          .runner = runner(),
          .record = *record().mutable_process(),
          .save = [this] { Save(); },
          .restart = [this] { return Restart(); },
          .run_hook = std::bind_front(&CommandTask::RunHook, this)},
      *settings);
  if (task().info.has_health_check() && StartInterval() == io::Duration::zero())
    record().mutable_task()->mutable_health_check()->set_delay_seconds(0);
}

CommandTask::~CommandTask() = default;

TaskStatus CommandTask::LastStatus() const {
  return task().statuses.empty() ? TaskStatus() : *task().statuses.back();
}

// -----------------------------------------------------------------------------
// The beginning

void CommandTask::Begin() {
  if (owner_.state != Executor::State::kRegistering) return;
  owner_.state = Executor::State::kRunning;
  owner_.queue.clear();
  task().phase = Task::Phase::kLaunched;
  runner().Start();
}

void CommandTask::Restore(const TaskRecord& saved, bool exited) {
  // The previous agent may have seen the exit, and deleted the sandbox.
  owner_.state = exited && !service_ ? Executor::State::kTerminating
                                     : Executor::State::kRunning;
  restored_ = true;
  exited_ = exited;
  record().set_signalled(saved.signalled());
  record().set_abandoned(saved.abandoned());
  if (service_ && saved.has_process())
    *record().mutable_process() = saved.process();
  // The checkpoint may be ahead of the record, or the record may be lost.
  TaskProgress progress = saved.progress();
  if (Mutated(NamedBug("agent.stand_in_kill_forgotten"))) progress.clear_kill();
  const TaskStatus last = LastStatus();
  const int64_t now =
      context_.environment.clock().Now().time_since_epoch().count();
  if (task().state == mesos::v1::TASK_RUNNING && !progress.has_start_time()) {
    progress.set_start_time(now);
    if (last.has_healthy()) progress.set_healthy(last.healthy());
  }
  if (task().state == mesos::v1::TASK_KILLING && !progress.has_kill()) {
    progress.mutable_kill()->set_start_time(now);
    progress.mutable_kill()->set_grace_ns(runner().Grace().count());
    const int64_t limit = task().info.max_completion_time().nanoseconds();
    progress.mutable_kill()->set_timed_out(
        limit > 0 && progress.has_start_time() &&
        now - progress.start_time() >= limit);
  }
  runner().Restore(std::move(progress));
}

void CommandTask::Resume() {
  if (exited_ || runner().ended() || !std::exchange(restored_, false)) return;
  UseImageHealth();
  runner().Resume();
  if (!record().abandoned()) runner().CatchUp(LastStatus());
  OnStarted();
  // The previous agent has reported these. A failure means that it has ended.
  context_.containerizer.Statistics(container_id(), &oom_kills_).IgnoreError();
  if (service_) runner().Announce();  // Its last report may have been lost.
  Save();  // The previous agent may have died before it wrote the record.
}

void CommandTask::OnStarted() {
  if (runner().ended()) return;
  restored_ = false;
  oom_kills_ = 0;
  UseImageHealth();
  PrepareStandIn();
  listener()->OnStarted();
  // Clients are waiting for a service that has crashed.
  if (service_ && service_->was_restarted() && task().info.has_health_check())
    record().mutable_task()->mutable_health_check()->set_delay_seconds(0);
  if (service_) service_->OnStarted();
  if (!std::exchange(needs_stand_in_, true)) context_.stand_in.AddTask();
}

void CommandTask::UseImageHealth() {
  const auto* launch = context_.containerizer.Find(container_id());
  if (launch == nullptr || launch->image_health == nullptr) return;
  *record().mutable_task()->mutable_health_check() =
      CombineChecks(*launch->image_health, task().info.health_check());
  if (service_ && !launch->image_health->command().has_value())
    service_->NoteLackOfCheck();
}

bool CommandTask::ProbesOftenAtStart() const {
  return launch_spec::UsesImageHealth(task().info) || service_ != nullptr;
}

// A service's delay is its `start_interval`. Only one above Docker's default
// asks for fewer probes.
io::Duration CommandTask::StartInterval() const {
  const io::Duration delay =
      executor::FromSeconds(task().info.health_check().delay_seconds());
  const bool applies = service_ && !service_->was_restarted() &&
                       delay > executor::StartPhase::kMaxPause;
  return applies ? delay : io::Duration::zero();
}

void CommandTask::PrepareStandIn() {
  const TaskInfo& info = task().info;
  if ((info.has_health_check() || info.has_check()) &&
      !api::NeedsOwnContainer(info)) {
    *record().mutable_surroundings() =
        SurroundingsOf(*context_.containerizer.Find(container_id()));
  }
}

// -----------------------------------------------------------------------------
// Services

bool CommandTask::OnProcessExited(const Termination& termination) {
  // Any other task gets this call during a slow cleanup, which Marathon must
  // not count as uptime. Other frameworks expect only the terminal update.
  if (!service_) {
    if (owner_.state == Executor::State::kRunning && !restored_ &&
        !runner().ended() && !runner().killing() &&
        BelongsToMarathon(task().info))
      runner().SetDown(executor::ExitText(termination.wait_status));
    return false;
  }
  if (listener() == nullptr || runner().killing()) {
    service_->Cancel();
    return false;
  }
  if (restored_ && termination.wait_status.has_value()) listener()->OnStarted();
  if (!service_->OnExited(termination)) return false;
  restored_ = exited_ = false;
  return true;
}

void CommandTask::OnOomKills(uint64_t count) {
  const auto* launch = context_.containerizer.Find(container_id());
  if (count <= oom_kills_ || restored_ || !launch->isolation.survives_oom_kill)
    return;
  const uint64_t added = count - std::exchange(oom_kills_, count);
  announces_oom_kill_ = true;
  runner().Announce(absl::StrCat(
      "The kernel killed ",
      added == 1 ? "a process" : absl::StrCat(added, " processes"),
      " for lack of memory, and the container goes on; raise its memory limit, "
      "or free memory on the host"));
  announces_oom_kill_ = false;
}

// A backup must not find a writer that it has not frozen.
bool CommandTask::Restart() {
  if (IsPaused()) return false;
  context_.containerizer.Restart(container_id(), [this] {
    owner_.pid =
        context_.containerizer.Find(container_id())->status.executor_pid();
    OnStarted();
  });
  return true;
}

bool CommandTask::HandleUnhealthy(const std::string& message) {
  return service_ && service_->OnUnhealthy(message);
}

bool CommandTask::OnMessage(const std::string& data) {
  launch_spec::RestartRule rule;
  if (!service_ || !rule.ParseFromString(data)) return false;
  service_->SetRule(rule);
  return true;
}

std::unique_ptr<Probe> CommandTask::RunHook(const launch_spec::Hook& hook,
                                            Probe::Done done) {
  CommandInfo command;
  command.set_shell(false);
  std::vector<std::string> words(hook.command().begin(), hook.command().end());
  if (words.empty() || hook.has_user() || hook.has_working_dir() ||
      !hook.environment().empty()) {
    words = launch_spec::EncodeExec(
        {.user = hook.user(),
         .directory = hook.working_dir(),
         .variables = {hook.environment().begin(), hook.environment().end()},
         .arguments = words});
  }
  command.set_value(words.front());
  command.mutable_arguments()->Add(words.begin(), words.end());
  auto config = SessionConfig(std::move(command), /*network_only=*/false);
  return NewCheckProbe(context_.environment, context_.containerizer,
                       context_.consoles, std::move(config), std::move(done));
}

// -----------------------------------------------------------------------------
// The end

void CommandTask::OnLaunchFailed(const absl::Status& why) {
  if (listener() == nullptr || owner_.cause.has_value()) return;
  listener()->OnLaunchFailed(why);
}

void CommandTask::OnExited(const Termination& termination) {
  if (record().abandoned() && !owner_.cause.has_value()) {
    owner_.cause = Executor::Cause{
        TaskStatus::REASON_EXECUTOR_TERMINATED,
        "The task was killed because its agent was down for longer than "
        "--recovery_timeout"};
  }
  // The previous agent may have died just before it let the command start.
  if (restored_ && !termination.wait_status.has_value() &&
      !owner_.cause.has_value() && !runner().progress().has_start_time()) {
    owner_.cause = Executor::Cause{.reason = TaskStatus::REASON_AGENT_RESTARTED,
                                   .message = termination.message,
                                   .state = mesos::v1::TASK_GONE};
  }
  if (listener() == nullptr || owner_.cause.has_value()) return;
  if (std::exchange(restored_, false)) {
    runner().CatchUp(LastStatus());
    // Only a command that has started has a status.
    if (termination.wait_status.has_value()) listener()->OnStarted();
  }
  listener()->OnExited(
      {.wait_status = termination.wait_status, .message = termination.message});
}

void CommandTask::Kill(const mesos::v1::KillPolicy& policy) {
  if (!exited_ || service_)
    runner().Kill(executor::GraceOf(policy, runner().Grace()));
}

void CommandTask::ShutDown(io::Duration grace_period) {
  if (!exited_ || service_) runner().ShutDown(grace_period);
}

void CommandTask::Signal() {
  if (service_ && service_->OnKill()) return;
  // The call may end this task.
  const std::string id = container_id();
  const absl::Status sent = context_.containerizer.Kill(id, SIGTERM);
  LOG_IF(WARNING, !sent.ok() && !absl::IsNotFound(sent))
      << "failed to signal container " << id << ": " << sent;
}

void CommandTask::Destroy() { context_.containerizer.Destroy(container_id()); }

bool CommandTask::HasExited() const {
  return !std::ranges::binary_search(context_.containerizer.Running(),
                                     container_id());
}

void CommandTask::Stop() {
  runner().Stop();
  if (service_) service_->Cancel();
  retry_.Cancel();
  if (std::exchange(needs_stand_in_, false)) context_.stand_in.RemoveTask();
}

void CommandTask::Release() {
  context_.environment.containers().Destroy(container_id());
  context_.records.Remove(container_id());
}

// -----------------------------------------------------------------------------
// Checks and updates

std::unique_ptr<Probe> CommandTask::RunCommand(const CommandInfo& command,
                                               Probe::Done done) {
  if (!command.has_value() && launch_spec::UsesImageHealth(task().info))
    return NewPassingProbe(context_.environment.clock(), std::move(done));
  return RunInside(command, /*network_only=*/false, std::move(done));
}

std::unique_ptr<Probe> CommandTask::RunInNetwork(const CommandInfo& command,
                                                 Probe::Done done) {
  return RunInside(command, /*network_only=*/true, std::move(done));
}

std::unique_ptr<Probe> CommandTask::ProbePort(uint16_t port,
                                              const std::string& http_path,
                                              Probe::Done done) {
  if (!record().has_own_network()) {
    return RecordedTask::ProbePort(port, http_path, std::move(done));
  }
  return ProbePortInside(context_.options.launcher_dir + "/mesos-executor",
                         port, http_path, std::move(done));
}

std::unique_ptr<Probe> CommandTask::RunInside(CommandInfo command,
                                              bool network_only,
                                              Probe::Done done) {
  return NewCheckProbe(
      context_.environment, context_.containerizer, context_.consoles,
      SessionConfig(std::move(command), network_only), std::move(done));
}

absl::StatusOr<ContainerConfig> CommandTask::SessionConfig(CommandInfo command,
                                                           bool network_only) {
  // A check runs as its task's user, and leaves the sandbox as it is.
  command.clear_user();
  command.clear_uris();
  NestedRequest request{
      .id = absl::StrCat(container_id(), ".check-",
                         context_.environment.random().Uuid()),
      .session = true,
      .network_only = network_only};
  *request.call.mutable_command() = std::move(command);
  return MakeNestedConfig(request, *context_.containerizer.Find(container_id()),
                          owner_, context_.options.advertise.ip);
}

void CommandTask::SendUpdate(TaskStatus status) {
  status.set_uuid(context_.environment.random().UuidBytes());
  status.set_source(TaskStatus::SOURCE_EXECUTOR);
  if (std::exchange(announces_oom_kill_, false))
    status.set_reason(TaskStatus::REASON_CONTAINER_LIMITATION_MEMORY);
  if (service_) {
    service_->OnUpdate(status, record().task().has_health_check());
  } else if (runner().progress().down() && !runner().ended()) {
    launch_spec::ProcessReport report;
    report.set_state(launch_spec::ProcessReport::DOWN);
    report.set_message(status.message());
    launch_spec::SetProcessReport(report, status);
  }
  retry_.Cancel();
  refused_ = !context_.update(owner_, status).ok();
  if (!refused_) return;
  retry_ = context_.environment.clock().RunAfter(
      kUpdateRetryInterval,
      [this, status = std::move(status)] { Retry(status); });
}

void CommandTask::Retry(TaskStatus status) {
  SendUpdate(std::move(status));
  runner().OnAcknowledged();
}

}  // namespace quorate::agent
