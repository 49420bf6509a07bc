#include "core/marathon/planning/tasks/checks.h"

#include <cstdint>
#include <limits>
#include <string>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/protocol/launch_spec/image_health.h"

namespace quorate::marathon {
namespace {

using mesos::v1::CheckInfo;
using mesos::v1::HealthCheck;
using mesos::v1::NetworkInfo;
using Protocol = HealthCheckSpec::Protocol;

// The executor connects from inside the task's network namespace.
int PortNumber(const HealthCheckSpec& check,
               const std::vector<BoundPort>& ports) {
  if (check.port) return *check.port;
  const BoundPort* port = PortOfCheck(check, ports);
  return port ? port->container : 0;
}

void SetCommand(const HealthCheckSpec& check, mesos::v1::CommandInfo* command) {
  command->set_shell(check.argv.empty());
  command->set_value(check.argv.empty() ? check.command : check.argv.front());
  for (const std::string& argument : check.argv) {
    command->add_arguments(argument);
  }
}

void SetProbe(const HealthCheckSpec& check, const std::vector<BoundPort>& ports,
              HealthCheck* health) {
  if (check.protocol == Protocol::kImage) {
    health->set_type(HealthCheck::COMMAND);
    return health->mutable_command()->set_value(
        launch_spec::kImageHealthCommand);
  }
  if (check.protocol == Protocol::kCommand) {
    health->set_type(HealthCheck::COMMAND);
    return SetCommand(check, health->mutable_command());
  }
  if (check.protocol == Protocol::kMesosTcp) {
    health->set_type(HealthCheck::TCP);
    health->mutable_tcp()->set_port(PortNumber(check, ports));
    if (check.ipv6) health->mutable_tcp()->set_protocol(NetworkInfo::IPv6);
    return;
  }
  health->set_type(HealthCheck::HTTP);
  HealthCheck::HTTPCheckInfo& http = *health->mutable_http();
  http.set_scheme(check.protocol == Protocol::kMesosHttps ? "https" : "http");
  http.set_port(PortNumber(check, ports));
  if (!check.path.empty()) {
    http.set_path(check.path.starts_with('/') ? check.path : "/" + check.path);
  }
  if (check.ipv6) http.set_protocol(NetworkInfo::IPv6);
}

}  // namespace

std::vector<int> ChecksOnExecutor(const std::vector<HealthCheckSpec>& checks) {
  std::vector<int> indexes;
  for (int i = 0; i < std::ssize(checks); ++i) {
    if (checks[i].RunsOnExecutor()) indexes.push_back(i);
  }
  return indexes;
}

void SetHealthCheck(const std::vector<HealthCheckSpec>& checks,
                    const std::vector<BoundPort>& ports,
                    mesos::v1::TaskInfo* task) {
  const std::vector<int> indexes = ChecksOnExecutor(checks);
  if (indexes.empty()) return;
  HealthCheckSpec check = checks[indexes.front()];
  if (indexes.size() > 1) {
    // The line break ends a comment at the end of a command.
    check.command =
        absl::StrJoin(indexes, " && ", [&](std::string* out, int i) {
          absl::StrAppend(out, "(\n", checks[i].command, "\n)");
        });
  }
  HealthCheck& health = *task->mutable_health_check();
  SetProbe(check, ports, &health);
  health.set_delay_seconds(check.delay_seconds);
  if (check.interval_seconds != HealthCheckSpec::kAsInImage)
    health.set_interval_seconds(check.interval_seconds);
  if (check.timeout_seconds != HealthCheckSpec::kAsInImage)
    health.set_timeout_seconds(check.timeout_seconds);
  if (check.grace_period_seconds != HealthCheckSpec::kAsInImage)
    health.set_grace_period_seconds(check.grace_period_seconds);
  if (check.max_consecutive_failures == HealthCheckSpec::kAsInImage) return;
  // Marathon reads 0 as "never kill". A large number says that to any executor.
  health.set_consecutive_failures(check.max_consecutive_failures == 0
                                      ? std::numeric_limits<int32_t>::max()
                                      : check.max_consecutive_failures);
}

void SetCheck(const HealthCheckSpec& check, const std::vector<BoundPort>& ports,
              mesos::v1::TaskInfo* task) {
  CheckInfo& info = *task->mutable_check();
  info.set_delay_seconds(check.delay_seconds);
  info.set_interval_seconds(check.interval_seconds);
  info.set_timeout_seconds(check.timeout_seconds);
  if (check.protocol == Protocol::kCommand) {
    info.set_type(CheckInfo::COMMAND);
    SetCommand(check, info.mutable_command()->mutable_command());
  } else if (check.protocol == Protocol::kMesosTcp) {
    info.set_type(CheckInfo::TCP);
    info.mutable_tcp()->set_port(PortNumber(check, ports));
  } else {
    info.set_type(CheckInfo::HTTP);
    info.mutable_http()->set_port(PortNumber(check, ports));
    if (!check.path.empty()) info.mutable_http()->set_path(check.path);
  }
}

}  // namespace quorate::marathon
