#include "core/master/hosts/host_authority.h"

#include <algorithm>
#include <set>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/master/hosts/join_settings.h"
#include "io/status_macros.h"

namespace quorate::master {
namespace {

// A longer file is a system's bundle, which would not fit into a variable.
constexpr size_t kMaxTrustedBytes = 64 << 10;

// The file may also hold a private key.
std::string CertificatesIn(absl::string_view pem) {
  constexpr absl::string_view kBegin = "-----BEGIN CERTIFICATE-----";
  constexpr absl::string_view kEnd = "-----END CERTIFICATE-----";
  std::string certificates;
  for (size_t end = pem.find(kEnd); end != pem.npos; end = pem.find(kEnd)) {
    const size_t begin = pem.rfind(kBegin, end);
    if (begin != pem.npos)
      absl::StrAppend(&certificates, pem.substr(begin, end - begin), kEnd,
                      "\n");
    pem.remove_prefix(end + kEnd.size());
  }
  return certificates.size() <= kMaxTrustedBytes ? certificates : "";
}

}  // namespace

HostAuthority::HostAuthority(const MasterOptions& options,
                             auth::Security& security,
                             const registry::Registrar& registrar)
    : options_(options), links_(*security.links()), registrar_(registrar) {
  if (!enabled() && options.authorities) {
    security.settings().Add("the authorities", *options.authorities,
                            [this](absl::string_view text) {
                              trusted_ = CertificatesIn(text);
                              return absl::OkStatus();
                            });
  }
  if (!enabled()) return;
  security.settings().Add(
      "the files for joining hosts", options.joining->shared_files,
      [this](absl::string_view text) {
        ASSIGN_OR_RETURN(shared_, hosts::SharedFiles::Parse(text));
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

bool HostAuthority::HearsMaster(const std::string& ip) const {
  return ip == options_.advertise.ip ||
         std::ranges::any_of(registrar_.log().status().peers,
                             [&ip](const log::LogStatus::Peer& peer) {
                               return peer.member && peer.state != "silent" &&
                                      peer.address.starts_with(ip + ":");
                             });
}

std::optional<uint32_t> HostAuthority::Generation() const {
  const log::LogStatus status = registrar_.log().status();
  if (status.cluster_id.empty()) return std::nullopt;
  return status.generation;
}

auth::Refusal HostAuthority::RefuseFormerMaster(
    const http::Request& request) const {
  if (!enabled() || !request.target.ends_with("/api/v1/scheduler") ||
      request.headers.Has("Mesos-Stream-Id")) {
    return std::nullopt;
  }
  const auto login = crypto::ParseBasicAuthorization(
      request.headers.Get("Authorization").value_or(""));
  if (!login ||
      (login->principal != "marathon" && login->principal != "chronos"))
    return std::nullopt;
  const std::string& ip = request.peer.ip;
  const bool was_master =
      std::ranges::any_of(registrar_.state().hosts(), [&ip](const auto& host) {
        return host.second.master() && host.second.ip() == ip;
      });
  // A member whose address is unknown may be the caller.
  if (!was_master || Generation().value_or(0) == 0 || IsMaster(ip) ||
      Masters().size() < registrar_.log().status().members.size()) {
    return std::nullopt;
  }
  return http::Response::Text(
      503,
      "This host has not been a master since the cluster was recovered; run "
      "`mesos recover` on it to make it one again");
}

// A removed host still gets a link, on which its agent is told to end its
// tasks. AuthorizeAgent keeps it from registering.
std::vector<crypto::Verifier> HostAuthority::Verifiers(
    wire::Purpose purpose, const std::string& principal) {
  const HostRecord* host = HostOfPrincipal(registrar_.state(), principal);
  if (purpose != wire::Purpose::kAgent || host == nullptr) {
    return links_.Verifiers(purpose, principal);
  }
  // The verifier was checked before it was recorded.
  return {crypto::ParseVerifier(host->verifier()).value()};
}

}  // namespace quorate::master
