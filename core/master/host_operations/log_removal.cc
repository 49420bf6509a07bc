#include "core/master/host_operations/log_removal.h"

#include <utility>
#include <vector>

#include "core/client/framework_client.h"
#include "core/master/settings/stored.h"

namespace quorate::master {
namespace {

constexpr io::Duration kQuorumCheckTimeout = std::chrono::seconds(20);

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

LogRemoval::LogRemoval(Context& context, const HostAuthority& authority,
                       const std::string& ip, bool only_check,
                       log_tool::ReplicaChange::OnDone done) {
  const hosts::Files& files = authority.shared().files;
  std::vector<log_tool::HostLog> logs;
  for (const auto& [name, port, credential] : kFrameworkLogs) {
    if (!files.contains(credential)) continue;
    Login& login = logins_.emplace_back(files.at(credential),
                                        context.environment.random());
    if (const absl::Status loaded = login.settings.Load(); !loaded.ok()) {
      done(loaded);
      return;
    }
    const bool is_marathon = port == hosts::kMarathonPort;
    logs.push_back(
        {name, is_marathon ? MarathonPortOf(context.registry->state()) : port,
         &login.links});
  }
  // This comes last, because the host may be this master's own.
  logs.push_back(
      {"the masters' log", hosts::kMasterPort, context.security->links()});
  using Goal = log_tool::ReplicaChange::Goal;
  log_tool::ReplicaChange::Options options{
      .goal = only_check ? Goal::kCheckRemoval : Goal::kRemove, .ip = ip};
  if (only_check) options.timeout = kQuorumCheckTimeout;
  for (const io::Endpoint& master : authority.Masters()) {
    // The host may be dead, so it is asked last.
    auto& ips = options.master_ips;
    ips.insert(master.ip == ip ? ips.end() : ips.begin(), master.ip);
  }
  change_.emplace(context.environment, std::move(logs), std::move(options),
                  std::move(done));
}

}  // namespace quorate::master
