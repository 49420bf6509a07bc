#include "core/marathon/engine/health/checks.h"

#include <algorithm>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/marathon/state/durations.h"
#include "core/marathon/state/ports.h"

namespace quorate::marathon {
namespace {

using ProbeProtocol = ProbeTarget::Protocol;

absl::StatusOr<ProbeTarget> Address(const Instance& instance, bool on_host,
                                    int port, ProbeTarget target) {
  target.endpoint = {instance.agent->ip, static_cast<uint16_t>(port)};
  target.host = instance.agent->hostname;
  if (on_host) return target;
  for (const std::string& ip : instance.tasks.front().ip_addresses) {
    if (ip.find(':') != std::string::npos) continue;
    target.endpoint.ip = target.host = ip;
    return target;
  }
  return absl::FailedPreconditionError("the task has no IPv4 address");
}

absl::StatusOr<ProbeTarget> Address(const Instance& instance,
                                    const BoundPort* port, ProbeTarget target) {
  if (port == nullptr) {
    return absl::FailedPreconditionError("the task does not have that port");
  }
  return Address(instance, port->host.has_value(), port->published(),
                 std::move(target));
}

io::Duration Timeout(int seconds) { return FromSeconds(std::max(seconds, 1)); }

}  // namespace

bool HasOwnHealthChecks(const RunSpec& spec) {
  return spec.app() && !std::ranges::all_of(spec.app()->health_checks,
                                            &HealthCheckSpec::RunsOnExecutor);
}

absl::StatusOr<ProbeTarget> TargetOf(const Instance& instance,
                                     const HealthCheckSpec& check) {
  ProbeTarget target{.path = check.path,
                     .timeout = Timeout(check.timeout_seconds)};
  if (check.protocol == HealthCheckSpec::Protocol::kTcp) {
    target.protocol = ProbeProtocol::kTcp;
  } else if (check.protocol == HealthCheckSpec::Protocol::kHttps) {
    target.protocol = ProbeProtocol::kHttps;
  }
  if (check.port) {
    const bool on_host =
        instance.spec->network_mode() != NetworkSpec::Mode::kContainer;
    return Address(instance, on_host, *check.port, std::move(target));
  }
  const std::vector<BoundPort> ports = BoundPorts(instance);
  return Address(instance, PortOfCheck(check, ports), std::move(target));
}

absl::StatusOr<ProbeTarget> TargetOf(const Instance& instance,
                                     const ReadinessCheckSpec& check) {
  const std::vector<BoundPort> ports = BoundPorts(instance);
  return Address(
      instance, PortOfCheck({.endpoint = check.port_name}, ports),
      {.protocol = check.https ? ProbeProtocol::kHttps : ProbeProtocol::kHttp,
       .path = check.path,
       .timeout = Timeout(check.timeout_seconds)});
}

std::optional<Verdict> Judge(const Task& task, int index,
                             const HealthCheckSpec& check,
                             const absl::StatusOr<ProbeResponse>& response,
                             io::WallTime now) {
  if (response.ok()) {
    const int status = response->status;
    if (check.protocol == HealthCheckSpec::Protocol::kTcp ||
        (status >= 200 && status < 400)) {
      return Verdict{.alive = true};
    }
    if (status < 200 && check.ignore_http_1xx) return std::nullopt;
  }
  const HealthResult* result = FindResult(task, index);
  if ((result == nullptr || !result->first_success) &&
      now < task.started_at.value_or(now) +
                FromSeconds(check.grace_period_seconds)) {
    return std::nullopt;
  }
  return Verdict{.cause = response.ok()
                              ? absl::StrCat("HTTP status ", response->status)
                              : std::string(response.status().message())};
}

const HealthResult* FindResult(const Task& task, int check) {
  const auto it = std::ranges::find(task.health, check, &HealthResult::check);
  return it == task.health.end() ? nullptr : &*it;
}

bool RecordResult(Task& task, int check, const Verdict& verdict,
                  io::WallTime now) {
  auto it =
      std::ranges::lower_bound(task.health, check, {}, &HealthResult::check);
  const bool first = it == task.health.end() || it->check != check;
  if (first) it = task.health.insert(it, {.check = check});
  const bool changed = first || it->alive != verdict.alive;
  it->alive = verdict.alive;
  if (verdict.alive) {
    it->consecutive_failures = 0;
    it->first_success = it->first_success.value_or(now);
    it->last_success = now;
  } else {
    ++it->consecutive_failures;
    it->last_failure = now;
    it->last_failure_cause = verdict.cause;
  }
  return changed;
}

}  // namespace quorate::marathon
