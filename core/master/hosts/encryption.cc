#include "core/master/hosts/encryption.h"

#include <algorithm>
#include <set>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/network/addresses/public_address.h"

namespace quorate::master {
namespace {

using TunnelHost = EncryptionFacts::Host;

struct EncryptionWait {
  std::string obstacle;
  bool is_fault = false;
};

bool HasPublicAddress(const TunnelHost& host) {
  return overlay::IsPublicAddress(overlay::AddressText(host.address));
}

// A single host sends nothing to others, and so needs no WireGuard yet.
bool EncryptsByDefault(const EncryptionFacts& facts) {
  if (facts.stored.encrypted())
    return std::ranges::any_of(facts.hosts, HasPublicAddress);
  std::set<overlay::Address> addresses;
  bool is_public = false;
  for (const TunnelHost& host : facts.hosts) {
    if (!host.reachable) continue;
    addresses.insert(host.address);
    is_public |= HasPublicAddress(host);
  }
  return is_public && addresses.size() > 1;
}

std::optional<EncryptionWait> FindMissingAgent(
    const std::vector<TunnelHost>& hosts) {
  for (const TunnelHost& host : hosts) {
    if (host.report == nullptr)
      return EncryptionWait{"the agent of " + host.name +
                            " is not connected; start or retire it"};
    if (!host.report->has_encryption())
      return EncryptionWait{"the agent of " + host.name +
                            " runs 3.5; upgrade it"};
  }
  return std::nullopt;
}

std::optional<EncryptionWait> FindFailedTrial(
    const std::vector<TunnelHost>& hosts, const overlay::Settings& settings) {
  for (const TunnelHost& host : hosts) {
    const std::string& obstacle = host.report->encryption_obstacle();
    if (obstacle.empty()) continue;
    return EncryptionWait{
        absl::StrCat("of the host ", host.name, ": ", obstacle), true};
  }
  for (const TunnelHost& to : hosts) {
    const auto& heard = to.report->encryption().heard();  // Sorted.
    for (const TunnelHost& from : hosts) {
      if (from.address == to.address ||
          std::binary_search(heard.begin(), heard.end(), from.subnet))
        continue;
      return EncryptionWait{
          absl::StrCat(
              "no WireGuard packet from ", from.name, " reaches ", to.name,
              "; open UDP port ", settings.port() + 1,
              " between them, and let their own firewalls accept UDP port ",
              settings.port(), " from ", settings.range()),
          true};
    }
  }
  return std::nullopt;
}

std::optional<EncryptionWait> FindClearSender(
    const std::vector<TunnelHost>& hosts) {
  for (const TunnelHost& host : hosts) {
    if (host.report->encryption().sends_encrypted()) continue;
    return EncryptionWait{
        host.name + " still sends in clear; see its agent's log", true};
  }
  return std::nullopt;
}

}  // namespace

EncryptionStep NextEncryptionStep(const EncryptionFacts& facts) {
  if (!facts.flag.value_or(EncryptsByDefault(facts))) return {};
  const bool sends = facts.stored.encrypted();
  std::vector<TunnelHost> hosts = facts.hosts;
  // A host that has missed the trial could return to a network that it cannot
  // join, so only the operator's flag passes over it.
  const bool awaits_all = !sends && !facts.flag;
  std::erase_if(hosts, [&](const TunnelHost& host) {
    return (!host.reachable && !awaits_all) ||
           (host.report != nullptr && host.report->encryption().exempt());
  });
  if (sends && !facts.stored.encryption_pending()) return {.encrypted = true};
  std::optional<EncryptionWait> wait = FindMissingAgent(hosts);
  // A leader of 3.5 would turn encryption off again, and cut all paths.
  if (!wait && !sends && !facts.flag && !facts.older_masters.empty()) {
    wait = EncryptionWait{absl::StrCat(
        "the masters at ", absl::StrJoin(facts.older_masters, ", "),
        " are down or run 3.5; start or upgrade them")};
  }
  if (!wait)
    wait =
        sends ? FindClearSender(hosts) : FindFailedTrial(hosts, facts.stored);
  if (!wait && (sends || hosts.empty())) return {.encrypted = true};
  if (!wait) {
    return {.encrypted = true,
            .pending = true,
            .obstacle = "the hosts are switching to WireGuard"};
  }
  return {.encrypted = sends,
          .pending = true,
          .obstacle = absl::StrCat(
              "traffic is not encrypted yet, because ", wait->obstacle,
              facts.flag ? ""
                         : "; hosts with public addresses encrypt unless the "
                           "masters have --cluster_network_encryption=false"),
          .is_fault = wait->is_fault};
}

}  // namespace quorate::master
