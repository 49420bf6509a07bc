#include "core/discovery/original_apps.h"

#include <glog/logging.h>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/discovery/services.h"
#include "core/http/url.h"
#include "core/json/large_json.h"
#include "core/json/value.h"
#include "core/text/text.h"
#include "io/status_macros.h"

namespace quorate::discovery {
namespace {

// Marathon 1.4 has them inside `docker`.
const json::Value::Array& PortMappingsOf(const json::Value& app) {
  const json::Value& container = app["container"];
  return (container["portMappings"].is_array()
              ? container
              : container["docker"])["portMappings"]
      .items();
}

std::optional<HealthCheck> CheckOfPort(const json::Value& app, size_t index,
                                       uint16_t number) {
  for (const json::Value& check : app["healthChecks"].items()) {
    if (check["protocol"].AsString() == "COMMAND") continue;
    if (check["port"].is_null() ? check["portIndex"].AsUint() == index
                                : PortOf(check["port"]) == number) {
      return ParseHealthCheck(check);
    }
  }
  return std::nullopt;
}

bool TaskServes(const json::Value& app, const json::Value& task, bool served) {
  if (task["state"].AsString() != "TASK_RUNNING") return false;
  for (const json::Value& result : app["readinessCheckResults"].items()) {
    if (result["taskId"].AsString() == task["id"].AsString() &&
        !result["ready"].AsBool()) {
      return false;
    }
  }
  size_t passed = 0;
  for (const json::Value& result : task["healthCheckResults"].items()) {
    if (result["alive"].AsBool()) {
      ++passed;
    } else if (!result["lastFailure"].AsString().empty()) {
      return false;
    }
  }
  return served || passed >= app["healthChecks"].items().size();
}

std::string ContainerAddressOf(const json::Value& task) {
  for (const json::Value& item : task["ipAddresses"].items()) {
    const absl::string_view ip = item["ipAddress"].AsString();
    if (http::IsIpv4Address(ip)) return std::string(ip);
  }
  return "";
}

// A task's `ports` has an item only for each port with a host port.
void AddServers(const json::Value& app, const json::Value& task,
                Service& service) {
  const json::Value::Array& mappings = PortMappingsOf(app);
  size_t host_index = 0;
  for (size_t i = 0; i < service.ports.size(); ++i) {
    const io::Endpoint server =
        mappings.empty() || !mappings[i]["hostPort"].is_null()
            ? io::Endpoint{std::string(task["host"].AsString()),
                           PortOf(task["ports"][host_index++])}
            : io::Endpoint{ContainerAddressOf(task),
                           PortOf(mappings[i]["containerPort"])};
    if (!server.ip.empty() && server.port != 0) {
      service.ports[i].servers.insert(server);
    }
  }
}

Service ServiceWithoutServers(const json::Value& app) {
  Service service;
  for (const auto& [name, value] : app["labels"].members()) {
    service.labels.emplace(name, value.AsString());
  }
  const json::Value::Array& mappings = PortMappingsOf(app);
  const bool mapped = !mappings.empty();
  for (const json::Value& port :
       mapped ? mappings : app["portDefinitions"].items()) {
    service.ports.push_back(
        {.number = PortOf(port[mapped ? "servicePort" : "port"]),
         .tcp = absl::StrContains(port["protocol"].AsString("tcp"), "tcp"),
         .check =
             CheckOfPort(app, service.ports.size(),
                         PortOf(port[mapped ? "containerPort" : "port"]))});
  }
  return service;
}

}  // namespace

absl::StatusOr<Services> ParseOriginalApps(absl::string_view body,
                                           std::set<std::string>& serving) {
  Services services;
  std::set<std::string> now_serving;
  const auto add_app = [&](absl::string_view text) {
    const absl::StatusOr<json::Value> app = json::Parse(text);
    if (!app.ok()) return app.status();
    Service service = ServiceWithoutServers(*app);
    for (const json::Value& task : (*app)["tasks"].items()) {
      const std::string id(task["id"].AsString());
      if (!TaskServes(*app, task, serving.contains(id))) continue;
      now_serving.insert(id);
      AddServers(*app, task, service);
    }
    services.emplace((*app)["id"].AsString(), std::move(service));
    return absl::OkStatus();
  };
  // Some thousand apps have more values than json::Parse allows.
  RETURN_IF_ERROR(json::ReadObject(body, {{"apps", add_app}}).status());
  if (services.empty() &&
      !json::Parse(body).value_or(json::Value())["apps"].is_array()) {
    return absl::InvalidArgumentError("the response has no list of apps");
  }
  serving = std::move(now_serving);
  return services;
}

ServerResolver::ServerResolver(io::Clock& clock, io::Network& network,
                               Cache& cache, Services services, Done done)
    : clock_(clock),
      network_(network),
      cache_(cache),
      services_(std::move(services)),
      done_(std::move(done)) {
  for (const auto& [id, service] : services_) {
    for (const ServicePort& port : service.ports) {
      for (const io::Endpoint& server : port.servers) hosts_.insert(server.ip);
    }
  }
  next_ = hosts_.begin();
  step_ = clock_.RunAfter(io::Duration::zero(), [this] { LookUpNext(); });
}

void ServerResolver::LookUpNext() {
  next_ = std::find_if(next_, hosts_.end(), [this](const std::string& host) {
    const auto known = cache_.find(host);
    return known == cache_.end() ||
           (known->second.ip.empty() && known->second.retry_at <= clock_.Now());
  });
  if (next_ == hosts_.end()) return std::exchange(done_, nullptr)(Result());
  const std::string& host = *next_++;
  lookup_ = http::ResolveEndpoint(
      network_, host, /*port=*/0, /*attempt=*/0,
      [this, &host](const absl::StatusOr<io::Endpoint>& found) {
        LOG_IF(WARNING, !found.ok())
            << "not serving the tasks on " << text::Escaped(host)
            << ": that host name has no IPv4 address here";
        cache_[host] = {found.ok() ? found->ip : "",
                        clock_.Now() + kRetryPause};
        step_ = clock_.RunAfter(io::Duration::zero(), [this] { LookUpNext(); });
      });
}

absl::StatusOr<Services> ServerResolver::Result() {
  std::erase_if(cache_, [this](const auto& entry) {
    return !hosts_.contains(entry.first);
  });
  const auto failed = [](const auto& entry) { return entry.second.ip.empty(); };
  if (!hosts_.empty() && std::ranges::all_of(cache_, failed)) {
    return absl::UnavailableError(absl::StrCat(
        "none of its agents' host names, such as ",
        text::Escaped(*hosts_.begin()), ", has an IPv4 address here"));
  }
  for (auto& [id, service] : services_) {
    for (ServicePort& port : service.ports) {
      for (const io::Endpoint& server : std::exchange(port.servers, {})) {
        const std::string& ip = cache_[server.ip].ip;
        if (!ip.empty()) port.servers.insert({ip, server.port});
      }
    }
  }
  return std::move(services_);
}

}  // namespace quorate::discovery
