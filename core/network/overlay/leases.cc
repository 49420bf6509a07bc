#include "core/network/overlay/leases.h"

#include <algorithm>
#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "core/base/mutation.h"
#include "core/network/addresses/names.h"
#include "io/status_macros.h"

namespace quorate::overlay {
namespace {

constexpr size_t kMaxServiceIdBytes = 1024;
constexpr size_t kPublicKeyBytes = 32;

uint64_t ServicePoolSize(const Range& range) {
  return std::max<uint64_t>(kSubnetSize, range.size / 32);
}

// The first free value of `pool` after `cursor`, going round; or else 0.
template <typename IsFree>
uint32_t NextFree(const Range& pool, uint32_t step, uint32_t cursor,
                  const IsFree& is_free) {
  for (uint64_t tried = 0; tried < pool.size; tried += step) {
    cursor = pool.Contains(cursor + step) ? cursor + step : pool.first;
    if (is_free(cursor)) return cursor;
  }
  return 0;
}

bool IsPublicKey(const std::string& text) {
  std::string bytes;
  return absl::Base64Unescape(text, &bytes) &&
         bytes.size() == kPublicKeyBytes && absl::Base64Escape(bytes) == text;
}

Address LeaseOf(const Entry& entry) {
  return entry.has_host() ? entry.host().subnet() : entry.service().address();
}

}  // namespace

Leases::Leases(const Table& stored) : table_(stored) {
  if (Mutated(NamedBug("network.leases_forgotten"))) table_ = {};
  for (const Entry* entry : table_.WithPrefix("")) Index(*entry, true);
}

std::vector<Entry> Leases::TakeChanges() {
  std::vector<Entry> changes;
  for (const std::string& key : std::exchange(changed_, {})) {
    changes.emplace_back(table_[key]).set_key(key);
  }
  return changes;
}

Range Leases::range() const {
  return Range::Parse(table_.settings().range()).value_or(Range());
}

absl::Status Leases::Configure(Settings settings) {
  RETURN_IF_ERROR(CheckRange(settings.range()));
  const Range wanted = Range::Parse(settings.range()).value_or(Range());
  std::vector<Entry> outside;
  bool in_use = false;
  for (const Entry* entry : table_.WithPrefix("")) {
    in_use |= entry->service().instances_size() > 0;
    if (LeaseOf(*entry) != 0 && !wanted.Contains(LeaseOf(*entry)))
      outside.push_back(*entry);
  }
  absl::Status status;
  if (in_use && !outside.empty()) {
    status = absl::FailedPreconditionError(absl::StrCat(
        "--cluster_network=", settings.range(),
        " is not applied, because tasks use ", table_.settings().range(),
        "; choose a range that includes it, or scale their apps to 0"));
    settings.set_range(table_.settings().range());
    outside.clear();
  }
  Entry entry = EntryFor(kSettingsKey);
  *entry.mutable_settings() = std::move(settings);
  Change(entry);
  for (const Entry& each : outside) {
    Remove(each.key());
    if (each.has_service()) Grant(each.key(), each.service());
  }
  return status;
}

absl::Status Leases::UsedUp(const std::string& what) const {
  return absl::ResourceExhaustedError(absl::StrCat(
      "the range ", table_.settings().range(), " has no room for ", what,
      "; give all masters a --cluster_network that includes it and is larger"));
}

bool Leases::IsFreeSubnet(Address subnet) const {
  const auto service = addresses_.lower_bound(subnet);
  return !subnets_.contains(subnet) &&
         (service == addresses_.end() || SubnetOf(*service) != subnet);
}

Entry Leases::CursorsEntry() const {
  Entry entry = table_[kCursorsKey];
  entry.set_key(kCursorsKey);
  return entry;
}

absl::Status Leases::PutHost(const std::string& key, Host host) {
  if (!host.public_key().empty() && !IsPublicKey(host.public_key())) {
    return absl::InvalidArgumentError("the agent's WireGuard key is malformed");
  }
  const Range all = range();
  Address subnet = SubnetOf(host.subnet());
  if (const Entry& old = table_[key]; old.has_host()) {
    subnet = old.host().subnet();
    // A restarted agent reports before it has read its key.
    if (host.public_key().empty()) host.set_public_key(old.host().public_key());
  } else if (!all.Contains(subnet) || !IsFreeSubnet(subnet)) {
    const auto skipped = static_cast<uint32_t>(ServicePoolSize(all));
    Entry cursors = CursorsEntry();
    subnet = NextFree({all.first + skipped, all.size - skipped}, kSubnetSize,
                      cursors.cursors().subnet(),
                      [this](Address each) { return IsFreeSubnet(each); });
    if (subnet == 0) return UsedUp("another agent");
    cursors.mutable_cursors()->set_subnet(subnet);
    Change(cursors);
  }
  host.set_subnet(subnet);
  Entry entry = EntryFor(key);
  *entry.mutable_host() = std::move(host);
  Change(entry);
  return absl::OkStatus();
}

void Leases::RevokeFormerKeys(const std::string& key) {
  const Address address = table_[key].host().address();
  for (const Entry* other : table_.WithPrefix(kHostPrefix)) {
    if (other->key() == key || other->host().address() != address) continue;
    Entry former = *other;
    former.mutable_host()->set_public_key("");
    Change(former);
  }
}

Address Leases::NextAddress() {
  if (out_of_addresses_) return 0;
  const Range all = range();
  Entry cursors = CursorsEntry();
  const Address address = NextFree(
      {all.first + 1, ServicePoolSize(all) - 1}, 1, cursors.cursors().address(),
      [this](Address each) {
        return !addresses_.contains(each) && !subnets_.contains(SubnetOf(each));
      });
  out_of_addresses_ = address == 0;
  if (address == 0) return 0;
  cursors.mutable_cursors()->set_address(address);
  Change(cursors);
  return address;
}

absl::Status Leases::PutService(const std::string& key, Service service) {
  service.DiscardUnknownFields();
  service.clear_contested_names();
  // A bad port stays closed. The service must still follow its instances.
  absl::Status ports;
  for (const Service::UdpPort& port :
       std::exchange(*service.mutable_udp_ports(), {})) {
    const uint32_t tunnel = table_.settings().port();
    if (!IsPort(port.published()) || !IsPort(port.target()) ||
        port.published() == tunnel || port.published() == tunnel + 1) {
      ports = absl::InvalidArgumentError(absl::StrCat(
          "its UDP port ", port.published(),
          " is not valid, or carries the cluster network; publish another"));
      continue;
    }
    service.add_names(absl::StrCat(kUdpPortPrefix, port.published()));
    *service.add_udp_ports() = port;
  }
  if (service.id().size() > kMaxServiceIdBytes ||
      std::cmp_greater(
          std::max({service.backends_size(), service.instances_size(),
                    service.members_size()}),
          kMaxInstances) ||
      !std::ranges::all_of(service.names(), IsServiceName)) {
    return absl::InvalidArgumentError(
        "it has a malformed name, too long an id or too many instances");
  }
  // Each key is stored twice.
  if (bytes_ + service.ByteSizeLong() + 2 * key.size() >
      kMaxTableBytes + table_[key].ByteSizeLong()) {
    return absl::ResourceExhaustedError(
        "the network's table has reached 8 MiB; remove apps or aliases");
  }
  RETURN_IF_ERROR(AddMembership(MembershipOf(service.networks())));
  Grant(key, std::move(service));
  return ports;
}

void Leases::Grant(const std::string& key, Service service) {
  const Service& old = table_[key].service();
  service.set_address(old.address() != 0 ? old.address() : NextAddress());
  const std::set<std::string> owned(old.names().begin(), old.names().end());
  std::set<std::string> wanted(service.names().begin(), service.names().end());
  wanted.insert(service.contested_names().begin(),
                service.contested_names().end());
  service.clear_names();
  service.clear_contested_names();
  for (const std::string& name : wanted) {
    const bool taken = names_.contains(name) && !owned.contains(name);
    *(taken ? service.add_contested_names() : service.add_names()) = name;
  }
  Entry entry = EntryFor(key);
  *entry.mutable_service() = std::move(service);
  Change(entry);
}

void Leases::ServeWaiting() {
  out_of_addresses_ = false;
  for (const std::string& key : std::set(waiting_)) {
    Grant(key, table_[key].service());
  }
}

absl::Status Leases::AddMembership(const Membership& membership) {
  const std::vector<std::string> networks(membership.networks().begin(),
                                          membership.networks().end());
  if (networks.empty() || !IsClusterNetwork(networks.front())) {
    return absl::InvalidArgumentError("it names no cluster network");
  }
  RETURN_IF_ERROR(CheckNetworks(networks));
  Entry entry = EntryFor(KeyOf(membership));
  if (HasValue(table_[entry.key()])) return absl::OkStatus();
  // The last numbers are kept for the memberships without which no task starts.
  if (membership.has_service() &&
      (numbers_.size() >= kMaxMemberships / 4 * 3 ||
       membership.service().size() > 2 * kMaxServiceIdBytes))
    return AddMembership(MembershipOf(networks));
  Entry cursors = CursorsEntry();
  const uint32_t number =
      NextFree({1, kMaxMemberships}, 1, cursors.cursors().membership(),
               [this](uint32_t each) { return !numbers_.contains(each); });
  if (number == 0) {
    return absl::ResourceExhaustedError(absl::StrCat(
        "the cluster has ", kMaxMemberships,
        " combinations of networks; one is freed an hour after its last use"));
  }
  cursors.mutable_cursors()->set_membership(number);
  Change(cursors);
  *entry.mutable_membership() = MembershipOf(networks);
  entry.mutable_membership()->set_number(number);
  if (membership.has_service())
    entry.mutable_membership()->set_service(membership.service());
  Change(entry);
  return absl::OkStatus();
}

void Leases::Change(const Entry& entry) {
  const Entry& old = table_[entry.key()];
  if (old.SerializeAsString() ==
      (HasValue(entry) ? entry.SerializeAsString() : "")) {
    return;
  }
  Index(old, false);
  Index(entry, true);
  table_.Apply(entry);
  changed_.insert(entry.key());
}

void Leases::Index(const Entry& entry, bool present) {
  if (!HasValue(entry)) return;
  const size_t bytes = entry.ByteSizeLong() + entry.key().size();
  bytes_ = present ? bytes_ + bytes : bytes_ - bytes;
  const auto note = [present](auto& set, const auto& value) {
    set.erase(value);
    if (present) set.insert(value);
  };
  if (entry.has_host()) note(subnets_, entry.host().subnet());
  if (entry.has_membership()) note(numbers_, entry.membership().number());
  if (!entry.has_service()) return;
  const Service& service = entry.service();
  note(addresses_, service.address());
  for (const std::string& name : service.names()) note(names_, name);
  if (service.address() == 0 || service.contested_names_size() > 0)
    note(waiting_, entry.key());
}

}  // namespace quorate::overlay
