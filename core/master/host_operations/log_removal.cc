#include "core/master/host_operations/log_removal.h"

#include <utility>
#include <vector>

#include "core/coordination/registry/records.h"
#include "core/hosts/settings/rollout.h"
#include "core/master/state/host_settings.h"

namespace quorate::master {
namespace {

constexpr io::Duration kQuorumCheckTimeout = std::chrono::seconds(20);

}  // namespace

LogRemoval::LogRemoval(Context& context, const HostAuthority& authority,
                       const std::string& ip, bool only_check,
                       log_tool::ReplicaChange::OnDone done) {
  const auto stored = registry::ReadRecord<settings::Stored>(
      context.registry->state(), registry::kSettingsRecord);
  if (stored &&
      (stored->has_turn() || settings::RunningChange(*stored) != nullptr)) {
    done(absl::UnavailableError("waiting for the end of a change of settings"));
    return;
  }
  auto logs = MasterHostLogs(context, authority, logins_);
  if (!logs.ok()) {
    done(logs.status());
    return;
  }
  using Goal = log_tool::ReplicaChange::Goal;
  log_tool::ReplicaChange::Options options{
      .goal = only_check ? Goal::kCheckRemoval : Goal::kRemove, .ip = ip};
  if (only_check) options.timeout = kQuorumCheckTimeout;
  for (const io::Endpoint& master : authority.Masters()) {
    // The host may be dead, so it is asked last.
    auto& ips = options.master_ips;
    ips.insert(master.ip == ip ? ips.end() : ips.begin(), master.ip);
  }
  change_.emplace(context.environment, *std::move(logs), std::move(options),
                  std::move(done));
}

}  // namespace quorate::master
