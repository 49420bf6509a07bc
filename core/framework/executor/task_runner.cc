#include "core/framework/executor/task_runner.h"

#include <glog/logging.h>
#include <sys/wait.h>

#include <algorithm>
#include <cstring>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/http/timeout.h"
#include "core/base/logging.h"
#include "core/protocol/api/task_validation.h"
#include "core/protocol/launch_spec/exit_status.h"
#include "io/status_macros.h"

namespace quorate::executor {
namespace {

using mesos::v1::TaskState;
using mesos::v1::TaskStatus;

// Between SIGTERM and SIGKILL, unless a kill policy says otherwise.
constexpr io::Duration kDefaultGrace = std::chrono::seconds(3);
// The part of the shutdown grace period that the executor keeps for itself.
constexpr io::Duration kShutdownReserve = std::chrono::milliseconds(1100);
// A stall that ends just after a time limit does not make its timer late.
constexpr io::Duration kTimeToReadExit = std::chrono::milliseconds(20);
// Longer durations could overflow a point in time.
constexpr io::Duration kMaxDuration = std::chrono::hours(24 * 3650);

io::Duration ToDuration(const mesos::v1::DurationInfo& duration) {
  return std::min(io::Duration(duration.nanoseconds()), kMaxDuration);
}

int64_t Nanoseconds(io::Instant time) {
  return time.time_since_epoch().count();
}

std::string SignalText(int signal) {
  const char* text = sigdescr_np(signal);
  return text != nullptr ? text : absl::StrCat("signal ", signal);
}

// The beginning of the message of a terminal update.
std::string Preface(const TaskProgress& progress) {
  const std::string& cause = progress.kill().cause();
  return cause.empty() ? "" : cause + ". ";
}

}  // namespace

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

io::Duration GraceOf(const mesos::v1::KillPolicy& policy,
                     io::Duration otherwise) {
  return policy.has_grace_period() ? ToDuration(policy.grace_period())
                                   : otherwise;
}

bool WantsKilling(const mesos::v1::FrameworkInfo& framework) {
  return std::ranges::any_of(framework.capabilities(), [](const auto& each) {
    return each.type() ==
           mesos::v1::FrameworkInfo::Capability::TASK_KILLING_STATE;
  });
}

absl::Status TaskRunner::Validate(const mesos::v1::TaskInfo& task) {
  RETURN_IF_ERROR(TaskChecks::Validate(task));
  return api::ValidateCommand(task.command(), task.container());
}

TaskRunner::TaskRunner(io::Clock& clock, const mesos::v1::TaskInfo& task,
                       TaskContainer& container, UpdateSink& updates,
                       Options options)
    : clock_(clock),
      task_(task),
      container_(container),
      updates_(updates),
      options_(std::move(options)),
      checks_(clock, task, container, this) {}

io::Duration TaskRunner::Grace(io::Duration otherwise) const {
  return GraceOf(task_.kill_policy(), otherwise);
}

io::Duration TaskRunner::Grace() const { return Grace(kDefaultGrace); }

void TaskRunner::Start(const absl::Status& valid) {
  updates_.SendUpdate(MakeStatus(mesos::v1::TASK_STARTING));
  if (valid.ok()) return container_.Launch(this);
  // Later, as every other failure: the rest of a group has yet to start.
  timer_ = clock_.RunAfter(io::Duration::zero(),
                           [this, valid] { OnLaunchFailed(valid); });
  invalid_ = true;
}

void TaskRunner::Restore(TaskProgress progress) {
  progress_ = std::move(progress);
  if (progress_.has_start_time()) phase_ = Phase::kRunning;
  if (progress_.has_kill()) phase_ = Phase::kKilling;
  container_.Launch(this);
}

void TaskRunner::Resume() {
  if (phase_ == Phase::kRunning && !progress_.down()) checks_.Start(progress_);
  if (phase_ == Phase::kKilling) container_.Terminate();
  ArmTimer();
}

void TaskRunner::CatchUp(const TaskStatus& last) {
  const TaskState state =
      last.has_state() ? last.state() : mesos::v1::TASK_STAGING;
  if (state == mesos::v1::TASK_KILLING) return;
  if (state == mesos::v1::TASK_STAGING) {
    updates_.SendUpdate(MakeStatus(mesos::v1::TASK_STARTING));
  }
  TaskStatus now = MakeStatus(mesos::v1::TASK_RUNNING);
  if (now.has_healthy() &&
      (!last.has_healthy() || last.healthy() != now.healthy())) {
    now.set_reason(TaskStatus::REASON_TASK_HEALTH_CHECK_STATUS_UPDATED);
  } else if (phase_ == Phase::kRunning && last.has_check_status() &&
             last.check_status().SerializeAsString() !=
                 now.check_status().SerializeAsString()) {
    now.set_reason(TaskStatus::REASON_TASK_CHECK_STATUS_UPDATED);
  }
  if (now.has_reason() && !progress_.check_message().empty()) {
    now.set_message(progress_.check_message());
  }
  if (progress_.has_start_time() &&
      (state != mesos::v1::TASK_RUNNING || now.has_reason())) {
    updates_.SendUpdate(std::move(now));
  }
  if (phase_ == Phase::kKilling && options_.sends_killing) {
    updates_.SendUpdate(
        MakeStatus(mesos::v1::TASK_KILLING, progress_.kill().cause()));
  }
}

void TaskRunner::SetDown(const std::string& message) {
  checks_.Stop();
  progress_.set_down(true);
  Announce(message);
}

void TaskRunner::SetUp() {
  if (phase_ != Phase::kRunning) return;
  progress_.Clear();
  progress_.set_start_time(Nanoseconds(clock_.Now()));
  Announce();
  Resume();
}

void TaskRunner::Announce(const std::string& message) {
  if (phase_ != Phase::kRunning) return;
  held_.reset();
  NoteProgress();
  updates_.SendUpdate(MakeStatus(mesos::v1::TASK_RUNNING, message));
}

void TaskRunner::NoteProgress() {
  if (options_.on_progress != nullptr) options_.on_progress();
}

void TaskRunner::ArmTimer() {
  const int64_t now = Nanoseconds(clock_.Now());
  if (phase_ == Phase::kKilling) {
    const TaskProgress::Kill& kill = progress_.kill();
    timer_ =
        clock_.RunAfter(io::Duration(kill.start_time() - now + kill.grace_ns()),
                        [this] { container_.Destroy(); });
    return;
  }
  const io::Duration limit = ToDuration(task_.max_completion_time());
  if (phase_ != Phase::kRunning || limit <= io::Duration::zero()) return;
  const auto expire = [this] {
    if (container_.HasExited()) return;
    progress_.mutable_kill()->set_timed_out(true);
    Kill(Grace());
  };
  http::StartTimeout(
      clock_, limit + io::Duration(progress_.start_time() - now), timer_,
      [this, expire] { timer_ = clock_.RunAfter(kTimeToReadExit, expire); });
}

void TaskRunner::OnLaunchFailed(const absl::Status& why) {
  TaskStatus status;
  if (phase_ == Phase::kKilling) {
    status =
        MakeStatus(mesos::v1::TASK_KILLED,
                   Preface(progress_) + "Killed before the command started");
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
  updates_.SendUpdate(MakeStatus(mesos::v1::TASK_RUNNING));
  progress_.set_start_time(Nanoseconds(clock_.Now()));
  NoteProgress();
  Resume();
}

void TaskRunner::OnExited(const TaskExit& exit) {
  checks_.Stop();
  TaskStatus status = MakeStatus(
      mesos::v1::TASK_FAILED,
      Preface(progress_) +
          (exit.message.empty() ? ExitText(exit.wait_status) : exit.message));
  if (progress_.kill().timed_out()) {
    status.set_reason(TaskStatus::REASON_MAX_COMPLETION_TIME_REACHED);
  } else if (phase_ == Phase::kKilling) {
    status.set_state(mesos::v1::TASK_KILLED);
  } else if (exit.reason.has_value()) {
    status.set_reason(*exit.reason);
    if (exit.limitation) *status.mutable_limitation() = *exit.limitation;
  } else if (exit.wait_status == 0) {
    status.set_state(mesos::v1::TASK_FINISHED);
  } else if (exit.wait_status && WIFEXITED(*exit.wait_status)) {
    mesos::v1::Label& label = *status.mutable_labels()->add_labels();
    label.set_key(launch_spec::kExitStatusLabel);
    label.set_value(absl::StrCat(WEXITSTATUS(*exit.wait_status)));
  }
  End(std::move(status));
}

void TaskRunner::OnCheckChanged(TaskStatus::Reason reason,
                                const std::string& message) {
  held_ = MakeStatus(mesos::v1::TASK_RUNNING, message);
  held_->set_reason(reason);
  checks_.Describe(&progress_);
  progress_.set_check_message(message);
  NoteProgress();
  OnAcknowledged();
}

void TaskRunner::OnAcknowledged() {
  if (!held_.has_value() || updates_.HasUnacknowledged(id())) return;
  updates_.SendUpdate(*std::exchange(held_, std::nullopt));
}

void TaskRunner::OnUnhealthy(const std::string& message) {
  if (container_.HandleUnhealthy(message)) return;
  progress_.mutable_kill()->set_unhealthy(true);
  Kill(Grace(), message);
}

void TaskRunner::Kill(io::Duration grace, const std::string& cause) {
  if (phase_ == Phase::kEnded || invalid_) return;
  TaskProgress::Kill& kill = *progress_.mutable_kill();
  kill.set_grace_ns(std::max(grace, io::Duration::zero()).count());
  if (phase_ == Phase::kKilling) {
    NoteProgress();
  } else {
    phase_ = Phase::kKilling;
    kill.set_start_time(Nanoseconds(clock_.Now()));
    kill.set_cause(cause);
    checks_.Stop();
    held_.reset();
    if (options_.sends_killing) {
      updates_.SendUpdate(MakeStatus(mesos::v1::TASK_KILLING, cause));
    }
    container_.Terminate();
  }
  ArmTimer();
}

void TaskRunner::ShutDown(io::Duration period) {
  // The agent extends its own deadline for a task with a longer kill policy.
  Kill(Grace(period - kShutdownReserve));
}

TaskStatus TaskRunner::MakeStatus(TaskState state,
                                  const std::string& message) const {
  TaskStatus status;
  *status.mutable_task_id() = task_.task_id();
  status.set_state(state);
  if (!message.empty()) status.set_message(message);
  checks_.Describe(&status);
  if (progress_.kill().unhealthy() ||
      (progress_.down() && state == mesos::v1::TASK_RUNNING))
    status.set_healthy(false);
  if (const mesos::v1::ContainerID* id = container_.nested_id()) {
    *status.mutable_container_status()->mutable_container_id() = *id;
  }
  return status;
}

void TaskRunner::Stop() {
  phase_ = Phase::kEnded;
  checks_.Stop();
  timer_.Cancel();
  held_.reset();
}

void TaskRunner::End(TaskStatus status) {
  const TaskState state = status.state();
  LOG_IF(INFO, LogsInfo()) << "task '" << id() << "' is "
                           << TaskState_Name(state) << ": " << status.message();
  Stop();
  updates_.SendUpdate(std::move(status));
  if (options_.on_ended != nullptr) options_.on_ended(state);
}

}  // namespace quorate::executor
