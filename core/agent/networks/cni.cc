#include "core/agent/networks/cni.h"

#include <algorithm>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/strip.h"
#include "core/agent/launch_steps/annotate.h"
#include "core/agent/networks/network_plan.h"
#include "core/json/copy.h"

namespace quorate::agent {
namespace {

using json::JsonWriter;
using mesos::v1::NetworkInfo;

constexpr char kPortMapPlugin[] =
    R"({"type": "portmap", "capabilities": {"portMappings": true}})";

// The address leases are shared by all agents of a machine, and end with it.
std::string BridgeConfiguration(const NetworkOptions& options) {
  std::string text;
  JsonWriter writer(&text);
  writer.StartObject().Key("cniVersion").String("1.0.0");
  writer.Key("name").String(kBridgeNetwork).Key("type").String("bridge");
  writer.Key("bridge").String(options.bridge_name);
  writer.Key("isDefaultGateway").Bool(true).Key("ipMasq").Bool(true);
  writer.Key("hairpinMode").Bool(true).Key("ipam").StartObject();
  writer.Key("type").String("host-local");
  writer.Key("subnet").String(options.bridge_subnet);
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
    return Annotate("cannot read --network_cni_config_dir", files.status());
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
    return BridgeConfiguration(options);
  }
  return absl::NotFoundError(absl::StrCat(
      "no file in the agent's --network_cni_config_dir defines it (known "
      "networks: ",
      absl::StrJoin(known, ", "), ")", problems));
}

absl::StatusOr<NetworkRecord::Attachment> PlanAttachment(
    absl::string_view configuration, const NetworkInfo& request,
    const std::string& interface) {
  const absl::StatusOr<json::Value> network = json::Parse(configuration);
  if (!network.ok()) return network.status();
  json::Value::Array plugins = (*network)["plugins"].items();
  if (plugins.empty()) plugins.push_back(*network);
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
    writer.Key("cniVersion").String((*network)["cniVersion"].AsString("0.3.1"));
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
