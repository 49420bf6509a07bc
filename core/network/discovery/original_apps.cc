#include "core/network/discovery/original_apps.h"

#include <glog/logging.h>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/base/http/url.h"
#include "core/base/json/large_json.h"
#include "core/base/json/value.h"
#include "core/base/text/text.h"
#include "core/network/discovery/services.h"
#include "core/protocol/client/apps.h"
#include "core/protocol/client/instances.h"
#include "io/status_macros.h"

namespace quorate::discovery {
namespace {

std::optional<HealthCheck> CheckOfPort(const client::AppWithTasks& app,
                                       size_t index, uint16_t number) {
  for (const client::HealthCheck& check : app.definition.health_checks) {
    if (check.protocol == "COMMAND" || check.protocol == "IMAGE") continue;
    if (!check.port ? check.port_index == index
                    : PortOf(*check.port) == number) {
      return ParseHealthCheck(check);
    }
  }
  return std::nullopt;
}

bool TaskServes(const client::AppWithTasks& app, const client::AppTask& task,
                bool served) {
  if (task.state != "TASK_RUNNING") return false;
  for (const client::ReadinessResult& result : app.readiness) {
    if (result.task_id == task.id && !result.ready) {
      return false;
    }
  }
  size_t passed = 0;
  for (const client::HealthResult& result : task.health) {
    if (result.alive) {
      ++passed;
    } else if (!result.last_failure.empty()) {
      return false;
    }
  }
  return served || passed >= app.definition.health_checks.size();
}

std::string ContainerAddressOf(const client::AppTask& task) {
  for (const client::IpAddress& item : task.addresses) {
    const absl::string_view ip = item.ip;
    if (http::IsIpv4Address(ip)) return std::string(ip);
  }
  return "";
}

// A task's `ports` has an item only for each port with a host port.
void AddServers(const client::AppWithTasks& app, const client::AppTask& task,
                Service& service) {
  const std::vector<client::PortMapping>& mappings = app.mappings;
  std::vector<int64_t> host_ports = task.ports;
  host_ports.resize(service.ports.size());
  size_t host_index = 0;
  for (size_t i = 0; i < service.ports.size(); ++i) {
    const io::Endpoint server =
        mappings.empty() || mappings[i].host_port
            ? io::Endpoint{task.host, PortOf(host_ports[host_index++])}
            : io::Endpoint{ContainerAddressOf(task),
                           PortOf(mappings[i].container_port)};
    if (!server.ip.empty() && server.port != 0) {
      service.ports[i].servers.insert(server);
    }
  }
}

Service ServiceWithoutServers(const client::AppWithTasks& app) {
  Service service;
  service.labels = app.definition.labels;
  const auto add = [&](int64_t number, int64_t inner,
                       const std::string& protocol) {
    service.ports.push_back(
        {.number = PortOf(number),
         .tcp = absl::StrContains(protocol, "tcp"),
         .check = CheckOfPort(app, service.ports.size(), PortOf(inner))});
  };
  for (const client::PortMapping& each : app.mappings)
    add(each.service_port, each.container_port, each.protocol);
  if (!app.mappings.empty()) return service;
  for (const client::PortDefinition& each : app.ports)
    add(each.port, each.port, each.protocol);
  return service;
}

}  // namespace

absl::StatusOr<Services> ParseOriginalApps(absl::string_view body,
                                           std::set<std::string>& serving) {
  Services services;
  std::set<std::string> now_serving;
  const auto add_app = [&](absl::string_view text) {
    ASSIGN_OR_RETURN(const auto app,
                     client::Decode<client::AppWithTasks>(json::Parse(text)));
    Service service = ServiceWithoutServers(app);
    for (const client::AppTask& task : app.tasks) {
      const std::string& id = task.id;
      if (!TaskServes(app, task, serving.contains(id))) continue;
      now_serving.insert(id);
      AddServers(app, task, service);
    }
    services.emplace(app.definition.id, std::move(service));
    return absl::OkStatus();
  };
  // Some thousand apps have more values than json::Parse allows.
  RETURN_IF_ERROR(
      json::ReadObject(body, {{"apps", add_app}}, /*required=*/"apps")
          .status());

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
