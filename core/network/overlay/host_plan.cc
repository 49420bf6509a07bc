#include "core/network/overlay/host_plan.h"

#include <algorithm>
#include <iterator>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "core/base/crc32c.h"
#include "core/network/addresses/names.h"

namespace quorate::overlay {
namespace {

using Rows = HostPlan::Rows;

// The kinds of rows. A kind that begins with '@' names a set or map of
// nftables.
constexpr char kRoute[] = "route";
constexpr char kNeighbour[] = "neighbour";
constexpr char kForwarding[] = "fdb";
constexpr char kWireGuard[] = "wireguard";
constexpr char kName[] = "name";  // The value has its records.
// UDP flows never end, so they are deleted when their destination changes.
constexpr char kServiceFlows[] = "service flows";
constexpr char kPortFlows[] = "port flows";
constexpr char kBridgeRules[] = "bridge";  // The value has the whole table.
constexpr char kIpv6Rules[] = "ipv6";      // Likewise.
constexpr char kLoopback[] = "loopback";
constexpr char kReset[] = "reset";  // The key is a line for that action.

// This is both an owner and the kind of its row, which has a chain's rules.
constexpr char kRestrictions[] = "all restrictions";
constexpr char kExclusionsOwner[] = "all exclusions";
constexpr char kMetadataOwner[] = "no metadata";
constexpr char kGoToPick[] = "goto pick";

void AddNameRows(const NameRecords& records, Rows& rows) {
  for (const auto& [key, lines] : records) rows[{kName, key}] = lines;
}

void AddAllowedRows(CallerFilter::Pairs pairs, Rows& rows) {
  for (std::string& pair : pairs) rows[{"@allowed", std::move(pair)}];
}

void AddPeerRows(const Table& table, const HostConfig& config, Rows& rows) {
  const std::string device = " dev " + config.device();
  AddNameRows(RecordsOfHost(config), rows);
  for (const Entry* entry : table.WithPrefix(kHostPrefix)) {
    const Host& peer = entry->host();
    if (peer.address() == config.address) continue;
    rows[{"@hosts", AddressText(peer.address())}];
    if (config.encryption_pending) {
      rows[{"@peers", AddressText(peer.address())}];
      rows[{"@peers", AddressText(peer.subnet() + kWireGuardOffset)}];
    }
    if (config.encrypted && peer.public_key().empty()) continue;
    const std::string gateway = AddressText(peer.subnet() + kGatewayOffset);
    const std::string end = AddressText(
        config.encrypted ? peer.subnet() + kWireGuardOffset : peer.address());
    rows[{"@peers", end}];
    rows[{kRoute, AddressText(peer.subnet()) + "/24" + device}] =
        absl::StrCat("via ", gateway, " onlink");
    rows[{kNeighbour, gateway + device}] = "lladdr " + MacOf(peer.address());
    rows[{kForwarding, MacOf(peer.address()) + device}] = "dst " + end;
    if (config.encrypted)
      rows[{kRoute, end + " dev " + config.wireguard_device()}];
  }
  if (config.encrypted)
    rows[{kWireGuard, ""}] = RenderWireGuardPeers(table, config);
}

void AddRestrictionRules(const RestrictedPorts& ports, const HostConfig& config,
                         std::string& text) {
  for (const auto& [port, networks] : ports) {
    const std::string rule = absl::StrCat("add rule ip ", config.table(),
                                          " restricted tcp dport ", port);
    for (const std::string& network : networks)
      absl::StrAppend(&text, rule, " ip saddr ", network, " accept\n");
    absl::StrAppend(&text, rule, " drop\n");
  }
}

// A program on the host's network often listens on IPv6 too. The cluster and
// the admitted networks use only IPv4, so no other host needs that way in.
std::string RenderIpv6Rules(const HostConfig& config,
                            const std::set<uint32_t>& closed_ports) {
  const std::string table = "table ip6 " + config.table();
  std::string text = absl::StrCat("add ", table, "\ndelete ", table, "\n");
  if (closed_ports.empty()) return text;
  return absl::StrCat(
      text, table, " { chain restricted {\n",
      "type filter hook input priority filter - 1;\n",
      "iifname != \"lo\" tcp flags & (syn | ack) == syn tcp dport { ",
      absl::StrJoin(closed_ports, ", "), " } drop\n}\n}\n");
}

void AddExclusionRows(const Routing::Exclusions& exclusions, Rows& rows) {
  for (const Address each : exclusions.refused) {
    rows[{"@refused", AddressText(each)}];
  }
  for (const Address each : exclusions.reset) {
    rows[{kReset, "peer " + AddressText(each)}];
  }
}

// One failed check leaves a service without a backend for a moment. That must
// not end its connections.
void AddExclusiveRow(const Service& service, Rows& rows) {
  if (!service.exclusive() || service.backends().empty()) return;
  std::string line = "only " + AddressText(service.address());
  for (const Address backend : service.backends()) {
    absl::StrAppend(&line, " ", AddressText(backend));
  }
  rows[{kReset, line}];
}

// A host sends all ports of a service to one instance, because a client may use
// several of them for one session. An instance of its own sees the client's
// address. Among others, a hash keeps the choice while the rest come and go.
void AddPublishedRows(const Service& service, std::vector<Address> backends,
                      const HostConfig& config, Rows& rows) {
  const Range range = Range::Parse(config.range).value_or(Range());
  std::erase_if(backends, [&](Address each) { return !range.Contains(each); });
  if (backends.empty()) return;
  const std::string chosen =
      AddressText(std::ranges::max(backends, {}, [&](Address each) {
        return std::pair(SubnetOf(each) == config.subnet,
                         Crc32c(absl::StrCat(each + config.subnet)));
      }));
  for (const Service::UdpPort& port : service.udp_ports()) {
    const std::string number = absl::StrCat(port.published());
    if (std::ranges::count(service.names(), kUdpPortPrefix + number) == 0)
      continue;
    rows[{"@published", number}] = rows[{kPortFlows, "--dport " + number}] =
        absl::StrCat(chosen, " . ", port.target());
  }
}

void AddServiceRows(const Service& service, const Routing& routing,
                    const HostConfig& config, Rows& rows) {
  if (service.address() == 0) return;
  const Range range = Range::Parse(config.range).value_or(Range());
  const std::string address = AddressText(service.address());
  AddExclusiveRow(service, rows);
  int count = 0;
  for (const Address backend : routing.Choose(service)) {
    if (!range.Contains(backend)) continue;
    rows[{"@backends", absl::StrCat(address, " . ", count++)}] =
        AddressText(backend);
    rows[{kServiceFlows, absl::StrCat("--orig-dst ", address, " --reply-src ",
                                      AddressText(backend))}];
  }
  rows[{"@services", address}] = absl::StrCat(kGoToPick, count);
  AddNameRows(RecordsOfService(service), rows);
  if (service.udp_ports_size() > 0)
    AddPublishedRows(service, routing.Choose(service), config, rows);
}

template <typename Format>
std::string Lines(const Rows& rows, const char* kind, const Format& format) {
  std::string text;
  for (auto it = rows.lower_bound({kind, ""});
       it != rows.end() && it->first.first == kind; ++it) {
    text += format(it->first.second, it->second);
  }
  return text;
}

std::string KeyLines(const Rows& rows, const char* kind) {
  return Lines(rows, kind, [](auto& key, auto&) { return key + "\n"; });
}

std::string RecordLines(const Rows& rows) {
  return Lines(rows, kName, [](auto&, auto& lines) { return lines; });
}

// Input for `ip -batch` or `bridge -batch`.
std::string BatchLines(const Rows& removed, const Rows& added,
                       const char* kind) {
  const auto remove = [&](auto& key, auto&) {
    return added.contains({kind, key}) ? ""
                                       : absl::StrCat(kind, " del ", key, "\n");
  };
  const auto add = [&](auto& key, auto& value) {
    return absl::StrCat(kind, " replace ", key, " ", value, "\n");
  };
  return Lines(removed, kind, remove) + Lines(added, kind, add);
}

void AddCall(const char* action, std::string input,
             std::vector<io::HostCall>& calls) {
  if (!input.empty()) calls.push_back({action, {}, std::move(input)});
}

void AddDeviceCalls(const Rows& removed, const Rows& added,
                    std::vector<io::HostCall>& calls) {
  if (const auto peers = added.find({kWireGuard, ""}); peers != added.end()) {
    calls.push_back({"peers", {}, peers->second});
  }
  AddCall("forwarding", BatchLines(removed, added, kForwarding), calls);
  AddCall("routes",
          BatchLines(removed, added, kNeighbour) +
              BatchLines(removed, added, kRoute),
          calls);
  AddCall("loopback", KeyLines(added, kLoopback), calls);
}

// These rules have their own transaction, because a kernel may lack them.
void AddBridgeCall(const HostConfig& config, const Rows& removed,
                   const Rows& added, std::vector<io::HostCall>& calls) {
  if (const auto rules = added.find({kBridgeRules, ""}); rules != added.end()) {
    AddCall("bridge_rules", rules->second, calls);
  } else if (removed.contains({kBridgeRules, ""})) {
    AddCall("bridge_rules", RenderBridgeRules(config, {}), calls);
  }
}

// So do these.
void AddIpv6Call(const HostConfig& config, const Rows& removed,
                 const Rows& added, std::vector<io::HostCall>& calls) {
  if (const auto rules = added.find({kIpv6Rules, ""}); rules != added.end()) {
    AddCall("ipv6_rules", rules->second, calls);
  } else if (removed.contains({kIpv6Rules, ""})) {
    AddCall("ipv6_rules", RenderIpv6Rules(config, {}), calls);
  }
}

std::string EndedFlows(const Rows& removed, const Rows& added) {
  return KeyLines(removed, kServiceFlows) + KeyLines(removed, kPortFlows) +
         KeyLines(added, kPortFlows);
}

std::vector<std::string> PublishedPortsIn(const Rows& rows) {
  return absl::StrSplit(KeyLines(rows, "@published"), '\n', absl::SkipEmpty());
}

Rows Without(const Rows& rows, const Rows& others) {
  Rows rest;
  std::ranges::set_difference(rows, others, std::inserter(rest, rest.end()));
  return rest;
}

}  // namespace

// A stateful firewall lets the trial pass if only one side has opened the port.
// The keepalive then holds that path open.
std::string RenderWireGuardPeers(const Table& table, const HostConfig& config) {
  std::string text;
  for (const Entry* entry : table.WithPrefix(kHostPrefix)) {
    const Host& peer = entry->host();
    if (peer.address() == config.address || peer.public_key().empty()) continue;
    absl::StrAppend(
        &text, "[Peer]\nPublicKey=", peer.public_key(),
        "\nAllowedIPs=", AddressText(peer.subnet() + kWireGuardOffset),
        "\nEndpoint=", AddressText(peer.address()), ":", config.port + 1,
        "\nPersistentKeepalive=25\n");
  }
  return text;
}

void HostPlan::Apply(const Update& update) {
  if (update.has_self()) {
    self_ = update.self();
    for (const Entry* old : table_.WithPrefix("")) Apply(EntryFor(old->key()));
  }
  for (const Entry& change : update.changes()) Apply(change);
}

void HostPlan::ApplyMembership(const Entry& change) {
  const Membership& old = table_[change.key()].membership();
  const Membership& next = change.membership();
  filter_.SetCaller(change.key(),
                    {absl::StrCat(next.number()),
                     {next.networks().begin(), next.networks().end()}});
  if (old.has_service()) {
    stale_.insert(old.service());
    callers_[old.service()].erase(old.number());
    if (callers_[old.service()].empty()) callers_.erase(old.service());
  }
  if (next.has_service()) {
    stale_.insert(next.service());
    callers_[next.service()].insert(next.number());
  }
  // The membership of a service marks only the packets of that service's tasks.
  const std::string& service = (HasValue(change) ? next : old).service();
  for (const auto& [id, task] : tasks_) {
    if (service.empty() || task.membership.service() == service)
      stale_.insert(id);
  }
}

void HostPlan::Apply(const Entry& change) {
  const std::string& key = change.key();
  if (key.starts_with(kMembershipPrefix)) ApplyMembership(change);
  if (table_[key].has_host()) subnets_.extract(table_[key].host().subnet());
  if (change.has_host()) subnets_.insert(change.host().subnet());
  routing_.OnChange(table_[key], change);
  table_.Apply(change);
  stale_.insert(key.starts_with(kHostPrefix) ? kHostPrefix : key);
}

void HostPlan::AddTask(const std::string& container_id, LocalTask task) {
  const auto& networks = task.membership.networks();
  filter_.SetTask(container_id, {AddressText(task.address),
                                 {networks.begin(), networks.end()}});
  tasks_[container_id] = std::move(task);
  stale_.insert(container_id);
}

void HostPlan::RemoveTask(const std::string& container_id) {
  filter_.SetTask(container_id, {});
  tasks_.erase(container_id);
  stale_.insert(container_id);
}

void HostPlan::SetServing(const std::string& container_id, bool serving) {
  const auto task = tasks_.find(container_id);
  if (task == tasks_.end()) return;
  task->second.serving = serving;
  stale_.insert(container_id);
}

bool HostPlan::RestrictPorts(const std::string& container_id,
                             RestrictedPorts ports) {
  if (restricted_.erase(container_id) == 0 && ports.empty()) return false;
  if (!ports.empty()) restricted_[container_id] = std::move(ports);
  stale_.insert(kRestrictions);
  return true;
}

bool HostPlan::KeepFromMetadata(const std::string& container_id,
                                std::vector<Address> addresses) {
  if (no_metadata_.erase(container_id) == 0 && addresses.empty()) return false;
  if (!addresses.empty()) no_metadata_[container_id] = std::move(addresses);
  stale_.insert(kMetadataOwner);
  return true;
}

bool HostPlan::GuardBridgePorts(const std::string& container_id,
                                BridgePorts ports) {
  if (bridge_ports_.erase(container_id) == 0 && ports.empty()) return false;
  if (!ports.empty()) bridge_ports_[container_id] = std::move(ports);
  stale_.insert(kMetadataOwner);
  return true;
}

void HostPlan::SetVerdicts(ReachMap verdicts) {
  verdicts_ = std::move(verdicts);
  stale_.insert(kExclusionsOwner);
}

void HostPlan::UpdateRouting(const HostConfig& config) {
  ReachMap all = verdicts_;
  for (const Address backend : routing_.BackendsIn(config.subnet)) {
    all[backend] = Reach::kDown;
  }
  for (const auto& [id, task] : tasks_) {
    all.erase(task.address);
    if (!task.serving) all[task.address] = Reach::kWithdrawn;
  }
  stale_.merge(routing_.SetVerdicts(std::move(all)));
  stale_.insert(kExclusionsOwner);
}

void HostPlan::AddConnectionCalls(const Rows& removed, const Rows& added,
                                  std::vector<io::HostCall>& calls) const {
  std::set<std::string> unreachable;
  for (const auto& [id, value] : removed) {
    if (id.first == "@backends" &&
        routing_.ReachOf(ParseAddress(value).value_or(0)) >= Reach::kSilent)
      unreachable.insert(value + "\n");
  }
  AddCall("redirect", absl::StrJoin(unreachable, ""), calls);
  std::string resets = KeyLines(added, kReset);
  if (resets.empty()) return;
  for (const auto& [id, task] : tasks_) {
    absl::StrAppend(&resets, "task ", AddressText(task.address), " ",
                    task.network_namespace, "\n");
  }
  AddCall("reset", std::move(resets), calls);
}

void HostPlan::AddRows(const std::string& owner, const HostConfig& config,
                       Rows& rows) const {
  if (owner == kHostPrefix) return AddPeerRows(table_, config, rows);
  if (owner == kRestrictions) {
    std::string& text = rows[{kRestrictions, ""}];
    text = absl::StrCat("flush chain ip ", config.table(), " restricted\n");
    std::set<uint32_t> all;
    for (const auto& [id, ports] : restricted_) {
      AddRestrictionRules(ports, config, text);
      for (const auto& [port, networks] : ports) all.insert(port);
    }
    if (!all.empty()) rows[{kIpv6Rules, ""}] = RenderIpv6Rules(config, all);
    return;
  }
  if (owner == kMetadataOwner) {
    for (const auto& [id, addresses] : no_metadata_) {
      for (const Address address : addresses)
        rows[{"@no_metadata", AddressText(address)}];
    }
    BridgePorts all;
    for (const auto& [id, ports] : bridge_ports_)
      all.insert(ports.begin(), ports.end());
    if (!all.empty()) rows[{kBridgeRules, ""}] = RenderBridgeRules(config, all);
    return;
  }
  const auto task = tasks_.find(owner);
  if (task != tasks_.end()) {
    const LocalTask& local = task->second;
    AddNameRows(RecordsOfTask(local.address, local.names, config), rows);
    return AddTaskRows(local, rows);
  }
  if (owner == kExclusionsOwner)
    return AddExclusionRows(routing_.Exclude(table_), rows);
  AddServiceRows(table_[owner].service(), routing_, config, rows);
  AddCallerRows(owner, rows);
}

void HostPlan::AddCallerRows(const std::string& service_key, Rows& rows) const {
  const Service& service = table_[service_key].service();
  const auto numbers = callers_.find(service_key);
  if (!service.single() || service.address() == 0 || numbers == callers_.end())
    return;
  const std::string address = AddressText(service.address());
  for (const uint32_t number : numbers->second)
    rows[{"@callers", absl::StrCat(number)}] = address;
  for (const Address instance : service.instances()) {
    rows[{kServiceFlows, absl::StrCat("--orig-src ", AddressText(instance),
                                      " --reply-dst ", address)}];
  }
}

void HostPlan::AddTaskRows(const LocalTask& task, Rows& rows) const {
  const std::string address = AddressText(task.address);
  rows[{"@interfaces", absl::StrCat("\"", task.interface, "\"")}];
  rows[{task.serving ? "@serving" : "@withdrawn", address}];
  rows[{"@hairpins", absl::StrCat(address, " . ", address)}];
  const std::string own =
      absl::StrCat(table_.Granted(task.membership).membership().number());
  rows[{"@marks", address}] = own;
  if (task.membership.has_service())
    rows[{"@siblings", absl::StrCat(own, " . ", address)}];
  for (const LocalTask::Port& port : task.ports) {
    rows[{kLoopback, task.interface}];
    rows[{"@ports", absl::StrCat(port.protocol, " . ", port.host)}] =
        absl::StrCat(address, " . ", port.container);
    if (port.protocol != "udp") continue;
    rows[{kPortFlows, absl::StrCat("--orig-port-dst ", port.host)}] = address;
  }
}

std::pair<Rows, Rows> HostPlan::Refresh(const HostConfig& config) {
  if (has_changes()) UpdateRouting(config);
  Rows before, after;
  CallerFilter::Changes pairs = filter_.TakeChanges();
  AddAllowedRows(std::move(pairs.before), before);
  AddAllowedRows(std::move(pairs.after), after);
  for (const std::string& owner : std::exchange(stale_, {})) {
    Rows& rows = rows_[owner];
    before.merge(std::exchange(rows, {}));
    AddRows(owner, config, rows);
    after.insert(rows.begin(), rows.end());
    if (rows.empty()) rows_.erase(owner);
  }
  return {Without(before, after), Without(after, before)};
}

// Services share their chains, because nft reads all chains before any change.
std::string HostPlan::RenderRules(const HostConfig& config, const Rows& removed,
                                  const Rows& added) {
  const std::string table = absl::StrCat(" ip ", config.table(), " ");
  std::string text =
      Lines(added, kRestrictions, [](auto&, auto& rules) { return rules; });
  for (const auto& [id, value] : removed) {
    if (!id.first.starts_with('@')) continue;
    absl::StrAppend(&text, "delete element", table, id.first.substr(1), " { ",
                    id.second, " }\n");
  }
  for (const auto& [id, value] : added) {
    if (!id.first.starts_with('@')) continue;
    absl::string_view count = value;
    if (absl::ConsumePrefix(&count, kGoToPick) &&
        chains_.emplace(count).second) {
      absl::StrAppend(&text, "add chain", table, "pick", count, "\nadd rule",
                      table, "pick", count,
                      " dnat to ip daddr . numgen random mod ", count,
                      " map @backends\n");
    }
    absl::StrAppend(&text, "add element", table, id.first.substr(1), " { ",
                    id.second, value.empty() ? "" : " : ", value, " }\n");
  }
  return text;
}

std::vector<io::HostCall> HostPlan::TakeChanges(const HostConfig& config) {
  const auto [removed, added] = Refresh(config);
  std::vector<io::HostCall> calls;
  AddDeviceCalls(removed, added, calls);
  AddBridgeCall(config, removed, added, calls);
  if (std::string rules = RenderRules(config, removed, added); !rules.empty())
    calls.push_back({"rules", PublishedPortsIn(added), std::move(rules)});
  AddIpv6Call(config, removed, added, calls);
  AddConnectionCalls(removed, added, calls);
  AddCall("names", KeyLines(removed, kName) + RecordLines(added), calls);
  AddCall("flows", EndedFlows(removed, added), calls);
  return calls;
}

std::vector<io::HostCall> HostPlan::TakeAll(const HostConfig& config) {
  for (const auto& [owner, rows] : rows_) stale_.insert(owner);
  stale_.insert(kHostPrefix);
  const auto [removed, added] = Refresh(config);
  Rows all;
  for (const auto& [owner, rows] : rows_) all.insert(rows.begin(), rows.end());
  AddAllowedRows(filter_.All(), all);
  chains_ = {"0"};
  std::vector<io::HostCall> calls = {
      {"up", DeviceArguments(config), RenderGuard(config)}};
  AddBridgeCall(config, removed, all, calls);
  calls.push_back({"rules", PublishedPortsIn(all),
                   RenderChains(config) + RenderRules(config, {}, all)});
  AddIpv6Call(config, removed, all, calls);
  AddDeviceCalls({}, all, calls);
  if (!config.encrypted && !config.encryption_pending)
    calls.push_back({"remove_wireguard"});
  AddCall("resolver", RecordLines(all), calls);
  AddConnectionCalls(removed, all, calls);
  AddCall("flows", EndedFlows(removed, all), calls);
  return calls;
}

}  // namespace quorate::overlay
