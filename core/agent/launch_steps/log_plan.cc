#include "core/agent/launch_steps/log_plan.h"

#include <algorithm>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "core/protocol/client/tasks.h"
#include "core/protocol/launch_spec/docker_parameters.h"
#include "core/protocol/launch_spec/log_parameters.h"
#include "io/status_macros.h"

namespace quorate::agent {
namespace {

using Driver = launch_spec::LogParameters::Driver;

// Docker's defaults.
constexpr uint64_t kLocalDriverBytes = 20'000'000;
constexpr int kLocalDriverFiles = 5;
constexpr int kDaemonFacility = 3;

const char* TransportName(launch_spec::SyslogAddress::Transport transport) {
  switch (transport) {
    case launch_spec::SyslogAddress::Transport::kUnix:
      return "unix";
    case launch_spec::SyslogAddress::Transport::kUnixDatagram:
      return "unixgram";
    case launch_spec::SyslogAddress::Transport::kUdp:
      return "udp";
    case launch_spec::SyslogAddress::Transport::kTcp:
      break;
  }
  return "tcp";
}

std::vector<std::string> DaemonArguments(
    const ContainerConfig& config,
    const launch_spec::DockerParameters& parameters) {
  const launch_spec::LogParameters& log = parameters.log;
  // The executor's container, which is the one that sandboxes are named after.
  const std::string id = config.id.substr(0, config.id.find('.'));
  const std::string name =
      parameters.name.empty() ? "mesos-" + id : parameters.name;
  const std::string& image = config.container.docker().image();
  const std::string tag = launch_spec::ExpandLogTag(log.tag, id, name, image);
  if (log.driver == Driver::kJournald) {
    return {
        "journald",
        "SYSLOG_IDENTIFIER=" + tag,
        "CONTAINER_TAG=" + tag,
        "CONTAINER_ID=" + launch_spec::ExpandLogTag("{{.ID}}", id, name, image),
        "CONTAINER_ID_FULL=" + id,
        "CONTAINER_NAME=" + name,
        "IMAGE_NAME=" + image};
  }
  const launch_spec::SyslogAddress address =
      log.syslog_address.value_or(launch_spec::SyslogAddress());
  std::vector<std::string> words = {
      "syslog",
      TransportName(address.transport),
      address.location,
      absl::StrCat(address.port),
      absl::StrCat(log.syslog_facility.value_or(kDaemonFacility)),
      tag};
  // A socket that the task names is reached with the rights of the task's user.
  if (log.syslog_address.has_value() &&
      (address.transport == launch_spec::SyslogAddress::Transport::kUnix ||
       address.transport ==
           launch_spec::SyslogAddress::Transport::kUnixDatagram)) {
    words.push_back(config.user);
  }
  return words;
}

// The id of the executor, which is that of a command task. It is read from the
// sandbox's path, because a definition can replace every variable.
absl::string_view ExecutorOfSandbox(absl::string_view sandbox) {
  constexpr absl::string_view kExecutors = "/executors/";
  const size_t start = sandbox.rfind(kExecutors);
  if (start == sandbox.npos) return "task";
  sandbox.remove_prefix(start + kExecutors.size());
  // Marathon gives this prefix to the executor of a pod.
  if (absl::StrContains(sandbox, "/containers/"))
    absl::ConsumePrefix(&sandbox, "instance-");
  return sandbox.substr(0, sandbox.find('/'));
}

// Messages are tagged like "shop_web.1a2b3c4d", or with the name of a job.
absl::StatusOr<std::vector<std::string>> AgentSyslogArguments(
    const ContainerConfig& config, const std::string& url) {
  constexpr size_t kMaxTagBytes = 128;
  launch_spec::LogParameters log;
  if (!launch_spec::AddLogOption("syslog-address=" + url, &log)) {
    return absl::InvalidArgumentError(
        "the agent's --container_log_syslog is not an address");
  }
  std::string tag(ExecutorOfSandbox(config.sandbox));
  if (const client::TaskId id = client::ParseTaskId(tag); id.is_run()) {
    tag = std::string(id.name);
  } else if (id.may_be_service()) {
    tag = absl::StrCat(id.name, ".", id.instance.substr(0, 8));
  }
  std::ranges::replace_if(
      tag,
      [](char c) { return !absl::ascii_isgraph(c) || c == ':' || c == '['; },
      '_');
  const launch_spec::SyslogAddress& address = *log.syslog_address;
  return std::vector<std::string>{"syslog",
                                  TransportName(address.transport),
                                  address.location,
                                  absl::StrCat(address.port),
                                  absl::StrCat(kDaemonFacility),
                                  tag.substr(0, kMaxTagBytes)};
}

}  // namespace

absl::StatusOr<LogPlan> PlanLogs(const ContainerConfig& config,
                                 LogPlan defaults) {
  ASSIGN_OR_RETURN(const auto parameters,
                   launch_spec::ParseDockerParameters(config.container));
  const launch_spec::LogParameters& log = parameters.log;
  LogPlan plan = std::move(defaults);
  switch (log.driver) {
    case Driver::kJsonFile:
      if (log.max_bytes.has_value()) plan.max_files = 1;
      break;
    case Driver::kLocal:
      plan.max_bytes = kLocalDriverBytes;
      plan.max_files = kLocalDriverFiles;
      break;
    case Driver::kNone:
      plan.discard = true;
      plan.driver = {"none"};
      break;
    case Driver::kSyslog:
    case Driver::kJournald:
      plan.driver = DaemonArguments(config, parameters);
      break;
  }
  if (plan.driver.empty() && !plan.syslog.empty()) {
    ASSIGN_OR_RETURN(plan.driver, AgentSyslogArguments(config, plan.syslog));
  }
  plan.max_bytes = log.max_bytes.value_or(plan.max_bytes);
  plan.max_files = log.max_files.value_or(plan.max_files);
  return plan;
}

}  // namespace quorate::agent
