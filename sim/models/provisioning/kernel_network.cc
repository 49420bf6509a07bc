#include "sim/models/provisioning/kernel_network.h"

#include <algorithm>
#include <iterator>
#include <vector>

#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "core/network/addresses/addresses.h"

namespace quorate::sim {
namespace {

constexpr size_t kGatewayArgument = 7;  // See overlay::DeviceArguments.
// These configure what the model does not have.
constexpr absl::string_view kActionsWithoutEffect[] = {
    "bridge_rules", "firewall", "flows",    "ipv6_rules",
    "listeners",    "loopback", "redirect", "task_rules"};

std::vector<std::string> Pieces(absl::string_view text,
                                const char* separators) {
  return absl::StrSplit(text, absl::ByAnyChar(separators), absl::SkipEmpty());
}

std::string FirstThreeBytes(const std::string& address) {
  return address.substr(0, address.rfind('.') + 1);
}

}  // namespace

absl::StatusOr<std::string> KernelNetwork::Run(const io::HostCall& call) {
  if (call.action == "inspect") return "{}";
  if (call.action == "connections") {
    std::string lines;
    for (const auto& [client, server] : connections_) lines += server + "\n";
    return lines;
  }
  if (call.action == "up") {
    gateway_ = call.arguments.at(kGatewayArgument);
    if (call.arguments.back() != "none")
      return StartWireGuard(call.arguments.at(kGatewayArgument + 1));
  } else if (call.action == "try_encryption") {
    SetWireGuardPeers(call.input);
    return absl::StrCat(StartWireGuard(call.arguments.at(1)), "\n",
                        absl::StrJoin(heard_, " "));
  } else if (call.action == "peers") {
    SetWireGuardPeers(call.input);
  } else if (call.action == "remove_wireguard") {
    wireguard_end_.clear();
    wireguard_peers_.clear();
  } else if (call.action == "guard_ports") {
    port_rules_ = call.input;
  } else if (call.action == "reset") {
    Reset(call.input);
  } else if (call.action == "check") {
    if (!has_rules_) return absl::NotFoundError("no table");
  } else if (call.action == "resolver" || call.action == "names") {
    if (call.action == "resolver") names_.Read("reset\n");
    names_.Read(call.input + "commit\n");
  } else if (call.action == "rules") {
    const std::pair before(elements_, has_rules_);
    for (const std::string& line : Pieces(call.input, "\n")) {
      const absl::Status status = ReadRule(line);
      if (status.ok()) continue;
      std::tie(elements_, has_rules_) = before;
      return status;
    }
  } else if (call.action == "routes" || call.action == "forwarding") {
    for (const std::string& line : Pieces(call.input, "\n")) {
      const std::vector<std::string> words = Pieces(line, " ");
      if (words.at(1) == "del" && !hops_.contains(words.at(2)))
        return absl::NotFoundError(line);
      ReadRoute(line);
    }
  } else if (std::ranges::count(kActionsWithoutEffect, call.action) == 0) {
    return absl::InvalidArgumentError("unknown action " + call.action);
  }
  return "";
}

void KernelNetwork::SetBoot(uint64_t boot) {
  if (std::exchange(boot_, boot) == boot) return;
  has_rules_ = false;
  gateway_.clear();
  wireguard_end_.clear();
  wireguard_peers_.clear();
  port_rules_.clear();
  hops_.clear();
  connections_.clear();
}

bool KernelNetwork::HasSubnetOf(const std::string& address) const {
  return FirstThreeBytes(address) == FirstThreeBytes(gateway_);
}

void KernelNetwork::Reset(const std::string& input) {
  const auto has = [&input](const auto&... words) {
    return absl::StrContains(input, absl::StrCat(words...));
  };
  std::erase_if(connections_, [&](const auto& connection) {
    const auto& [client, server] = connection;
    return has("task ", client, " /") &&
           (has("peer ", server, "\n") ||
            has("peer ", FirstThreeBytes(server), "0\n"));
  });
}

absl::Status KernelNetwork::ReadRule(const std::string& line) {
  if (line.starts_with("delete table ip")) {
    elements_.clear();
    heard_.clear();
    has_rules_ = true;
  }
  const std::vector<std::string> words = Pieces(line, " ");
  if (words.size() < 5 || words[1] != "element") return absl::OkStatus();
  const std::vector<std::string> parts = Pieces(line, "{:}");
  const auto part = [&](size_t i) {
    return i < parts.size() ? parts[i].substr(1, parts[i].size() - 2) : "";
  };
  const std::string key = words[4] + " " + part(1);
  const bool done =
      words[0] == "add"
          ? elements_.emplace(key, part(2)).first->second == part(2)
          : elements_.erase(key) == 1;
  return done && has_rules_ ? absl::OkStatus() : absl::AbortedError(line);
}

void KernelNetwork::ReadRoute(const std::string& line) {
  const std::vector<std::string> words = Pieces(line, " ");
  hops_.erase(words.at(2));
  if (words[1] != "del") hops_[words[2]] = words.size() > 6 ? words[6] : "";
}

std::string KernelNetwork::AddContainer(const std::string& id,
                                        const std::string& subnet) {
  const size_t count = addresses_.size();
  // A restarted agent may add a container again.
  std::string& address = addresses_[id];
  if (!address.starts_with(FirstThreeBytes(subnet)))
    address = absl::StrCat(FirstThreeBytes(subnet), 2 + count % 252);
  return absl::StrCat(R"({"interfaces":[{"name":"veth)", count,
                      R"("}],"ips":[{"address":")", address, "/24\"}]}");
}

std::string KernelNetwork::AddressOf(const std::string& id) const {
  auto found = addresses_.find(id);
  if (found == addresses_.end())
    found = addresses_.find(id.substr(0, id.find('.')));
  return found == addresses_.end() ? "" : found->second;
}

std::set<std::string> KernelNetwork::Resolve(const std::string& name) const {
  const auto found =
      names_.Resolve(/*caller=*/0, std::string(absl::StripSuffix(name, ".")));
  return {found.begin(), found.end()};
}

std::set<std::string> KernelNetwork::BackendsOf(
    const std::string& address) const {
  const std::string* chain = Find("services", address);
  int count = 0;
  if (chain == nullptr ||
      !absl::SimpleAtoi(absl::StripPrefix(*chain, "goto pick"), &count))
    return {};
  std::set<std::string> backends;
  for (int i = 0; i < count; ++i) {
    const std::string* backend =
        Find("backends", absl::StrCat(address, " . ", i));
    backends.insert(backend == nullptr ? address : *backend);
  }
  return backends;
}

std::string KernelNetwork::NextHop(const std::string& address) const {
  std::string hop = FirstThreeBytes(address) + "0/24";
  for (int i = 0; i < 3; ++i) hop = hops_.contains(hop) ? hops_.at(hop) : "";
  return hop;
}

std::string KernelNetwork::TunnelTo(const std::string& address) const {
  const std::string hop = NextHop(address);
  return wireguard_peers_.contains(hop) ? wireguard_peers_.at(hop) : hop;
}

bool KernelNetwork::Encrypts(const std::string& address) const {
  return wireguard_peers_.contains(NextHop(address));
}

bool KernelNetwork::Reaches(const std::string& ip, const std::string& address,
                            const KernelNetwork& to) const {
  const std::string hop = NextHop(address);
  if (!to.HasSubnetOf(hop)) return !hop.empty() && to.Find("peers", ip);
  return HasWireGuardWith(to) && to.Find("peers", wireguard_end_);
}

bool KernelNetwork::HasWireGuardWith(const KernelNetwork& other) const {
  return !blocks_wireguard_ && !other.blocks_wireguard_ &&
         wireguard_peers_.contains(other.wireguard_end_) &&
         other.wireguard_peers_.contains(wireguard_end_);
}

void KernelNetwork::HearTrial(const KernelNetwork& from) {
  if (HasWireGuardWith(from) && Find("peers", from.wireguard_end_))
    heard_.insert(from.wireguard_end_);
}

std::string KernelNetwork::StartWireGuard(const std::string& end) {
  constexpr size_t kKeyBytes = 32;
  wireguard_end_ = end;
  return absl::Base64Escape(end + std::string(kKeyBytes - end.size(), ' '));
}

void KernelNetwork::SetWireGuardPeers(const std::string& input) {
  wireguard_peers_.clear();
  std::string end;
  for (const std::string& line : Pieces(input, "\n")) {
    const std::vector<std::string> words = Pieces(line, "=:");
    if (words[0] == "AllowedIPs") end = words.at(1);
    if (words[0] == "Endpoint") wireguard_peers_[end] = words.at(1);
  }
}

// Only the rules that name one port or one source take part.
bool KernelNetwork::Admits(const std::string& ip, int port) const {
  if (absl::StrContains(port_rules_, absl::StrCat("callers { ", ip, " }")))
    return true;
  const overlay::Address client = overlay::ParseAddress(ip).value_or(0);
  for (const std::string& line : Pieces(port_rules_, "\n")) {
    const std::vector<std::string> words = Pieces(line, " ");
    const auto after = [&words](const char* word) {
      const auto found = std::ranges::find(words, word);
      return found == words.end() ? std::string() : *std::next(found);
    };
    const std::string dport = after("dport");
    if (!dport.empty() && dport != absl::StrCat(port)) continue;
    if (words.back() == "drop") return false;
    const auto source = overlay::Range::Parse(after("saddr"));
    if (source && source->Contains(client)) return true;
  }
  return true;
}

const std::string* KernelNetwork::Find(const std::string& set,
                                       const std::string& key) const {
  const auto found = elements_.find(set + " " + key);
  return !has_rules_ || found == elements_.end() ? nullptr : &found->second;
}

}  // namespace quorate::sim
