#include "core/master/hosts/host_logs.h"

#include "core/master/state/host_settings.h"
#include "core/protocol/client/framework_client.h"
#include "io/status_macros.h"

namespace quorate::master {
namespace {

constexpr struct {
  const char* name;
  uint16_t port;
  const char* credential;
} kFrameworkLogs[] = {
    {"Chronos' log", client::kChronos.port, "chronos/replica_credential.json"},
    {"Marathon's log", hosts::kMarathonPort,
     "marathon/replica_credential.json"},
};

}  // namespace

absl::StatusOr<std::vector<log_tool::HostLog>> OtherLogsOfHost(
    Context& context, const HostAuthority& authority,
    std::list<ReplicaLogin>& logins) {
  std::vector<log_tool::HostLog> logs;
  for (const auto& [name, port] : context.options.other_logs)
    logs.push_back({name, port});
  if (!authority.enabled()) return logs;
  const hosts::Files& files = authority.shared().files;
  for (const auto& [name, port, credential] : kFrameworkLogs) {
    if (!files.contains(credential)) continue;
    ReplicaLogin& login =
        logins.emplace_back(files.at(credential), context.environment.random());
    RETURN_IF_ERROR(login.settings.Load());
    const bool is_marathon = port == hosts::kMarathonPort;
    logs.push_back(
        {name, is_marathon ? MarathonPortOf(context.registry->state()) : port,
         &login.links});
  }
  return logs;
}

absl::StatusOr<std::vector<log_tool::HostLog>> MasterHostLogs(
    Context& context, const HostAuthority& authority,
    std::list<ReplicaLogin>& logins) {
  ASSIGN_OR_RETURN(auto logs, OtherLogsOfHost(context, authority, logins));
  // This comes last, because a change may end this master's own replica.
  logs.push_back(
      {"the masters' log", hosts::kMasterPort, context.security->links()});
  return logs;
}

}  // namespace quorate::master
