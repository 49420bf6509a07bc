#include "core/master/hosts/tunnel_rule.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/master/state/host_settings.h"

namespace quorate::master {
namespace {

bool IsPortOfProgram(const io::Endpoint& to, const HostAuthority& authority,
                     const registry::RegistryState& state) {
  if (std::ranges::count(authority.Masters(), to) > 0) return true;
  if (to.port == settings::FindProgram("agent")->port) {
    const HostRecord* host = FindHost(state, to.ip);
    return host != nullptr && host->ip() == to.ip;
  }
  return authority.IsMaster(to.ip) &&
         (to.port == settings::FindProgram("chronos")->port ||
          MarathonPortsOf(state).contains(to.port));
}

}  // namespace

http::Response JudgeTunnel(http::Request request, auth::HttpGuard& guard,
                           const HostAuthority& authority,
                           const registry::RegistryState& state) {
  if (auto refusal = guard.Authenticate(auth::Realm::kCalls, request))
    return *std::move(refusal);
  if (!request.principal) return guard.Deny(request, "A tunnel needs a login");
  const auto to = io::ParseEndpoint(request.target);
  if (to.ok() && IsPortOfProgram(*to, authority, state))
    return http::Response::Text(200, *request.principal);
  return guard.Deny(
      request,
      absl::StrCat("A tunnel leads only to this cluster's masters, agents, "
                   "Marathon and Chronos, and not to ",
                   request.target));
}

void TunnelAudit::Record(const std::string& principal,
                         const std::string& peer) {
  if (clock_.Now() - minute_began_ >= std::chrono::minutes(1)) {
    minute_began_ = clock_.Now();
    recorded_.clear();
  }
  if (recorded_.emplace(principal, peer).second)
    log_.Write({.principal = principal, .peer = peer, .action = "CONNECT"});
}

}  // namespace quorate::master
