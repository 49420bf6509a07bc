#include "core/network/overlay/name_records.h"

#include <algorithm>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "core/network/addresses/names.h"

namespace quorate::overlay {
namespace {

// A value with a blank or a control character can match no name.
void AddRecords(const std::string& key, const char* type,
                const std::vector<std::string>& values, NameRecords& records) {
  for (const std::string& value : values) {
    if (value.empty() || !std::ranges::all_of(value, absl::ascii_isgraph))
      continue;
    absl::StrAppend(&records[key], key, " ", kTtlSeconds, " ", type, " ", value,
                    "\n");
  }
}

void AddMemberRecords(const Service& service, const Service::Member& member,
                      NameRecords& records) {
  const std::string owner = absl::StrCat("#", service.address());
  const std::string own = AddressText(member.address());
  const std::string address =
      service.single() ? AddressText(service.address()) : own;
  const auto add = [&](const std::string& name, const std::string& network) {
    if (!IsServiceName(name)) return;
    AddRecords(absl::StrCat(name, ".", SearchDomainOf(network), ".", owner),
               "A", {address}, records);
  };
  AddRecords(address + owner, "PTR", {member.name()}, records);
  if (address != own) AddRecords(own + owner, "PTR", {member.name()}, records);
  for (const std::string& network : service.networks()) {
    add(member.name(), network);
    // On a shared network, a freely chosen name could divert another team.
    if (member.hostname() != member.name() &&
        IsOwnNetwork(network, service.id()))
      add(member.hostname(), network);
  }
}

std::vector<std::string> TextsOf(
    const google::protobuf::RepeatedField<Address>& addresses) {
  std::vector<std::string> texts(addresses.size());
  std::ranges::transform(addresses, texts.begin(), AddressText);
  return texts;
}

// A name always has an address, so that a proxy can start before its servers.
std::vector<std::string> AddressesOfName(const Service& service) {
  const auto& listed =
      service.exclusive() ? service.backends() : service.instances();
  if (service.names_instances() && !listed.empty()) return TextsOf(listed);
  return {AddressText(service.address())};
}

}  // namespace

bool CanForwardTo(const std::vector<std::string>& servers,
                  const HostConfig& config) {
  const Range range = Range::Parse(config.range).value_or(Range());
  return std::ranges::all_of(servers, [&](const std::string& server) {
    const Address address = ParseAddress(server).value_or(0);
    return address != 0 && address >> 24 != 127 && !range.Contains(address);
  });
}

NameRecords RecordsOfService(const Service& service) {
  NameRecords records;
  if (service.address() == 0) return records;
  const std::vector<std::string> instances = TextsOf(service.instances());
  const std::vector<std::string> addresses = AddressesOfName(service);
  for (const std::string& name : service.names()) {
    if (name.starts_with(kUdpPortPrefix) && name.find('.') == name.npos)
      continue;
    const std::string full = absl::StrCat(name, ".", kDomain, ".");
    AddRecords(full, "A", addresses, records);
    AddRecords("tasks." + full, "A", instances, records);
  }
  for (const Service::Member& member : service.members())
    AddMemberRecords(service, member, records);
  return records;
}

NameRecords RecordsOfTask(Address task, const NameView& view,
                          const HostConfig& config) {
  const std::string key = "task:" + AddressText(task);
  NameRecords records;
  AddRecords(key, "NETWORK", view.networks, records);
  AddRecords(key, "SELF", view.own_names, records);
  AddRecords(key, CanForwardTo(view.servers, config) ? "SERVER" : "DIRECT",
             view.servers, records);
  AddRecords(key, "SEARCH", view.search, records);
  return records;
}

NameRecords RecordsOfHost(const HostConfig& config) {
  NameRecords records;
  AddRecords("host", "RANGE", {config.range}, records);
  AddRecords("host", "SERVER", config.forwarders, records);
  return records;
}

}  // namespace quorate::overlay
