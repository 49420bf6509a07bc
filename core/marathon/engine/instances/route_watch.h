// Keeps the reports of the load balancers, and tells what each of them knows of
// a service: whether it has loaded the active definition, and whether it can
// connect to a current instance. Nothing is stored; they report again.

#ifndef QUORATE_CORE_MARATHON_ENGINE_INSTANCES_ROUTE_WATCH_H_
#define QUORATE_CORE_MARATHON_ENGINE_INSTANCES_ROUTE_WATCH_H_

#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "core/marathon/engine/context/context.h"
#include "core/marathon/engine/rules/verdict.h"

namespace quorate::marathon {

class RouteWatch {
 public:
  // A load balancer tries at most this many servers at a time.
  static constexpr size_t kMaxProbes = 1000;

  // The part of a load balancer's report that concerns deployments.
  struct BalancerReport {
    // The versions that its HAProxy has loaded, by the ids of the apps that are
    // being deployed.
    std::map<std::string, Version> loaded;
    // By app id, a sentence about a route that it cannot serve.
    std::map<std::string, std::string> faults;
    // Whether a redirection to HTTPS can lead anywhere.
    bool has_https = true;
    bool lists_loaded = false;  // Otherwise it is not awaited.
    // By app id and then by "IP:PORT", whether it could connect to that server.
    // There is no value until its first attempt ends.
    std::map<std::string, std::map<std::string, std::optional<bool>>> probes =
        {};
    // By app id, a sentence about a port that another program holds.
    std::map<std::string, std::string> taken_ports = {};
  };

  // The time since the last report of each load balancer that the cluster has
  // had and not retired, by name.
  using Silences = std::map<std::string, io::Duration>;

  explicit RouteWatch(Context& context) : context_(context) {}

  // Without `list`, no load balancer is missed.
  void set_list_balancers(std::function<Silences()> list) {
    list_balancers_ = std::move(list);
  }

  // `workload` has an active definition.
  std::vector<BalancerObservation> Observe(const Workload& workload) const;
  // The published TCP ports that no instance of a deployed service has open.
  std::set<int> UnusedPortsOf(const Workload& workload) const;
  // The load balancers that cannot connect to a service which is deployed.
  std::set<std::string> CutOffBalancers(const Workload& workload) const;
  // One of BalancerReport::taken_ports, or "".
  std::string TakenPortOf(const std::string& id) const;
  // True if load balancers report, and none of them has HTTPS.
  bool LacksHttps() const;
  size_t balancer_count() const { return balancers_.size(); }

  void OnBalancerReport(const std::string& name, BalancerReport report);

 private:
  struct Balancer {
    BalancerReport report;
    io::Timer expiry;
  };

  Context& context_;
  std::function<Silences()> list_balancers_;
  std::map<std::string, Balancer> balancers_;  // By name.
};

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_MARATHON_ENGINE_INSTANCES_ROUTE_WATCH_H_
