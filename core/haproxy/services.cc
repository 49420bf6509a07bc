#include "core/haproxy/services.h"

#include <algorithm>
#include <cstdint>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/base/mutation.h"
#include "core/json/value.h"

namespace quorate::haproxy {
namespace {

// 0 unless `value` is a port number.
uint16_t PortOf(const json::Value& value) {
  return value.AsUint() <= 65535 ? static_cast<uint16_t>(value.AsUint()) : 0;
}

ServicePort ParsePort(const json::Value& json) {
  ServicePort port{
      .number = PortOf(json["servicePort"]),
      .tcp = absl::StrContains(json["protocol"].AsString(), "tcp")};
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

}  // namespace

absl::StatusOr<Services> ParseServices(absl::string_view body) {
  const absl::StatusOr<json::Value> json = json::Parse(body);
  if (!json.ok()) return json.status();
  if (!(*json)["services"].is_array()) {
    return absl::InvalidArgumentError("the response has no list of services");
  }
  Services services;
  for (const json::Value& app : (*json)["services"].items()) {
    Service& service = services[std::string(app["id"].AsString())];
    for (const auto& [name, value] : app["labels"].members()) {
      service.labels.emplace(name, value.AsString());
    }
    for (const json::Value& port : app["ports"].items()) {
      service.ports.push_back(ParsePort(port));
    }
  }
  return services;
}

}  // namespace quorate::haproxy
