#include "core/master/hosts/host_authority.h"

#include <algorithm>
#include <set>
#include <utility>

#include "core/master/hosts/join_settings.h"

namespace quorate::master {

HostAuthority::HostAuthority(const MasterOptions& options,
                             auth::Security& security,
                             const registry::Registrar& registrar)
    : options_(options), links_(*security.links()), registrar_(registrar) {
  if (!enabled()) return;
  security.settings().Add("the files for joining hosts",
                          options.joining->shared_files,
                          [this](absl::string_view text) {
                            auto shared = hosts::SharedFiles::Parse(text);
                            if (!shared.ok()) return shared.status();
                            shared_ = *std::move(shared);
                            return absl::OkStatus();
                          });
}

absl::StatusOr<std::string> HostAuthority::Certify(const HostRecord& host,
                                                   io::WallTime now) const {
  return shared_.Certify(*options_.joining->pki,
                         {host.name(), host.ip(), host.signing_request()},
                         HostRole(host.master()), now);
}

std::vector<io::Endpoint> HostAuthority::Masters() const {
  const log::LogStatus status = registrar_.log().status();
  std::set<io::Endpoint> masters;
  for (const log::LogStatus::Peer& peer : status.peers) {
    const auto address = io::ParseEndpoint(peer.address);
    if (peer.member && address.ok()) masters.insert(*address);
  }
  if (masters.empty() ||
      std::ranges::count(status.members, status.member_id) > 0) {
    masters.insert(options_.advertise);
  }
  return {masters.begin(), masters.end()};
}

bool HostAuthority::IsMaster(const std::string& ip) const {
  return std::ranges::count(Masters(), ip, &io::Endpoint::ip) > 0;
}

// A removed host still gets a link, on which its agent is told to end its
// tasks. AuthorizeAgent keeps it from registering.
std::vector<auth::Verifier> HostAuthority::Verifiers(
    wire::Purpose purpose, const std::string& principal) {
  const HostRecord* host = HostOfPrincipal(registrar_.state(), principal);
  if (purpose != wire::Purpose::kAgent || host == nullptr) {
    return links_.Verifiers(purpose, principal);
  }
  // The verifier was checked before it was recorded.
  return {auth::ParseVerifier(host->verifier()).value()};
}

}  // namespace quorate::master
