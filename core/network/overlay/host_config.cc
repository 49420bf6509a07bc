#include "core/network/overlay/host_config.h"

#include <algorithm>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "core/base/json/value.h"
#include "core/base/json/writer.h"
#include "core/network/addresses/names.h"
#include "io/host_network.h"
#include "io/status_macros.h"

namespace quorate::overlay {
namespace {

constexpr int64_t kEthernetMtu = 1500;
constexpr int64_t kJumboMtu = 9216;
constexpr char kOtherMetadata[] = "100.100.100.200, 168.63.129.16";

// Each task has a route of its own, so the reverse path proves a source
// address. Tunnel packets are not tracked, since NAT would break their
// offloaded checksums.
//
// A container reaches another host from its own host's address, which
// restricted ports admit. Its SYN therefore carries $FORWARDED in the urgent
// pointer, which TCP ignores without the flag URG. Networks rewrite the IP
// header's spare bits, and a range of source ports could also be a host's own.
//
// The host of the server gives a caller its service's address, because only
// that host knows which of two instances in an upgrade the replies are for.
constexpr char kChains[] = R"(add table ip $TABLE
delete table ip $TABLE
table ip $TABLE {
  set peers { type ipv4_addr; }
  set hosts { type ipv4_addr; }
  set serving { type ipv4_addr; }
  set withdrawn { type ipv4_addr; }
  set no_metadata { type ipv4_addr; }
  set wants_metadata { type ipv4_addr; flags dynamic,timeout; timeout 10m; size 65535; }
  set refused { type ipv4_addr; }
  set called { type ipv4_addr; flags dynamic,timeout; timeout 30s; size 65535; }
  set interfaces { type ifname; }
  set hairpins { type ipv4_addr . ipv4_addr; }
  set allowed { type mark . ipv4_addr; }
  map marks { type ipv4_addr : mark; }
  map callers { type mark : ipv4_addr; }
  set siblings { type mark . ipv4_addr; }
  map services { type ipv4_addr : verdict; }
  map backends { typeof ip daddr . numgen random mod 2 : ip daddr; }
  map ports { type inet_proto . inet_service : ipv4_addr . inet_service; }
  map published { type inet_service : ipv4_addr . inet_service; }
  chain host_sockets {
  }
  chain publishing {
    jump host_sockets
    ip daddr != $RANGE ip daddr != 127.0.0.0/8 dnat ip to udp dport map @published
  }
  chain pick0 {
    meta l4proto tcp reject with tcp reset
    reject
  }
  chain probed {
    ip daddr $GATEWAY accept
    ip daddr @serving accept
    ip daddr @withdrawn icmp sequence set 1 ip daddr set $GATEWAY accept
    icmp sequence set 2 ip daddr set $GATEWAY
  }
  chain sources {
    type filter hook prerouting priority raw;
    ip saddr $RANGE fib saddr . iif oif missing drop
    ip saddr != $RANGE iifname @interfaces drop
    ip daddr 127.0.0.0/8 iifname @interfaces drop
    udp dport $PORT ip saddr @peers notrack
    icmp type echo-request ip daddr $SUBNET @th,64,32 $PROBE goto probed
  }
  chain restricted {
  }
  chain host_ports {
    type filter hook prerouting priority dstnat - 2;
    ct state != new accept
    ip saddr @hosts $TO_OWN_ADDRESS tcp urgptr != $FORWARDED accept
    iifname != "lo" fib daddr type local jump restricted
  }
  chain unpublished {
    type filter hook forward priority filter - 3;
    ct state established,related accept
    ip daddr @hosts tcp flags syn tcp urgptr set $FORWARDED
    ct status dnat accept
  }
  chain refusing {
    type filter hook output priority filter - 1;
    tcp flags & (syn | ack) == syn ip daddr @refused reject with tcp reset
  }
  chain tunnel_in {
    type filter hook input priority filter - 1;
    udp dport $PORT ip saddr != @peers drop
    udp dport $PORT fib saddr . iif oif missing drop
  }
  chain tunnel_out {
    type filter hook output priority raw;
    udp dport $PORT ip daddr @peers notrack
  }
  chain from_others {
    type nat hook prerouting priority dstnat - 1;
    ip saddr $SUBNET ip daddr vmap @services
    fib daddr type local dnat ip to meta l4proto . th dport map @ports
    meta l4proto udp fib daddr type local jump publishing
  }
  chain from_host {
    type nat hook output priority -101;
    ip daddr vmap @services
    fib daddr type local dnat ip to meta l4proto . th dport map @ports
    meta l4proto udp fib daddr type local jump publishing
  }
  chain leaving {
    type nat hook postrouting priority srcnat - 1;
    oifname "$DEVICE" ip protocol != icmp ip daddr & 0.0.0.255 != 0.0.0.1 update @called { ip daddr }
    $RELAYED snat to $GATEWAY
    ip saddr $SUBNET ip daddr != $RANGE masquerade
    ip saddr . ip daddr @hairpins masquerade
    ip saddr 127.0.0.0/8 ip daddr $SUBNET masquerade
    ip daddr $SUBNET ip saddr $RANGE ip saddr & 0.0.0.255 != 0.0.0.1 meta mark . ip daddr != @siblings snat to meta mark map @callers
  }
  chain sending {
    type filter hook forward priority filter - 2;
    ip daddr { 169.254.0.0/16, $OTHER_METADATA } ip saddr @no_metadata th dport != 53 update @wants_metadata { ip saddr }
    ip daddr 169.254.0.0/16 ip saddr @no_metadata th dport != 53 reject
    ip daddr { $OTHER_METADATA } ip saddr @no_metadata th dport != 53 reject comment "Alibaba and Azure"
    ip saddr $SUBNET ip daddr $RANGE meta mark set ip saddr map @marks
    ct state established,related accept
    oifname "$WIREGUARD" drop
    $RELAYED ct mark set ct mark | $CHECKED accept
    oifname "$DEVICE" ip saddr != $RANGE drop
    udp dport $PORT ip daddr != $RANGE ip saddr != @peers drop
    ip saddr $SUBNET ct mark set ct mark | $CHECKED
  }
  chain receiving {
    type filter hook forward priority filter - 1;
    ip daddr != $SUBNET accept
    ct state established,related accept
    ct state != new drop
    ct mark set ct mark | $CHECKED
    ct status dnat ct original ip daddr != $RANGE accept comment "host ports"
    ip saddr != $RANGE drop
    ip saddr & 0.0.0.255 == 0.0.0.1 accept comment "balancers and checks"
    ip saddr & 0.0.0.255 == 0.0.0.0 accept comment "the trial of the firewall"
    meta mark . ip daddr @allowed accept
    drop
  }
}
)";

// This chain follows those of any firewall, so it hears only what the tunnel
// would receive through WireGuard.
constexpr char kTrialChain[] = R"(table ip $TABLE {
  set heard { type ipv4_addr; flags dynamic,timeout; timeout 20s; size 65535; }
  chain trial {
    type filter hook input priority 10000;
    iifname "$WIREGUARD" udp dport $PORT update @heard { ip saddr }
  }
}
)";

// Matches a flow to a published UDP port whose instance is on another host.
constexpr char kRelayed[] =
    R"(oifname "$DEVICE" meta l4proto udp ct status dnat ct original ip daddr != $RANGE)";

constexpr char kGuard[] =
    "table ip $TABLE_guard { flags owner; "
    "chain translate { type nat hook prerouting priority 0; }; "
    "chain hold { type filter hook forward priority 0; "
    "ct state established,related accept; ct mark & $CHECKED != 0 accept; "
    "ip saddr $SUBNET drop; ip daddr $SUBNET drop; }; }";

// A socket at that address would keep the task from serving port 53 itself.
constexpr char kTaskChains[] = R"(add table ip quorate
delete table ip quorate
table ip quorate {
  chain asking {
    type nat hook output priority -101;
    ip daddr $RESOLVER meta l4proto { tcp, udp } th dport 53 dnat to $GATEWAY
  }
  chain leaving {
    type nat hook postrouting priority srcnat - 1;
    ip saddr 127.0.0.0/8 ip daddr $GATEWAY masquerade
  }
}
)";

std::string Filled(absl::string_view text, const HostConfig& config) {
  return absl::StrReplaceAll(text, {{"$TABLE", config.table()},
                                    {"$RANGE", config.range},
                                    {"$SUBNET", config.subnet_text()},
                                    {"$GATEWAY", config.gateway()},
                                    {"$PORT", absl::StrCat(config.port)},
                                    {"$DEVICE", config.device()},
                                    {"$WIREGUARD", config.wireguard_device()},
                                    {"$PROBE", absl::StrCat(io::kProbeMagic)},
                                    {"$CHECKED", "0x10000000"},
                                    {"$OTHER_METADATA", kOtherMetadata},
                                    {"$RESOLVER", kResolverAddress}});
}

bool IsPlainInterface(absl::string_view name) {
  constexpr size_t kMaxBytes = 15;
  return !name.empty() && name.size() <= kMaxBytes &&
         std::ranges::all_of(name, [](char c) {
           return absl::ascii_isalnum(c) || absl::StrContains("._-", c);
         });
}

std::vector<std::string> VethUplinks(const json::Value& links) {
  std::vector<std::string> names;
  for (const json::Value& link : links.items()) {
    const absl::string_view name = link["ifname"].AsString();
    if (link["linkinfo"]["info_kind"].AsString() == "veth" &&
        !absl::StartsWith(name, "veth") && IsPlainInterface(name))
      names.emplace_back(name);
  }
  return names;
}

// Replies and connections to published ports have been accepted before these.
std::string RenderUnpublished(const HostConfig& config) {
  const std::string rule =
      absl::StrCat("add rule ip ", config.table(), " unpublished ");
  std::string text;
  if (IsPlainInterface(config.bridge)) {
    absl::StrAppend(&text, rule, "oifname \"", config.bridge,
                    "\" iifname != \"", config.bridge, "\" drop\n");
  }
  if (!config.filters_forwarding) return text;
  for (const std::string& name : config.veth_uplinks)
    absl::StrAppend(&text, rule, "iifname \"", name, "\" drop\n");
  // Bridges and tunnels belong to programs such as Docker or a VPN, which may
  // turn forwarding on later for their own traffic. Any other Ethernet device
  // is a network card, whenever it is added.
  for (const char* kind :
       {"bridge", "geneve", "openvswitch", "tun", "veth", "vxlan"})
    absl::StrAppend(&text, rule, "meta iifkind \"", kind, "\" accept\n");
  absl::StrAppend(&text, rule, "meta iiftype ether drop\n");
  return text;
}

absl::Status CheckRoutes(const json::Value& routes, const HostConfig& config) {
  const Range range = Range::Parse(config.range).value_or(Range());
  absl::Status status;
  for (const json::Value& route : routes.items()) {
    const absl::string_view text = route["dst"].AsString();
    const absl::string_view device = route["dev"].AsString();
    // A route that appeared later must not take a working network down.
    if (text == config.range && device == config.device())
      return absl::OkStatus();
    const std::optional<Range> other = Range::Parse(text);
    // VPNs split the default route into a few very large ones.
    if (!other || other->size > kMaxRangeSize || !other->Overlaps(range))
      continue;
    const bool ours = absl::StartsWith(device, "quorate") ||
                      device == config.wireguard_device() ||
                      (other->size == 1 && absl::StartsWith(device, "veth"));
    if (ours) continue;
    status = absl::FailedPreconditionError(absl::StrCat(
        "the range ", config.range, " overlaps the host's route to ", text,
        " on ", device,
        "; give all masters another --cluster_network, or remove the route"));
  }
  return status;
}

}  // namespace

absl::Status FitToHost(absl::string_view inspection, HostConfig& config) {
  ASSIGN_OR_RETURN(const json::Value host, json::Parse(inspection));
  absl::string_view default_device;
  for (const json::Value& route : host["routes"].items()) {
    if (default_device.empty() && route["dst"].AsString() == "default")
      default_device = route["dev"].AsString();
  }
  int64_t mtu = kEthernetMtu;
  config.behind_nat = true;
  for (const json::Value& link : host["links"].items()) {
    const bool has_address = std::ranges::any_of(
        link["addr_info"].items(), [&](const json::Value& each) {
          return ParseAddress(each["local"].AsString()) == config.address;
        });
    const absl::string_view name = link["ifname"].AsString();
    if (name != "lo" &&
        (has_address || (config.behind_nat && name == default_device))) {
      mtu = std::min(kJumboMtu, link["mtu"].AsInt(kEthernetMtu));
    }
    config.behind_nat &= !has_address;
  }
  if (config.link_mtu == 0) config.link_mtu = static_cast<uint32_t>(mtu);
  config.filters_forwarding =
      !config.has_cni_networks && !host["unrouted"].items().empty();
  config.veth_uplinks = VethUplinks(host["unrouted"]);
  return CheckRoutes(host["routes"], config);
}

std::string MacOf(Address host) {
  std::string text = "02:51";
  for (const int shift : {24, 16, 8, 0}) {
    absl::StrAppend(&text, ":",
                    absl::Hex(host >> shift & 255, absl::kZeroPad2));
  }
  return text;
}

std::vector<std::string> DeviceArguments(const HostConfig& config) {
  const Address source = config.encrypted    ? config.subnet + kWireGuardOffset
                         : config.behind_nat ? 0
                                             : config.address;
  return {config.range,
          absl::StrCat(config.task_mtu()),
          config.key_file,
          config.table(),
          config.device(),
          absl::StrCat(config.port),
          MacOf(config.address),
          config.gateway(),
          AddressText(source),
          config.encrypted ? config.wireguard_device() : "none"};
}

std::vector<std::string> TrialArguments(const HostConfig& config) {
  HostConfig encrypted = config;
  encrypted.encrypted = true;
  return {config.wireguard_device(),
          AddressText(config.subnet + kWireGuardOffset),
          absl::StrCat(encrypted.task_mtu()), config.key_file};
}

std::string RenderChains(const HostConfig& config) {
  // Only the connections to the address that other hosts know are marked.
  const std::string to_own_address =
      config.behind_nat ? "" : "ip daddr " + AddressText(config.address);
  const std::string chains =
      absl::StrReplaceAll(kChains, {{"$RELAYED", kRelayed},
                                    {"$FORWARDED", "0x5175"},
                                    {"$TO_OWN_ADDRESS", to_own_address}});
  return Filled(chains + (config.encryption_pending ? kTrialChain : ""),
                config) +
         RenderUnpublished(config);
}

// Frames with two VLAN tags are dropped, because they hide their addresses.
std::string RenderBridgeRules(const HostConfig& config,
                              const BridgePorts& ports) {
  std::string text = "add table bridge $TABLE\ndelete table bridge $TABLE\n";
  if (ports.empty()) return Filled(text, config);
  text +=
      "table bridge $TABLE { chain sources {\n"
      "type filter hook prerouting priority filter;\n";
  for (const auto& [name, address] : ports) {
    if (!IsPlainInterface(name)) continue;
    const std::string from =
        absl::StrCat("iifname \"", name, "\" meta protocol ");
    absl::StrAppend(
        &text, from, "{ 8021q, 8021ad } drop\n", from,
        "ip ip daddr { 169.254.0.0/16, $OTHER_METADATA } ip saddr != ",
        AddressText(address), " drop\n");
  }
  return Filled(text + "}\n}\n", config);
}

std::string RenderGuard(const HostConfig& config) {
  return Filled(kGuard, config);
}

std::string RenderTaskChains(const HostConfig& config) {
  return Filled(kTaskChains, config);
}

std::string RenderCniNetwork(const HostConfig& config,
                             const std::string& directory) {
  std::string text;
  json::JsonWriter out(&text);
  out.StartObject().Key("cniVersion").String("1.0.0").Key("type").String("ptp");
  out.Key("mtu").Uint(config.task_mtu()).Key("ipam").StartObject();
  out.Key("type").String("host-local").Key("dataDir").String(directory);
  out.Key("subnet").String(config.subnet_text());
  out.Key("rangeEnd").String(AddressText(config.subnet + kWireGuardOffset - 1));
  out.Key("routes").StartArray().StartObject().Key("dst").String("0.0.0.0/0");
  out.EndObject().EndArray().EndObject().EndObject();
  return text;
}

}  // namespace quorate::overlay
