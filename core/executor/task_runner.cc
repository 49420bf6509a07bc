#include "core/executor/task_runner.h"

#include <glog/logging.h>
#include <sys/wait.h>

#include <algorithm>
#include <cstring>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/api/task_validation.h"
#include "core/base/logging.h"

namespace quorate::executor {
namespace {

using mesos::v1::TaskState;
using mesos::v1::TaskStatus;

// Between SIGTERM and SIGKILL, unless a kill policy says otherwise.
constexpr io::Duration kDefaultGrace = std::chrono::seconds(3);
// Longer durations could overflow a point in time.
constexpr io::Duration kMaxDuration = std::chrono::hours(24 * 3650);

io::Duration ToDuration(const mesos::v1::DurationInfo& duration) {
  return std::min(io::Duration(duration.nanoseconds()), kMaxDuration);
}

std::string SignalText(int signal) {
  const char* text = sigdescr_np(signal);
  return text != nullptr ? text : absl::StrCat("signal ", signal);
}

std::string ExitText(const std::optional<int>& wait_status) {
  if (!wait_status.has_value()) {
    return "Command terminated with unknown status";
  }
  if (WIFEXITED(*wait_status)) {
    return absl::StrCat("Command exited with status ",
                        WEXITSTATUS(*wait_status));
  }
  return absl::StrCat("Command terminated with signal ",
                      SignalText(WTERMSIG(*wait_status)));
}

}  // namespace

io::Duration GraceOf(const mesos::v1::KillPolicy& policy,
                     io::Duration otherwise) {
  return policy.has_grace_period() ? ToDuration(policy.grace_period())
                                   : otherwise;
}

TaskRunner::TaskRunner(const ContainerContext& context, AgentClient& client,
                       mesos::v1::TaskInfo task, Options options)
    : clock_(context.environment.clock()),
      client_(client),
      task_(std::move(task)),
      options_(std::move(options)),
      container_(options_.nested ? NewNestedContainer(context, task_)
                                 : NewLocalContainer(context, task_)),
      checks_(clock_, task_, *container_, this) {}

io::Duration TaskRunner::Grace(io::Duration otherwise) const {
  return GraceOf(task_.kill_policy(), otherwise);
}

io::Duration TaskRunner::Grace() const { return Grace(kDefaultGrace); }

void TaskRunner::Start() {
  client_.AddTask(task_);
  client_.SendUpdate(MakeStatus(mesos::v1::TASK_STARTING));
  absl::Status valid = TaskChecks::Validate(task_);
  if (valid.ok())
    valid = api::ValidateCommand(task_.command(), task_.container());
  if (valid.ok()) return container_->Launch(this);
  // Later, as every other failure: the rest of a group has yet to start.
  timer_ = clock_.RunAfter(io::Duration::zero(),
                           [this, valid] { OnLaunchFailed(valid); });
  invalid_ = true;
}

void TaskRunner::OnLaunchFailed(const absl::Status& why) {
  TaskStatus status;
  if (phase_ == Phase::kKilling) {
    status = MakeStatus(mesos::v1::TASK_KILLED,
                        kill_cause_ + "Killed before the command started");
    status.set_reason(TaskStatus::REASON_TASK_KILLED_DURING_LAUNCH);
  } else {
    status = MakeStatus(
        mesos::v1::TASK_FAILED,
        absl::StrCat("Failed to launch the command: ", why.message()));
    status.set_reason(TaskStatus::REASON_CONTAINER_LAUNCH_FAILED);
  }
  End(std::move(status));
}

void TaskRunner::OnStarted() {
  if (phase_ != Phase::kLaunching) return;
  phase_ = Phase::kRunning;
  client_.SendUpdate(MakeStatus(mesos::v1::TASK_RUNNING));
  checks_.Start();
  const io::Duration limit = ToDuration(task_.max_completion_time());
  if (limit <= io::Duration::zero()) return;
  timer_ = clock_.RunAfter(limit, [this] {
    timed_out_ = true;
    Kill(Grace());
  });
}

void TaskRunner::OnExited(const TaskExit& exit) {
  checks_.Stop();
  TaskStatus status = MakeStatus(
      mesos::v1::TASK_FAILED,
      kill_cause_ +
          (exit.message.empty() ? ExitText(exit.wait_status) : exit.message));
  if (timed_out_) {
    status.set_reason(TaskStatus::REASON_MAX_COMPLETION_TIME_REACHED);
  } else if (phase_ == Phase::kKilling) {
    status.set_state(mesos::v1::TASK_KILLED);
  } else if (exit.reason.has_value()) {
    status.set_reason(*exit.reason);
    if (exit.limitation) *status.mutable_limitation() = *exit.limitation;
  } else if (exit.wait_status == 0) {
    status.set_state(mesos::v1::TASK_FINISHED);
  }
  End(std::move(status));
}

void TaskRunner::OnCheckChanged(TaskStatus::Reason reason,
                                const std::string& message) {
  held_ = MakeStatus(mesos::v1::TASK_RUNNING, message);
  held_->set_reason(reason);
  OnAcknowledged();
}

void TaskRunner::OnAcknowledged() {
  if (!held_.has_value() || client_.HasUnacknowledged(id())) return;
  client_.SendUpdate(*std::exchange(held_, std::nullopt));
}

void TaskRunner::OnUnhealthy(const std::string& message) {
  unhealthy_ = true;
  Kill(Grace(), message);
}

void TaskRunner::Kill(io::Duration grace, const std::string& cause) {
  if (phase_ == Phase::kEnded || invalid_) return;
  if (phase_ != Phase::kKilling) {
    phase_ = Phase::kKilling;
    kill_started_ = clock_.Now();
    if (!cause.empty()) kill_cause_ = cause + ". ";
    checks_.Stop();
    held_.reset();
    if (options_.sends_killing) {
      client_.SendUpdate(MakeStatus(mesos::v1::TASK_KILLING, cause));
    }
    container_->Terminate();
  }
  timer_ = clock_.RunAfter(kill_started_ + grace - clock_.Now(),
                           [this] { container_->Destroy(); });
}

TaskStatus TaskRunner::MakeStatus(TaskState state,
                                  const std::string& message) const {
  TaskStatus status;
  *status.mutable_task_id() = task_.task_id();
  status.set_state(state);
  if (!message.empty()) status.set_message(message);
  checks_.Describe(&status);
  if (unhealthy_) status.set_healthy(false);
  if (const mesos::v1::ContainerID* id = container_->nested_id()) {
    *status.mutable_container_status()->mutable_container_id() = *id;
  }
  return status;
}

void TaskRunner::End(TaskStatus status) {
  const TaskState state = status.state();
  LOG_IF(INFO, LogsInfo()) << "task '" << id() << "' is "
                           << TaskState_Name(state) << ": " << status.message();
  phase_ = Phase::kEnded;
  timer_.Cancel();
  held_.reset();
  client_.SendUpdate(std::move(status));
  options_.on_ended(state);
}

}  // namespace quorate::executor
