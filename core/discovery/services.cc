#include "core/discovery/services.h"

#include <algorithm>
#include <cstdint>
#include <string>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/base/mutation.h"
#include "core/json/value.h"
#include "core/json/writer.h"

namespace quorate::discovery {
namespace {

ServicePort ParsePort(const json::Value& json) {
  ServicePort port{
      .number = PortOf(json["servicePort"]),
      .tcp = absl::StrContains(json["protocol"].AsString(), "tcp")};
  if (const json::Value& check = json["healthCheck"]; check.is_object()) {
    port.check = ParseHealthCheck(check);
  }
  for (const json::Value& endpoint : json["endpoints"].items()) {
    const absl::string_view state = endpoint["state"].AsString();
    const bool serves =
        state == "serving" ||
        (state == "unhealthy" && Mutated(Bug::kHaproxyKeepsUnhealthy));
    const io::Endpoint server{std::string(endpoint["ip"].AsString()),
                              PortOf(endpoint["port"])};
    if (serves && IsIpv4Address(server.ip) && server.port != 0) {
      port.servers.insert(server);
    }
  }
  return port;
}

// Empty unless `value` is an IPv4 address.
std::string AddressOf(const json::Value& value) {
  const std::string text(value.AsString());
  return IsIpv4Address(text) ? text : "";
}

void AddIfServing(const json::Value& json, Service& service) {
  ServingInstance instance{.task_id = std::string(json["taskId"].AsString()),
                           .agent_ip = AddressOf(json["agentIp"]),
                           .container_ip = AddressOf(json["containerIp"]),
                           .bridged = json["bridged"].AsBool()};
  const bool listed =
      json["state"].AsString() == "serving" || json["listed"].AsBool();
  if (!listed || instance.agent_ip.empty()) return;
  for (const json::Value& item : json["ports"].items()) {
    InstancePort& port = instance.ports.emplace_back();
    port.name = std::string(item["name"].AsString());
    for (const json::Value& protocol : item["protocols"].items()) {
      port.protocols.emplace_back(protocol.AsString());
    }
    port.host_port = PortOf(item["hostPort"]);
    port.container_port = PortOf(item["containerPort"]);
  }
  service.instances.push_back(std::move(instance));
}

void EncodePort(const ServicePort& port, json::JsonWriter& out) {
  out.StartObject().Key("servicePort").Int(port.number);
  out.Key("protocol").String(port.tcp ? "tcp" : "udp");
  if (const auto& check = port.check) {
    out.Key("healthCheck").StartObject();
    out.Key("protocol").String(check->protocol).Key("path").String(check->path);
    out.Key("gracePeriodSeconds").Int(check->grace_period_seconds);
    out.Key("intervalSeconds").Int(check->interval_seconds);
    out.Key("timeoutSeconds").Int(check->timeout_seconds);
    out.Key("maxConsecutiveFailures").Int(check->max_failures).EndObject();
  }
  out.Key("endpoints").StartArray();
  for (const io::Endpoint& server : port.servers) {
    out.StartObject().Key("ip").String(server.ip).Key("port").Int(server.port);
    out.Key("state").String("serving").EndObject();
  }
  out.EndArray().EndObject();
}

void EncodeRoutes(const Service& service, json::JsonWriter& out) {
  out.Key("labels").StartObject();
  for (const auto& [name, value] : service.labels) {
    if (absl::StartsWithIgnoreCase(name, "HAPROXY"))
      out.Key(name).String(value);
  }
  out.EndObject().Key("ports").StartArray();
  for (const ServicePort& port : service.ports) EncodePort(port, out);
  out.EndArray();
}

void ParseRoutes(const json::Value& json, Service& service) {
  for (const auto& [name, value] : json["labels"].members()) {
    service.labels.emplace(name, value.AsString());
  }
  for (const json::Value& port : json["ports"].items()) {
    service.ports.push_back(ParsePort(port));
  }
}

}  // namespace

uint16_t PortOf(const json::Value& value) {
  return value.AsUint() <= 65535 ? static_cast<uint16_t>(value.AsUint()) : 0;
}

HealthCheck ParseHealthCheck(const json::Value& check) {
  const auto number = [&](const char* name) {
    return static_cast<int>(std::min<uint64_t>(check[name].AsUint(), 1 << 30));
  };
  return {.protocol = std::string(check["protocol"].AsString()),
          .path = std::string(check["path"].AsString()),
          .grace_period_seconds = number("gracePeriodSeconds"),
          .interval_seconds = number("intervalSeconds"),
          .timeout_seconds = number("timeoutSeconds"),
          .max_failures = number("maxConsecutiveFailures")};
}

std::string EncodeServices(const Services& services) {
  std::string text;
  json::JsonWriter out(&text);
  out.StartObject().Key("services").StartArray();
  for (const auto& [id, service] : services) {
    out.StartObject().Key("id").String(id);
    out.Key("claimsSince").Int(service.since);
    out.Key("contestedClaims").StartObject();
    for (const auto& [claim, since] : service.contested_claims) {
      out.Key(claim).Int(since);
    }
    out.EndObject();
    EncodeRoutes(service, out);
    if (!service.versions.empty()) {
      out.Key("versions").StartArray();
      for (const Service& version : service.versions) {
        EncodeRoutes(version, out.StartObject());
        out.EndObject();
      }
      out.EndArray();
    }
    out.EndObject();
  }
  out.EndArray().EndObject();
  return text;
}

absl::StatusOr<Services> ParseServices(absl::string_view body) {
  MarathonInfo unused;
  return ParseServices(body, unused);
}

absl::StatusOr<Services> ParseServices(absl::string_view body,
                                       MarathonInfo& info) {
  const absl::StatusOr<json::Value> json = json::Parse(body);
  if (!json.ok()) return json.status();
  if (!(*json)["services"].is_array()) {
    return absl::InvalidArgumentError("the response has no list of services");
  }
  info = {.framework_name = std::string((*json)["frameworkName"].AsString()),
          .ip = AddressOf((*json)["marathonIp"]),
          .master = io::ParseEndpoint((*json)["master"].AsString())
                        .value_or(io::Endpoint()),
          .barrier = (*json)["barrier"].AsInt()};
  Services services;
  for (const json::Value& app : (*json)["services"].items()) {
    Service& service = services[std::string(app["id"].AsString())];
    service.since = static_cast<int64_t>(app["claimsSince"].AsUint());
    for (const auto& [claim, since] : app["contestedClaims"].members()) {
      service.contested_claims.emplace(claim, since.AsUint());
    }
    ParseRoutes(app, service);
    for (const json::Value& version : app["versions"].items()) {
      ParseRoutes(version, service.versions.emplace_back());
    }
    for (const json::Value& instance : app["instances"].items()) {
      AddIfServing(instance, service);
    }
  }
  return services;
}

}  // namespace quorate::discovery
