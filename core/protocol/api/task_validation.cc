#include "core/protocol/api/task_validation.h"

#include <algorithm>
#include <cstdint>
#include <initializer_list>
#include <string>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "io/status_macros.h"

namespace quorate::api {
namespace {

using mesos::v1::CheckInfo;
using mesos::v1::CommandInfo;
using mesos::v1::HealthCheck;
using mesos::v1::Secret;
using Variable = mesos::v1::Environment::Variable;

constexpr uint32_t kMaxPort = 65535;

template <typename... Parts>
absl::Status Invalid(const Parts&... parts) {
  return absl::InvalidArgumentError(absl::StrCat(parts...));
}

bool IsWellFormed(const Secret& secret) {
  if (secret.has_reference() == secret.has_value()) return false;
  return secret.type() ==
         (secret.has_value() ? Secret::VALUE : Secret::REFERENCE);
}

absl::Status ValidateVariable(const Variable& variable) {
  const auto invalid = [&](const char* problem) {
    return Invalid("Environment variable '", variable.name(), "' ", problem);
  };
  if (variable.type() != Variable::SECRET) {
    if (variable.has_secret())
      return invalid("has a secret but not type SECRET");
    return absl::OkStatus();
  }
  if (variable.has_value()) return invalid("has type SECRET and a value");
  if (!IsWellFormed(variable.secret())) {
    return invalid(
        "needs a secret of type VALUE with a value, or of type REFERENCE with "
        "a reference");
  }
  if (absl::StrContains(variable.secret().value().data(), '\0')) {
    return invalid("has a secret that contains a NUL byte");
  }
  return absl::OkStatus();
}

absl::Status ValidateCheckCommand(const CommandInfo& command) {
  if (command.value().empty()) return Invalid("'command.value' is not set");
  return ValidateEnvironment(command.environment());
}

absl::Status ValidatePort(uint32_t port) {
  if (port > 0 && port <= kMaxPort) return absl::OkStatus();
  return Invalid("'port' must be between 1 and ", kMaxPort);
}

absl::Status ValidateHttp(uint32_t port, const std::string& path) {
  if (!path.empty() && path.front() != '/') {
    return Invalid("'http.path' must start with '/'");
  }
  if (std::any_of(path.begin(), path.end(),
                  [](unsigned char c) { return c <= ' ' || c == 127; })) {
    return Invalid(
        "'http.path' must not contain spaces or control characters; "
        "percent-encode them");
  }
  return ValidatePort(port);
}

absl::Status ValidateSeconds(
    std::initializer_list<std::pair<const char*, double>> fields) {
  for (const auto& [name, seconds] : fields) {
    // Also true for NaN.
    if (!(seconds >= 0)) return Invalid("'", name, "' must not be negative");
  }
  return absl::OkStatus();
}

absl::Status ValidateHealthCheck(const HealthCheck& check) {
  RETURN_IF_ERROR(ValidateSeconds(
      {{"delay_seconds", check.delay_seconds()},
       {"interval_seconds", check.interval_seconds()},
       {"timeout_seconds", check.timeout_seconds()},
       {"grace_period_seconds", check.grace_period_seconds()}}));
  switch (TypeOf(check)) {
    case HealthCheck::COMMAND:
      return ValidateCheckCommand(check.command());
    case HealthCheck::HTTP:
      if (check.http().has_scheme() && check.http().scheme() != "http" &&
          check.http().scheme() != "https") {
        return Invalid("'http.scheme' must be http or https");
      }
      return ValidateHttp(check.http().port(), check.http().path());
    case HealthCheck::TCP:
      return ValidatePort(check.tcp().port());
    case HealthCheck::UNKNOWN:
      break;
  }
  return Invalid("'type' must be COMMAND, HTTP or TCP");
}

absl::Status ValidateCheck(const CheckInfo& check) {
  RETURN_IF_ERROR(
      ValidateSeconds({{"delay_seconds", check.delay_seconds()},
                       {"interval_seconds", check.interval_seconds()},
                       {"timeout_seconds", check.timeout_seconds()}}));
  switch (check.type()) {
    case CheckInfo::COMMAND:
      return ValidateCheckCommand(check.command().command());
    case CheckInfo::HTTP:
      return ValidateHttp(check.http().port(), check.http().path());
    case CheckInfo::TCP:
      return ValidatePort(check.tcp().port());
    case CheckInfo::UNKNOWN:
      break;
  }
  return Invalid("'type' must be COMMAND, HTTP or TCP");
}

bool HasSecrets(const CommandInfo& command) {
  const auto& variables = command.environment().variables();
  return std::any_of(variables.begin(), variables.end(),
                     [](const Variable& v) { return v.has_secret(); });
}

}  // namespace

absl::Status ValidateEnvironment(const mesos::v1::Environment& environment) {
  for (const Variable& variable : environment.variables()) {
    RETURN_IF_ERROR(ValidateVariable(variable));
  }
  return absl::OkStatus();
}

absl::Status ValidateCommand(const CommandInfo& command,
                             const mesos::v1::ContainerInfo& container) {
  const bool has_image =
      container.has_docker() || container.mesos().has_image();
  if (command.value().empty() && (command.shell() || !has_image)) {
    return Invalid(command.shell() ? "A shell command" : "A command",
                   " needs 'command.value'");
  }
  return ValidateEnvironment(command.environment());
}

HealthCheck::Type TypeOf(const HealthCheck& check) {
  if (check.type() != HealthCheck::UNKNOWN) return check.type();
  if (check.has_command() + check.has_http() + check.has_tcp() != 1) {
    return HealthCheck::UNKNOWN;
  }
  if (check.has_command()) return HealthCheck::COMMAND;
  return check.has_http() ? HealthCheck::HTTP : HealthCheck::TCP;
}

absl::Status ValidateEnvironmentAndChecks(const mesos::v1::TaskInfo& task) {
  if (task.has_health_check()) {
    const absl::Status valid = ValidateHealthCheck(task.health_check());
    if (!valid.ok()) return Invalid("Invalid health check: ", valid.message());
  }
  if (task.has_check()) {
    const absl::Status valid = ValidateCheck(task.check());
    if (!valid.ok()) return Invalid("Invalid check: ", valid.message());
  }
  return ValidateEnvironment(task.command().environment());
}

bool NeedsOwnContainer(const mesos::v1::TaskInfo& task) {
  const mesos::v1::ContainerInfo& container = task.container();
  if (container.has_type() &&
      container.type() == mesos::v1::ContainerInfo::DOCKER) {
    return true;
  }
  return container.mesos().has_image() || container.volumes_size() > 0 ||
         container.has_hostname() || container.network_infos_size() > 0 ||
         container.has_linux_info() || container.has_rlimit_info() ||
         container.has_tty_info() || HasSecrets(task.command()) ||
         HasSecrets(task.health_check().command()) ||
         HasSecrets(task.check().command().command());
}

}  // namespace quorate::api
