#include "core/framework/executor/task_checks.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "core/protocol/api/task_validation.h"
#include "core/protocol/launch_spec/image_health.h"

namespace quorate::executor {
namespace {

using mesos::v1::CheckInfo;
using mesos::v1::CheckStatusInfo;
using mesos::v1::HealthCheck;
using mesos::v1::NetworkInfo;
using mesos::v1::TaskStatus;

// For a task that has run for `age`.
template <typename Check>
CheckLoop::Schedule ScheduleOf(const Check& check, io::Duration age) {
  return {.delay = FromSeconds(check.delay_seconds()) - age,
          .interval = FromSeconds(check.interval_seconds()),
          .timeout = FromSeconds(check.timeout_seconds())};
}

std::string PathOf(const std::string& path) {
  return path.empty() ? "/" : path;
}

// io::Network has neither TLS nor IPv6.
bool NeedsCurl(const HealthCheck::HTTPCheckInfo& http) {
  return http.scheme() == "https" || http.protocol() == NetworkInfo::IPv6;
}

// Exits with 0 for a status below 400. Like Mesos, it accepts any certificate.
mesos::v1::CommandInfo CurlCommand(const HealthCheck::HTTPCheckInfo& http) {
  mesos::v1::CommandInfo command;
  command.set_shell(false);
  command.set_value("curl");
  for (const char* argument :
       {"curl", "--disable", "--silent", "--fail", "--insecure", "--globoff",
        "--noproxy", "*", "--output", "/dev/null"}) {
    command.add_arguments(argument);
  }
  command.add_arguments(absl::StrCat(
      http.scheme() == "https" ? "https://" : "http://",
      http.protocol() == NetworkInfo::IPv6 ? "[::1]:" : "127.0.0.1:",
      http.port(), PathOf(http.path())));
  return command;
}

// Empty if the result is healthy.
std::string Failure(const HealthCheck& check, const ProbeResult& result) {
  const HealthCheck::Type type = api::TypeOf(check);
  const std::string prefix =
      absl::StrCat(HealthCheck::Type_Name(type), " health check failed: ");
  if (!result.code.has_value()) return prefix + result.error;
  const int code = *result.code;
  if (type == HealthCheck::HTTP && !NeedsCurl(check.http())) {
    return code >= 200 && code < 400 ? ""
                                     : absl::StrCat(prefix, "status ", code);
  }
  if (code == 0) return "";
  return absl::StrCat(prefix,
                      type == HealthCheck::HTTP ? "curl" : "the command",
                      " exited with status ", code);
}

// Without a result, the status has the empty message that means "unknown".
CheckStatusInfo ToStatus(CheckInfo::Type type, const ProbeResult* result) {
  const bool has_code = result != nullptr && result->code.has_value();
  const int code = has_code ? *result->code : 0;
  CheckStatusInfo status;
  status.set_type(type);
  if (type == CheckInfo::COMMAND) {
    auto& command = *status.mutable_command();
    if (has_code) command.set_exit_code(code);
  } else if (type == CheckInfo::HTTP) {
    auto& http = *status.mutable_http();
    if (has_code) http.set_status_code(static_cast<uint32_t>(code));
  } else {
    auto& tcp = *status.mutable_tcp();
    if (result != nullptr) tcp.set_succeeded(has_code);
  }
  return status;
}

}  // namespace

absl::Status TaskChecks::Validate(const mesos::v1::TaskInfo& task) {
  if (task.health_check().tcp().protocol() == NetworkInfo::IPv6) {
    return absl::UnimplementedError(
        "TCP health checks over IPv6 are not supported; use IPv4, or an HTTP "
        "or COMMAND health check");
  }
  return api::ValidateEnvironmentAndChecks(task);
}

TaskChecks::TaskChecks(io::Clock& clock, const mesos::v1::TaskInfo& task,
                       TaskContainer& container, Listener* listener)
    : clock_(clock), task_(task), container_(container), listener_(listener) {
  Stop();
}

void TaskChecks::Start(const TaskProgress& progress) {
  const io::Instant started{io::Duration(progress.start_time())};
  const io::Duration age = clock_.Now() - started;
  if (task_.has_health_check()) {
    const HealthCheck& check = task_.health_check();
    const io::Instant grace_end =
        started + FromSeconds(check.grace_period_seconds());
    health_.emplace(grace_end, check.consecutive_failures());
    if (progress.has_healthy()) {
      health_->Restore(progress.healthy(), progress.health_failures());
    }
    if (container_.ProbesOftenAtStart() && !progress.healthy() &&
        progress.health_failures() == 0) {
      start_phase_.emplace(
          StartPhase::Options{.started = started,
                              .grace_end = grace_end,
                              .interval = FromSeconds(check.interval_seconds()),
                              .fixed_pause = container_.StartInterval()});
    }
    health_loop_ = std::make_unique<CheckLoop>(
        clock_, ScheduleOf(check, age),
        [this](Probe::Done done) { return ProbeHealth(std::move(done)); },
        [this](const ProbeResult& result) { OnHealthResult(result); });
  }
  if (task_.has_check()) {
    if (progress.has_check_status()) check_status_ = progress.check_status();
    check_loop_ = std::make_unique<CheckLoop>(
        clock_, ScheduleOf(task_.check(), age),
        [this](Probe::Done done) { return ProbeCheck(std::move(done)); },
        [this](const ProbeResult& result) { OnCheckResult(result); });
  }
}

void TaskChecks::Stop() {
  health_loop_.reset();
  check_loop_.reset();
  health_.reset();
  start_phase_.reset();
  if (task_.has_check())
    check_status_ = ToStatus(task_.check().type(), nullptr);
}

void TaskChecks::Describe(TaskStatus* status) const {
  if (health_.has_value() && health_->healthy().has_value()) {
    status->set_healthy(*health_->healthy());
  }
  if (task_.has_check()) *status->mutable_check_status() = check_status_;
}

void TaskChecks::Describe(TaskProgress* progress) const {
  if (health_.has_value() && health_->healthy().has_value()) {
    progress->set_healthy(*health_->healthy());
    progress->set_health_failures(health_->failures());
  }
  if (task_.has_check()) *progress->mutable_check_status() = check_status_;
}

std::unique_ptr<Probe> TaskChecks::ProbeHealth(Probe::Done done) {
  const HealthCheck& check = task_.health_check();
  if (start_phase_.has_value()) start_phase_->OnProbeStarted(clock_.Now());
  switch (api::TypeOf(check)) {
    case HealthCheck::HTTP:
      if (NeedsCurl(check.http())) {
        return container_.RunInNetwork(CurlCommand(check.http()),
                                       std::move(done));
      }
      return container_.ProbePort(check.http().port(),
                                  PathOf(check.http().path()), std::move(done));
    case HealthCheck::TCP:
      return container_.ProbePort(check.tcp().port(), "", std::move(done));
    default:
      return container_.RunCommand(check.command(), std::move(done));
  }
}

std::unique_ptr<Probe> TaskChecks::ProbeCheck(Probe::Done done) {
  const CheckInfo& check = task_.check();
  switch (check.type()) {
    case CheckInfo::HTTP:
      return container_.ProbePort(check.http().port(),
                                  PathOf(check.http().path()), std::move(done));
    case CheckInfo::TCP:
      return container_.ProbePort(check.tcp().port(), "", std::move(done));
    default:
      return container_.RunCommand(check.command().command(), std::move(done));
  }
}

Health::Action TaskChecks::Judge(bool passed) {
  const io::Instant now = clock_.Now();
  if (!start_phase_.has_value()) return health_->OnResult(now, passed);
  const StartPhase::Verdict verdict = start_phase_->OnResult(now, passed);
  const Health::Action action = verdict.counts ? health_->OnResult(now, passed)
                                               : health_->OnUncountedFailure();
  if (verdict.ends_phase || action == Health::Action::kKill ||
      health_->failures() >= Health::kMaxReportedFailures) {
    start_phase_.reset();
  } else {
    health_loop_->Hasten(verdict.pause);
  }
  return action;
}

void TaskChecks::OnHealthResult(const ProbeResult& result) {
  const std::string failure = Failure(task_.health_check(), result);
  if (!failure.empty() && container_.IsPaused()) return;
  const Health::Action action = Judge(failure.empty());
  // A status such as 404 rarely ends by waiting, so the framework hears of it
  // once, even while the grace period keeps it from counting.
  if (!health_->healthy().has_value() &&
      api::TypeOf(task_.health_check()) == HealthCheck::HTTP &&
      result.code.value_or(0) / 100 == 4 &&
      !std::exchange(has_reported_refusal_, true)) {
    return listener_->OnCheckChanged(
        TaskStatus::REASON_TASK_HEALTH_CHECK_STATUS_UPDATED, failure);
  }
  if (action == Health::Action::kNone) return;
  // A task that is left running would report its failures without end.
  if (action != Health::Action::kKill ||
      health_->failures() == task_.health_check().consecutive_failures()) {
    listener_->OnCheckChanged(
        TaskStatus::REASON_TASK_HEALTH_CHECK_STATUS_UPDATED, failure);
  }
  if (action != Health::Action::kKill) return;
  listener_->OnUnhealthy(absl::StrCat(
      failure, " (consecutive failures: ", health_->failures(), ")"));
}

void TaskChecks::OnCheckResult(const ProbeResult& result) {
  if (!result.code && container_.IsPaused()) return;
  CheckStatusInfo status = ToStatus(task_.check().type(), &result);
  if (status.SerializeAsString() == check_status_.SerializeAsString()) return;
  check_status_ = std::move(status);
  listener_->OnCheckChanged(TaskStatus::REASON_TASK_CHECK_STATUS_UPDATED,
                            result.error);
}

}  // namespace quorate::executor
