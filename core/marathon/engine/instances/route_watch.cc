#include "core/marathon/engine/instances/route_watch.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/definitions/spec/networking.h"
#include "core/marathon/engine/instances/service_watch.h"
#include "core/marathon/engine/rules/handovers.h"
#include "core/marathon/state/ports.h"
#include "core/marathon/state/replicas.h"

namespace quorate::marathon {
namespace {

// A load balancer whose failed probes hold a deployment reports every second,
// and one with nothing new to say every 20 s.
constexpr io::Duration kMaxAgeOfProbes = std::chrono::seconds(5);
constexpr io::Duration kMaxPauseOfReports = std::chrono::seconds(25);
constexpr io::Duration kRouteReportLifetime = std::chrono::seconds(60);
constexpr size_t kMaxAskedBalancers = 256;

// By "IP:PORT", whether the program listens there.
using RoutedAddresses = std::map<std::string, bool>;

bool CanWitness(const Workload& workload, const Instance& instance) {
  return workload.instances.IsCurrent(instance) && instance.open_ports &&
         instance.condition() == Condition::kRunning &&
         instance.suspicion == Suspicion::kNone && !instance.decommissioned;
}

// The addresses that the load balancers get for the current instances.
RoutedAddresses RoutedAddressesOf(const Workload& workload) {
  const bool has_primary = RoutesToPrimary(workload.instances);
  const Instance* primary =
      has_primary ? PrimaryOf(workload.instances) : nullptr;
  RoutedAddresses addresses;
  for (const auto& [id, instance] : workload.instances.all()) {
    if (!CanWitness(workload, instance) ||
        (has_primary ? &instance != primary : !instance.PassesChecks()))
      continue;
    for (const BoundPort& port : BoundPorts(instance)) {
      const bool is_open = instance.open_ports->contains(port.container);
      const auto add = [&](const std::string& ip) {
        addresses[absl::StrCat(ip, ":", port.published())] = is_open;
      };
      if (port.host) {
        add(instance.agent->ip);
      } else {
        std::ranges::for_each(instance.tasks.front().ip_addresses, add);
      }
    }
  }
  return addresses;
}

// A probe counts only on an open port, since the program may still be starting.
BalancerObservation::State ResultOfProbes(
    const RouteWatch::BalancerReport& report, const std::string& id,
    const RoutedAddresses& addresses) {
  using enum BalancerObservation::State;
  if (addresses.empty() || !report.probes.contains(id)) return kLoaded;
  bool knows_instance = false;
  std::set<std::optional<bool>> results;
  for (const auto& [address, connected] : report.probes.at(id)) {
    if (!addresses.contains(address)) continue;
    knows_instance = true;
    if (addresses.at(address)) results.insert(connected);
  }
  if (results.contains(true)) return kConnected;
  if (results.contains(false)) return kCannotConnect;
  if (knows_instance) return results.empty() ? kLoaded : kProbing;
  size_t count = 0;
  for (const auto& [app, servers] : report.probes) count += servers.size();
  return count < RouteWatch::kMaxProbes ? kProbing : kUnable;
}

}  // namespace

std::vector<BalancerObservation> RouteWatch::Observe(
    const Workload& workload) const {
  using enum BalancerObservation::State;
  const std::string& id = workload.id;
  const RoutedAddresses addresses = RoutedAddressesOf(workload);
  // While the instances differ in their routes, no version is listed as loaded.
  const bool is_mixed =
      std::ranges::any_of(workload.instances.all(),
                          [&](const auto& each) {
                            return !workload.instances.IsCurrent(each.second);
                          }) ||
      DefinitionWithKeptRoutes(context_.state, workload);
  std::vector<BalancerObservation> all;
  for (const auto& [name, silence] :
       list_balancers_ ? list_balancers_() : Silences()) {
    BalancerObservation& seen = all.emplace_back();
    seen.name = name;
    if (silence >= kMaxPauseOfReports) continue;
    // Its rights allow only the periodic report, and it may well be serving.
    const auto known = balancers_.find(name);
    if (known == balancers_.end() || !known->second.report.lists_loaded) {
      seen.state = kUnable;
      continue;
    }
    const BalancerReport& report = known->second.report;
    const bool has_loaded = report.loaded.contains(id) &&
                            report.loaded.at(id) == workload.active->version;
    const bool is_fresh = silence < kMaxAgeOfProbes;
    seen.state =
        has_loaded || (is_mixed && (is_fresh || report.probes.contains(id)))
            ? ResultOfProbes(report, id, addresses)
            : kLoading;
    if (report.faults.contains(id) && (has_loaded || !is_mixed))
      seen.refusal = report.faults.at(id);
    if (!is_fresh && (seen.state == kProbing || seen.state == kCannotConnect))
      seen.state = kSilent;
  }
  return all;
}

std::set<std::string> RouteWatch::CutOffBalancers(
    const Workload& workload) const {
  std::set<std::string> names;
  if (!workload.deployment_id.empty() || workload.service_record.unproven)
    return names;
  for (const auto& [name, balancer] : balancers_) {
    if (balancer.report.probes.contains(workload.id) &&
        ResultOfProbes(balancer.report, workload.id,
                       RoutedAddressesOf(workload)) ==
            BalancerObservation::kCannotConnect)
      names.insert(name);
  }
  return names;
}

std::set<int> RouteWatch::UnusedPortsOf(const Workload& workload) const {
  std::optional<PortSet> open;
  for (const auto& [id, each] : workload.instances.all()) {
    if (!CanWitness(workload, each)) continue;
    if (!open) open.emplace();
    open->insert(each.open_ports->begin(), each.open_ports->end());
  }
  if (!open || workload.service_record.unproven) return {};
  const PortSet published = PublishedTcpPortsOf(*workload.active);
  PortSet closed = PortsWithout(published, *open);
  // A program opens the ports of a range on demand.
  std::erase_if(closed, [&](int port) {
    return IsInSparseRange(port, published, *open);
  });
  return closed;
}

std::string RouteWatch::TakenPortOf(const std::string& id) const {
  for (const auto& [name, balancer] : balancers_) {
    if (balancer.report.taken_ports.contains(id))
      return absl::StrCat(balancer.report.taken_ports.at(id), " (Reported by ",
                          name, ".)");
  }
  return "";
}

bool RouteWatch::LacksHttps() const {
  return !balancers_.empty() &&
         std::ranges::none_of(balancers_, [](const auto& each) {
           return each.second.report.has_https;
         });
}

void RouteWatch::OnBalancerReport(const std::string& name,
                                  BalancerReport report) {
  if (balancers_.size() >= kMaxAskedBalancers && !balancers_.contains(name))
    return;
  const auto wake = [this](const auto& by_id) {
    for (const auto& [id, value] : by_id) {
      if (const Workload* workload = context_.state.FindWorkload(id))
        context_.services->Wake(*workload);
    }
  };
  wake(report.loaded);
  wake(report.taken_ports);
  wake(balancers_[name].report.taken_ports);
  balancers_[name] = {
      std::move(report),
      context_.clock.RunAfter(kRouteReportLifetime, [this, name] {
        balancers_.erase(balancers_.find(name));
      })};
}

}  // namespace quorate::marathon
