#include "core/agent/command_tasks/service_process.h"

#include <glog/logging.h>

#include <algorithm>
#include <csignal>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"

namespace quorate::agent {
namespace {

using launch_spec::ServiceSettings;

// These three are Docker's.
constexpr io::Duration kFirstRestartDelay = std::chrono::milliseconds(100);
constexpr io::Duration kMaxRestartDelay = std::chrono::minutes(1);
constexpr io::Duration kUptimeThatResetsDelay = std::chrono::seconds(10);
constexpr io::Duration kUptimeThatResetsFailures = std::chrono::minutes(10);

std::string HookFailure(const char* kind, int index,
                        const executor::ProbeResult& result) {
  const std::string output =
      absl::CHexEscape(absl::StripAsciiWhitespace(result.output));
  return absl::StrCat("The ", kind, " hook ", index + 1,
                      result.code
                          ? absl::StrCat(" exited with status ", *result.code)
                          : " failed: " + result.error,
                      output.empty() ? "" : ": ", output);
}

}  // namespace

ServiceProcess::ServiceProcess(Context context, ServiceSettings settings)
    : context_(std::move(context)),
      settings_(std::move(settings)),
      clock_(context_.environment.clock()),
      runner_(context_.runner),
      record_(context_.record) {
  *report().mutable_rule() = settings_.restart();
  report().set_state(StateAfterStart());
}

ServiceProcess::Report::State ServiceProcess::StateAfterStart() const {
  return record_.hooks_done() < settings_.hooks().post_start_size()
             ? Report::IN_HOOK
             : Report::UP;
}

void ServiceProcess::Cancel() {
  hook_.reset();
  timer_.Cancel();
}

void ServiceProcess::SetRule(const launch_spec::RestartRule& rule) {
  *report().mutable_rule() = rule;
  runner_.Announce();
}

void ServiceProcess::OnUpdate(mesos::v1::TaskStatus& status,
                              bool has_health_check) {
  launch_spec::SetProcessReport(report(), status);
  if (status.state() != mesos::v1::TASK_RUNNING) return;
  if (status.healthy() && !record_.was_healthy()) {
    record_.set_was_healthy(true);
    context_.save();
  }
  // Other hosts avoid an unhealthy process even while no Marathon leads.
  const bool serving =
      report().state() != Report::DOWN &&
      (status.has_healthy() ? status.healthy() : serving_ || !has_health_check);
  if (std::exchange(serving_, serving) != serving)
    context_.containerizer.SetServing(context_.container_id, serving);
}

// -----------------------------------------------------------------------------
// The start

void ServiceProcess::OnStarted() {
  running_ = true;
  // The previous agent had begun a stop.
  if (record_.in_pre_stop() || record_.stopping_unhealthy())
    return SendStopSignal();
  if (runner_.killing()) return;
  if (report().state() == Report::DOWN) {
    record_.clear_restart_due();
    record_.clear_was_healthy();
    report().set_state(StateAfterStart());
    runner_.SetUp();
  }
  RunPostStart();
}

// As in Docker, a hook that has passed does not run again after a crash.
void ServiceProcess::RunPostStart() {
  if (StateAfterStart() == Report::UP) return;
  hook_ =
      context_.run_hook(settings_.hooks().post_start(record_.hooks_done()),
                        std::bind_front(&ServiceProcess::OnPostStart, this));
}

// A failed hook does not stop the process, which may be initializing its data.
void ServiceProcess::OnPostStart(const executor::ProbeResult& result) {
  if (result.code == 0) {
    record_.set_hooks_done(record_.hooks_done() + 1);
    report().set_state(StateAfterStart());
    runner_.Announce();
    return RunPostStart();
  }
  timer_ = clock_.RunAfter(hook_retry_.Next(), [this] { RunPostStart(); });
  if (result.inconclusive || report().state() == Report::HOOK_FAILED) return;
  report().set_state(Report::HOOK_FAILED);
  report().set_message(HookFailure("post_start", record_.hooks_done(), result));
  runner_.Announce(report().message());
}

// -----------------------------------------------------------------------------
// The exit

io::Duration ServiceProcess::Uptime() const {
  return clock_.Now() -
         io::Instant(io::Duration(runner_.progress().start_time()));
}

uint32_t ServiceProcess::FailuresInARow() const {
  return Uptime() < kUptimeThatResetsFailures ? report().failures() : 0;
}

bool ServiceProcess::MayFailAgain() const {
  const uint32_t limit = report().rule().max_failures();
  return limit == 0 || FailuresInARow() + 1 < limit;
}

bool ServiceProcess::OnExited(const Termination& end) {
  Cancel();
  running_ = false;
  if (runner_.killing() || !runner_.progress().has_start_time()) return false;
  // The previous agent may have counted this exit.
  record_.set_restart_due(record_.restart_due() || CountExit(end));
  record_.clear_in_pre_stop();
  record_.clear_stopping_unhealthy();
  // A final exit is reported too, because the end of the task has to wait for
  // the cleanup.
  report().set_state(Report::DOWN);
  runner_.SetDown(report().message());
  if (record_.restart_due()) RestartAfter(io::Duration(record_.delay_ns()));
  return record_.restart_due();
}

bool ServiceProcess::CountExit(const Termination& end) {
  Report::Exit exit = Report::UNHEALTHY;
  if (!record_.stopping_unhealthy()) {
    exit = end.wait_status == 0 ? Report::SUCCEEDED : Report::FAILED;
    if (end.limitation) exit = Report::OUT_OF_MEMORY;
    report().set_message(end.message.empty()
                             ? executor::ExitText(end.wait_status)
                             : end.message);
    if (exit == Report::SUCCEEDED ? report().rule().only_on_failure()
                                  : !MayFailAgain())
      return false;
  }
  report().set_last_exit(exit);
  report().set_restarts(report().restarts() + 1);
  report().set_failures(exit == Report::SUCCEEDED ? 0 : FailuresInARow() + 1);
  // The delay only slows a crash loop, so a process that has lasted gets none.
  const io::Duration backoff =
      Uptime() < kUptimeThatResetsDelay
          ? std::clamp(io::Duration(2 * record_.delay_ns()), kFirstRestartDelay,
                       kMaxRestartDelay)
          : io::Duration::zero();
  const io::Duration least =
      std::chrono::milliseconds(report().rule().min_delay_ms());
  record_.set_delay_ns(std::max(least, backoff).count());
  LOG(INFO) << "restarting task '" << runner_.id()
            << "': " << report().message();
  return true;
}

void ServiceProcess::RestartAfter(io::Duration delay) {
  timer_ = clock_.RunAfter(delay, [this] {
    if (!runner_.killing() && !context_.restart())
      RestartAfter(kFirstRestartDelay);
  });
}

// -----------------------------------------------------------------------------
// A stop

bool ServiceProcess::OnUnhealthy(const std::string& message) {
  const ServiceSettings::OnUnhealthy action = settings_.on_unhealthy();
  if (action == ServiceSettings::LEAVE_RUNNING ||
      report().rule().max_failures() == 1 ||
      (action == ServiceSettings::RESTART_IF_IT_WAS_HEALTHY &&
       !record_.was_healthy()))
    return true;
  if (!MayFailAgain()) return false;
  record_.set_stopping_unhealthy(true);
  report().set_state(Report::DOWN);
  report().set_message(message);
  runner_.SetDown(message);
  Stop();
  return true;
}

bool ServiceProcess::OnKill() {
  if (running_ && record_.stopping_unhealthy()) return true;
  Cancel();
  if (!running_ || settings_.hooks().pre_stop().empty()) return false;
  Stop();
  return true;
}

void ServiceProcess::Stop() {
  record_.set_in_pre_stop(true);
  context_.save();
  timer_ = clock_.RunAfter(StopStepTime(), [this] {
    LOG(WARNING) << "the pre_stop hooks of task '" << runner_.id()
                 << "' have timed out";
    SendStopSignal();
  });
  RunPreStop(0);
}

void ServiceProcess::RunPreStop(int index) {
  if (index == settings_.hooks().pre_stop_size()) return SendStopSignal();
  hook_ = context_.run_hook(settings_.hooks().pre_stop(index),
                            [this, index](const executor::ProbeResult& result) {
                              LOG_IF(WARNING, result.code != 0)
                                  << "task '" << runner_.id() << "': "
                                  << HookFailure("pre_stop", index, result);
                              RunPreStop(index + 1);
                            });
}

void ServiceProcess::SendStopSignal() {
  hook_.reset();
  record_.clear_in_pre_stop();
  context_.save();
  io::Containers& containers = context_.environment.containers();
  WarnUnlessSent(containers.Terminate(context_.container_id));
  timer_ = clock_.RunAfter(StopStepTime(), [this, &containers] {
    WarnUnlessSent(containers.Signal(context_.container_id, SIGKILL));
  });
}

// The hooks get this much time, and then the process gets it again.
io::Duration ServiceProcess::StopStepTime() const {
  const io::Duration grace =
      runner_.killing() ? io::Duration(runner_.progress().kill().grace_ns())
                        : runner_.Grace();
  return settings_.hooks().pre_stop().empty() ? grace : grace / 2;
}

void ServiceProcess::WarnUnlessSent(const absl::Status& sent) const {
  LOG_IF(WARNING, !sent.ok() && !absl::IsNotFound(sent))
      << "failed to signal container " << context_.container_id << ": " << sent;
}

}  // namespace quorate::agent
