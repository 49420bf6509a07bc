#include "core/agent/networks/cni.h"

#include <algorithm>
#include <bit>

#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "core/agent/networks/network_plan.h"
#include "core/base/json/copy.h"
#include "core/network/addresses/addresses.h"
#include "core/protocol/launch_spec/annotate.h"
#include "io/status_macros.h"

namespace quorate::agent {
namespace {

using json::JsonWriter;
using mesos::v1::NetworkInfo;

constexpr char kPortMapPlugin[] =
    R"({"type": "portmap", "capabilities": {"portMappings": true}})";

struct HostRoute {
  std::string device;
  overlay::Range range;
};

// Leaves out the default route, which VPNs split into a few very large ones.
absl::StatusOr<std::vector<HostRoute>> ReadHostRoutes(io::Disk& disk) {
  constexpr size_t kMaxTableBytes = 1 << 20;
  std::vector<HostRoute> routes;
  const auto file = disk.Open("/proc/net/route", io::Disk::Mode::kRead);
  if (absl::IsNotFound(file.status())) return routes;
  RETURN_IF_ERROR(file.status());
  std::string table;
  RETURN_IF_ERROR((*file)->ReadAt(0, kMaxTableBytes, &table));
  for (const absl::string_view line : absl::StrSplit(table, '\n')) {
    const std::vector<std::string> columns = absl::StrSplit(line, '\t');
    uint32_t first = 0;
    uint32_t mask = 0;
    if (columns.size() < 8 || !absl::SimpleHexAtoi(columns[1], &first) ||
        !absl::SimpleHexAtoi(columns[7], &mask))
      continue;
    static_assert(std::endian::native == std::endian::little);
    const overlay::Range range{__builtin_bswap32(first),
                               uint64_t{1} << (32 - std::popcount(mask))};
    if (range.size <= overlay::kMaxRangeSize)
      routes.push_back({columns[0], range});
  }
  return routes;
}

// The default gives way to the host's networks. A cloud routes a whole /16, of
// which the host sees only its own subnet. An existing bridge keeps its range.
absl::StatusOr<std::string> ChooseBridgeSubnet(io::Disk& disk,
                                               const NetworkOptions& options) {
  if (options.bridge_subnet != NetworkOptions().bridge_subnet)
    return options.bridge_subnet;
  const auto routes = ReadHostRoutes(disk);
  if (!routes.ok())
    return launch_spec::Annotate("cannot read the routes", routes.status());
  std::vector<std::string> unused;
  for (const char* subnet : {options.bridge_subnet.c_str(), "172.30.240.0/20",
                             "192.168.240.0/20", "10.199.240.0/20"}) {
    const overlay::Range range =
        overlay::Range::Parse(subnet).value_or(overlay::Range());
    const overlay::Range around{range.first & 0xffff0000, 1 << 16};
    bool is_used = false;
    for (const HostRoute& route : *routes) {
      if (route.device == options.bridge_name && route.range.Overlaps(range))
        return subnet;
      is_used |= route.range.Overlaps(around);
    }
    if (!is_used) unused.emplace_back(subnet);
  }
  return unused.empty() ? options.bridge_subnet : unused.front();
}

// The address leases are shared by all agents of a machine, and end with it.
std::string BridgeConfiguration(const NetworkOptions& options,
                                const std::string& subnet) {
  std::string text;
  JsonWriter writer(&text);
  writer.StartObject().Key("cniVersion").String("1.0.0");
  writer.Key("name").String(kBridgeNetwork).Key("type").String("bridge");
  writer.Key("bridge").String(options.bridge_name);
  writer.Key("isDefaultGateway").Bool(true).Key("ipMasq").Bool(true);
  writer.Key("hairpinMode").Bool(true).Key("ipam").StartObject();
  writer.Key("type").String("host-local");
  writer.Key("subnet").String(subnet);
  writer.Key("dataDir").String("/run/cni/networks").EndObject().EndObject();
  return text;
}

bool MapsPorts(const json::Value& plugin) {
  return plugin["capabilities"]["portMappings"].AsBool();
}

void WriteRuntimeConfig(const json::Value& plugin, const NetworkInfo& request,
                        JsonWriter& writer) {
  writer.Key("runtimeConfig").StartObject();
  if (MapsPorts(plugin)) {
    writer.Key("portMappings").StartArray();
    for (const NetworkInfo::PortMapping& mapping : request.port_mappings()) {
      writer.StartObject().Key("hostPort").Uint(mapping.host_port());
      writer.Key("containerPort").Uint(mapping.container_port());
      writer.Key("protocol").String(mapping.protocol()).EndObject();
    }
    writer.EndArray();
  }
  writer.EndObject();
}

void WriteLabels(const NetworkInfo& request, JsonWriter& writer) {
  writer.Key("labels").StartArray();
  for (const mesos::v1::Label& label : request.labels().labels()) {
    writer.StartObject().Key("key").String(label.key());
    writer.Key("value").String(label.value()).EndObject();
  }
  writer.EndArray();
}

// "cni" is the convention of the CNI project; plugins written for Mesos read
// "org.apache.mesos".
void WriteArgs(const json::Value& plugin, const NetworkInfo& request,
               JsonWriter& writer) {
  writer.Key("args").StartObject();
  json::CopyMembers(plugin["args"], {"cni", "org.apache.mesos"}, writer);
  writer.Key("cni").StartObject();
  json::CopyMembers(plugin["args"]["cni"], {"ips", "labels"}, writer);
  writer.Key("ips").StartArray();
  for (const NetworkInfo::IPAddress& ip : request.ip_addresses()) {
    if (ip.has_ip_address()) writer.String(ip.ip_address());
  }
  WriteLabels(request, writer.EndArray());
  writer.EndObject().Key("org.apache.mesos").StartObject();
  writer.Key("network_info").StartObject().Key("name").String(request.name());
  WriteLabels(request, writer.Key("labels").StartObject());
  writer.EndObject().EndObject().EndObject().EndObject();
}

}  // namespace

absl::StatusOr<std::string> FindCniNetwork(io::Disk& disk,
                                           const NetworkOptions& options,
                                           const std::string& network) {
  absl::StatusOr<std::vector<std::string>> files = std::vector<std::string>();
  if (!options.cni_config_dir.empty())
    files = disk.List(options.cni_config_dir);
  if (!files.ok()) {
    return launch_spec::Annotate("cannot read --network_cni_config_dir",
                                 files.status());
  }
  std::vector<std::string> known = {kBridgeNetwork};
  std::string problems;
  for (const std::string& file : *files) {
    // Editors' backups and packages' leftovers must not shadow the original.
    if (absl::StartsWith(file, ".") || absl::EndsWith(file, "~") ||
        absl::EndsWith(file, ".bak") || absl::StrContains(file, ".dpkg-")) {
      continue;
    }
    const auto content =
        disk.ReadFile(absl::StrCat(options.cni_config_dir, "/", file));
    const std::string text(content.value_or(""));
    const auto parsed = content.ok() ? json::Parse(text) : content.status();
    if (!parsed.ok()) {
      absl::StrAppend(&problems, "; cannot use ", file, ": ",
                      parsed.status().message());
      continue;
    }
    known.emplace_back((*parsed)["name"].AsString());
    if (known.back() == network) return text;
  }
  // An unreadable file may have been meant to replace the built-in bridge.
  if (network == kBridgeNetwork && problems.empty()) {
    ASSIGN_OR_RETURN(const auto subnet, ChooseBridgeSubnet(disk, options));
    return BridgeConfiguration(options, subnet);
  }
  return absl::NotFoundError(absl::StrCat(
      "no file in the agent's --network_cni_config_dir defines it (known "
      "networks: ",
      absl::StrJoin(known, ", "), ")", problems));
}

absl::StatusOr<NetworkRecord::Attachment> PlanAttachment(
    absl::string_view configuration, const NetworkInfo& request,
    const std::string& interface) {
  ASSIGN_OR_RETURN(const json::Value network, json::Parse(configuration));
  json::Value::Array plugins = network["plugins"].items();
  if (plugins.empty()) plugins.push_back(network);
  if (request.port_mappings_size() > 0 &&
      std::ranges::none_of(plugins, MapsPorts)) {
    plugins.push_back(*json::Parse(kPortMapPlugin));
  }
  NetworkRecord::Attachment attachment;
  attachment.set_network(request.name());
  attachment.set_interface(interface);
  for (const json::Value& plugin : plugins) {
    const absl::string_view type = plugin["type"].AsString();
    if (type.empty() || absl::StrContains(type, '/')) {
      return absl::InvalidArgumentError(
          "each plugin of its configuration needs a \"type\" that names a "
          "program in --network_cni_plugins_dir");
    }
    NetworkRecord::Plugin& call = *attachment.add_plugins();
    call.set_type(std::string(type));
    JsonWriter writer(call.mutable_configuration());
    writer.StartObject().Key("name").String(request.name());
    writer.Key("cniVersion").String(network["cniVersion"].AsString("0.3.1"));
    json::CopyMembers(plugin,
                      {"name", "cniVersion", "args", "capabilities",
                       "runtimeConfig", "prevResult"},
                      writer);
    WriteRuntimeConfig(plugin, request, writer);
    WriteArgs(plugin, request, writer);
    writer.EndObject();
  }
  return attachment;
}

std::string WithPreviousResult(const std::string& configuration,
                               const std::string& result) {
  if (result.empty()) return configuration;
  // PlanAttachment has written an object with members and no trailing space.
  return absl::StrCat(absl::StripSuffix(configuration, "}"),
                      ",\"prevResult\":", result, "}");
}

std::vector<std::string> AddressesOf(absl::string_view result) {
  const json::Value parsed = json::Parse(result).value_or(json::Value());
  std::vector<std::string> addresses;
  const auto add = [&](const json::Value& cidr) {
    const absl::string_view text = cidr.AsString();
    if (!text.empty()) addresses.emplace_back(text.substr(0, text.find('/')));
  };
  for (const json::Value& ip : parsed["ips"].items()) add(ip["address"]);
  add(parsed["ip4"]["ip"]);  // Before version 0.3.0.
  add(parsed["ip6"]["ip"]);
  return addresses;
}

}  // namespace quorate::agent
