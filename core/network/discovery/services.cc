#include "core/network/discovery/services.h"

#include <algorithm>
#include <cstdint>
#include <string>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/base/json/value.h"
#include "core/base/json/writer.h"
#include "core/base/mutation.h"
#include "core/protocol/answers/common.pb.h"
#include "core/protocol/answers/ingress.pb.h"
#include "core/protocol/answers/lists.h"
#include "core/protocol/client/apps.h"
#include "core/protocol/client/decode.h"

namespace quorate::discovery {
namespace {

ServicePort ParsePort(const answers::ServicePort& given) {
  ServicePort port{.number = PortOf(given.service_port()),
                   .tcp = absl::StrContains(given.protocol(), "tcp")};
  if (given.has_health_check()) {
    const answers::PortCheck& check = given.health_check();
    port.check = ParseHealthCheck(client::HealthCheck{
        .protocol = check.protocol(),
        .path = check.path(),
        .grace_period_seconds = check.grace_period_seconds(),
        .interval_seconds = check.interval_seconds(),
        .timeout_seconds = check.timeout_seconds(),
        .max_failures = check.max_consecutive_failures()});
  }
  for (const answers::Endpoint& endpoint : given.endpoints()) {
    const absl::string_view state = endpoint.state();
    const bool serves =
        state == "serving" ||
        (state == "unhealthy" && Mutated(Bug::kHaproxyKeepsUnhealthy));
    const io::Endpoint server{endpoint.ip(), PortOf(endpoint.port())};
    if (!http::IsIpv4Address(server.ip) || server.port == 0) continue;
    if (serves) port.servers.insert(server);
    if (endpoint.restarting()) port.restarting.insert(server);
  }
  return port;
}

// Empty unless `text` is an IPv4 address.
std::string AddressOf(const std::string& text) {
  return http::IsIpv4Address(text) ? text : "";
}

void AddIfServing(const answers::ServiceInstance& given, Service& service) {
  ServingInstance instance{.task_id = given.task_id(),
                           .agent_ip = AddressOf(given.agent_ip()),
                           .container_ip = AddressOf(given.container_ip()),
                           .bridged = given.bridged()};
  const bool listed = given.state() == "serving" || given.listed();
  if (!listed || instance.agent_ip.empty()) return;
  for (const answers::BoundPort& item : given.ports()) {
    InstancePort& port = instance.ports.emplace_back();
    port.name = item.name();
    port.protocols = answers::ToVector(item.protocols());
    port.host_port = PortOf(item.host_port());
    port.container_port = PortOf(item.container_port());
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
  if (service.in_doubt) out.Key("inDoubt").Bool(true);
}

// `given` is a service or one of its versions.
void ParseRoutes(const auto& given, Service& service) {
  service.labels = answers::ToMap(given.labels());
  for (const answers::ServicePort& port : given.ports()) {
    service.ports.push_back(ParsePort(port));
    for (const answers::Endpoint& endpoint : port.endpoints()) {
      if (endpoint.state() == "stopping")
        service.stopping_task_ids.insert(endpoint.task_id());
    }
  }
}

}  // namespace

uint16_t PortOf(int64_t number) {
  return number >= 0 && number <= 65535 ? static_cast<uint16_t>(number) : 0;
}

HealthCheck ParseHealthCheck(const client::HealthCheck& check) {
  const auto number = [](uint64_t given) {
    return static_cast<int>(std::min<uint64_t>(given, 1 << 30));
  };
  return {.protocol = check.protocol,
          .path = check.path,
          .grace_period_seconds = number(check.grace_period_seconds),
          .interval_seconds = number(check.interval_seconds),
          .timeout_seconds = number(check.timeout_seconds),
          .max_failures = number(check.max_failures)};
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
    if (service.gets_every_client) out.Key("getsEveryClient").Bool(true);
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
  absl::StatusOr<json::Value> json = json::Parse(body);
  if (!json.ok()) return json.status();
  const auto list = client::Decode<answers::ServiceList>(std::move(json));
  if (!list.ok()) return absl::InvalidArgumentError(list.status().message());
  info = {.framework_name = list->framework_name(),
          .ip = AddressOf(list->marathon_ip()),
          .master = io::ParseEndpoint(list->master()).value_or(io::Endpoint()),
          .barrier = list->barrier(),
          .certificates = list->certificates(),
          .floating_address = AddressOf(list->floating_address())};
  for (const std::string& ip : list->floating_peers()) {
    if (http::IsIpv4Address(ip)) info.floating_peers.insert(ip);
  }
  for (const std::string& item : list->agents()) {
    const absl::StatusOr<io::Endpoint> agent = io::ParseEndpoint(item);
    if (agent.ok() && http::IsIpv4Address(agent->ip))
      info.agents.insert(*agent);
  }
  for (const answers::TextEntry& server : list->servers()) {
    if (http::IsIpv4Address(server.value()))
      info.servers[server.key()] = server.value();
  }
  Services services;
  for (const answers::Service& app : list->services()) {
    Service& service = services[app.id()];
    service.since = app.claims_since();
    service.deploying = app.deploying();
    service.gets_every_client = app.gets_every_client();
    service.contested_claims = answers::ToMap(app.contested_claims());
    ParseRoutes(app, service);
    for (const answers::ServiceVersion& version : app.versions()) {
      ParseRoutes(version, service.versions.emplace_back());
      service.versions.back().in_doubt = version.in_doubt();
    }
    for (const answers::ServiceInstance& instance : app.instances()) {
      AddIfServing(instance, service);
    }
  }
  return services;
}

}  // namespace quorate::discovery
