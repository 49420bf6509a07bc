#include "core/network/dns/zone.h"

#include <algorithm>
#include <span>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "core/base/crc32c.h"

namespace quorate::dns {
namespace {

using discovery::InstancePort;
using discovery::ServingInstance;

constexpr size_t kMaxLabelBytes = 63;
constexpr size_t kMaxNameBytes = 253;
// With a '-' and eight digits, the label of an instance has at most 63 bytes.
constexpr size_t kMaxInstancePrefixBytes = kMaxLabelBytes - 9;
// Unbound answers no query while it reads the zone, and the 4,096 ports that
// one app may have would add millions of records.
constexpr size_t kMaxPortsPerInstance = 100;

// "db.shop" for "/shop/db".
std::string Reversed(absl::string_view id) {
  std::vector<absl::string_view> parts =
      absl::StrSplit(id, '/', absl::SkipEmpty());
  std::ranges::reverse(parts);
  return absl::StrJoin(parts, ".");
}

// The label of a service in an SRV name.
std::string Underscored(absl::string_view name) {
  const size_t end = std::min(name.find('.'), name.size());
  return absl::StrCat("_", name.substr(0, std::min(end, kMaxLabelBytes - 1)),
                      name.substr(end));
}

// Other hosts cannot reach a container on an agent's bridge.
const std::string& ReachableIp(const ServingInstance& instance) {
  return instance.container_ip.empty() || instance.bridged
             ? instance.agent_ip
             : instance.container_ip;
}

class ZoneBuilder {
 public:
  ZoneBuilder(std::string framework, absl::string_view domain)
      : framework_(std::move(framework)), domain_(domain) {}

  void AddLeaders(const discovery::MarathonInfo& marathon) {
    if (!marathon.ip.empty()) Add(framework_, "A " + marathon.ip);
    if (marathon.master.ip.empty()) return;
    Add("leader", "A " + marathon.master.ip);
    Add("master", "A " + marathon.master.ip);
    for (const char* name : {"_leader._tcp", "_leader._udp"}) {
      Add(name, absl::StrCat("SRV 0 1 ", marathon.master.port, " leader"));
    }
  }

  // A framework cannot add its address to a name of the cluster's own.
  void AddServers(const std::map<std::string, std::string>& servers) {
    for (const auto& [name, ip] : servers) {
      const std::string label = ToLabel(name);
      const bool is_master = name.starts_with("master");
      if (label.empty() || label == "leader" || label == "slave" ||
          label == framework_ || (label.starts_with("master") && !is_master))
        continue;
      Add(label, "A " + ip);
      if (is_master) Add("master", "A " + ip);
    }
  }

  void AddAgents(const std::set<io::Endpoint>& agents) {
    for (const io::Endpoint& agent : agents) {
      Add("slave", "A " + agent.ip);
      Add("_slave._tcp", absl::StrCat("SRV 0 1 ", agent.port, " slave"));
    }
  }

  void AddApp(const std::string& id, const discovery::Service& service) {
    const std::string label = ToLabel(Reversed(id));
    if (label.empty()) return;
    std::vector<std::string> names;
    for (const std::string& name : std::set{label, ToName(Reversed(id))}) {
      if (Claim(name, id)) names.push_back(name);
    }
    for (const ServingInstance& instance : service.instances) {
      const std::string own =
          absl::StrCat(label.substr(0, kMaxInstancePrefixBytes), "-",
                       absl::Hex(Crc32c(instance.task_id), absl::kZeroPad8));
      if (names.empty() || !Claim(own, id)) continue;
      AddAddresses(own, instance);
      for (const std::string& name : names) {
        AddAddresses(name, instance);
        for (const InstancePort& port : ListedPorts(id, instance)) {
          AddPort(name, own, instance, port);
        }
      }
    }
  }

  Zone Take() { return std::move(zone_); }

 private:
  bool Claim(const std::string& name, const std::string& id) {
    // Two names that differ only in their 63rd byte have one SRV name.
    const std::string& owner =
        owners_.try_emplace(Underscored(name), id).first->second;
    if (owner == id) return true;
    zone_.problems.insert(absl::StrCat(
        id, " does not get the name ", name, ".", framework_, ".", domain_,
        ", because the older ", owner, " has it; rename one of them"));
    return false;
  }

  std::span<const InstancePort> ListedPorts(const std::string& id,
                                            const ServingInstance& instance) {
    if (instance.ports.size() <= kMaxPortsPerInstance) return instance.ports;
    zone_.problems.insert(absl::StrCat(
        id, " has SRV records only for its first ", kMaxPortsPerInstance,
        " ports; declare the ports that clients look up first"));
    return std::span(instance.ports).first(kMaxPortsPerInstance);
  }

  void AddAddresses(const std::string& name, const ServingInstance& instance) {
    Add(absl::StrCat(name, ".", framework_), "A " + ReachableIp(instance));
    Add(absl::StrCat(name, ".", framework_, ".slave"),
        "A " + instance.agent_ip);
  }

  void AddPort(const std::string& name, const std::string& own,
               const ServingInstance& instance, const InstancePort& port) {
    const bool on_agent = port.host_port != 0;
    if (!on_agent && (instance.container_ip.empty() || instance.bridged))
      return;
    const std::string record = absl::StrCat(
        "SRV 0 1 ", on_agent ? port.host_port : port.container_port, " ", own,
        ".", framework_, on_agent ? ".slave" : "");
    const std::string port_label = ToLabel(port.name);
    for (const std::string& protocol : port.protocols) {
      const std::string all =
          absl::StrCat(Underscored(name), ".", Underscored(ToLabel(protocol)),
                       ".", framework_);
      Add(all, record);
      if (on_agent) Add(all + ".slave", record);
      if (port_label.empty()) continue;
      Add(absl::StrCat(Underscored(port_label), ".", all), record);
    }
  }

  void Add(const std::string& name, std::string record) {
    if (name.size() + 1 + domain_.size() > kMaxNameBytes) {
      zone_.problems.insert(absl::StrCat(
          name, ".", domain_, " is too long for DNS; shorten the app's id"));
      return;
    }
    std::set<std::string>& records = zone_.records[name];
    if (records.size() < kMaxRecordsPerName) records.insert(std::move(record));
  }

  const std::string framework_;
  const absl::string_view domain_;
  std::map<std::string, std::string> owners_;  // App ids, by SRV label.
  Zone zone_;
};

}  // namespace

Zone BuildZone(const discovery::Services& services,
               const discovery::MarathonInfo& marathon,
               absl::string_view domain) {
  // The target of an SRV record must be a valid name as well.
  const size_t room =
      kMaxNameBytes - kMaxLabelBytes - sizeof("..slave.") - domain.size();
  const std::string framework = ToName(marathon.framework_name);
  if (framework.empty() || framework.size() > room) {
    return {.problems = {"Marathon's --framework_name cannot be a part of a "
                         "DNS name; choose a short one with a letter in it"}};
  }
  std::vector<const discovery::Services::value_type*> apps;
  for (const auto& app : services) apps.push_back(&app);
  std::ranges::stable_sort(apps, {}, [](const auto* app) {
    return app->second.SinceOf(discovery::kNameClaim);
  });
  ZoneBuilder builder(framework, domain);
  builder.AddLeaders(marathon);
  builder.AddAgents(marathon.agents);
  builder.AddServers(marathon.servers);
  for (const auto* app : apps) builder.AddApp(app->first, app->second);
  return builder.Take();
}

std::string RenderZone(const Zone& zone, absl::string_view domain,
                       uint32_t ttl_seconds) {
  // No other server copies the zone, so only the last number of the SOA counts.
  std::string text = absl::StrCat(
      "; Written by marathon-dns, which overwrites any change.\n$ORIGIN ",
      domain, ".\n$TTL ", ttl_seconds, "\n@ SOA localhost. root 1 60 60 86400 ",
      ttl_seconds, "\n@ NS localhost.\n");
  for (const auto& [name, records] : zone.records) {
    for (const std::string& record : records) {
      absl::StrAppend(&text, name, " ", record, "\n");
    }
  }
  return text;
}

std::string ToLabel(absl::string_view text) {
  std::string label;
  for (const char c : text) {
    if (absl::ascii_isalnum(c)) {
      label.push_back(absl::ascii_tolower(c));
    } else if (!label.empty() && (c == '-' || c == '.' || c == '_')) {
      label.push_back('-');
    }
  }
  label.resize(label.find_last_not_of('-') + 1);
  if (label.size() <= kMaxLabelBytes) return label;
  // A cut label keeps its full length. If hyphens at the cut were dropped, the
  // id /team/db---...---x would get the name of /db.
  const size_t last = kMaxLabelBytes - 1;
  return label.substr(0, last) + label[label.find_first_not_of('-', last)];
}

std::string ToName(absl::string_view text) {
  std::vector<std::string> labels;
  for (const absl::string_view part : absl::StrSplit(text, '.')) {
    std::string label = ToLabel(part);
    if (!label.empty()) labels.push_back(std::move(label));
  }
  return absl::StrJoin(labels, ".");
}

}  // namespace quorate::dns
