// Whether a change fits its team's shares of what Marathon holds for all teams
// (core/base/budget/shares.h). Every error is ResourceExhausted.

#include <algorithm>
#include <map>
#include <set>

#include "core/base/mutation.h"
#include "core/marathon/api/admission/checks.h"
#include "core/security/rights/rules.h"

namespace quorate::marathon {
namespace {

std::set<int> AssignablePorts(const Review& review, const RunSpecPtr& spec) {
  if (!spec) return {};
  std::set<int> ports = ClaimedPorts(*spec);
  std::erase_if(ports, [&](int port) {
    return port < review.rules.local_port_min ||
           port >= review.rules.local_port_max;
  });
  return ports;
}

// Those of `team`, or all if it is null. A running deployment holds the ports
// that its rollback needs.
size_t CountPortsInUse(const Review& review, const rights::Team* team) {
  std::set<int> ports;
  const auto add = [&](const std::string& id, const RunSpecPtr& spec) {
    if (!team || team->Owns(id)) ports.merge(AssignablePorts(review, spec));
  };
  for (const auto& [id, spec] : review.state.catalog.specs()) add(id, spec);
  for (const auto& [key, deployment] : review.state.deployments) {
    for (const auto& [id, entry] : deployment.plan->change->specs) {
      add(id, entry.before);
    }
  }
  return ports.size();
}

// A forced deployment replaces one whose apps it all takes over, and otherwise
// runs beside the rest of it. Without force, a lock refuses it.
bool AddsDeployment(const State& state, const std::vector<std::string>& ids,
                    bool force) {
  std::map<std::string, std::set<std::string>> taken;  // By deployment.
  for (const std::string& id : ids) {
    const Workload* workload = state.FindWorkload(id);
    if (workload != nullptr && !workload->deployment_id.empty()) {
      taken[workload->deployment_id].insert(id);
    }
  }
  return std::ranges::all_of(taken, [&](const auto& lock) {
    const Change& locked = *state.deployments.at(lock.first).plan->change;
    return force && lock.second.size() < locked.specs.size();
  });
}

}  // namespace

void CheckMemoryShare(Review& review) {
  if (Mutated(NamedBug("marathon.definitions_are_unbounded"))) return;
  const DefinitionSizes& sizes = review.state.sizes;
  std::vector<std::string> growing;
  size_t growth = 0;
  const auto compare = [&](const std::string& id, size_t before, size_t after) {
    if (after <= before) return;
    growing.push_back(id);
    growth += after - before;
  };
  for (const auto& [id, entry] : review.change.specs) {
    if (entry.after &&
        (!entry.before || ConfigDiffers(*entry.before, *entry.after))) {
      compare(id, sizes.OfSpec(id), SizeOf(*entry.after));
    }
  }
  for (const auto& [id, entry] : review.change.groups) {
    if (!entry.after) continue;
    compare(id, entry.before ? SizeOf(*entry.before) : 0, SizeOf(*entry.after));
  }
  review.Refuse(review.caller.CheckShare(
      growing,
      {"bytes of definitions", review.engine.options().max_definition_bytes,
       "delete unused apps, or raise --max_definition_bytes"},
      sizes.total(), growth, [&](const rights::Team& team) {
        return sizes.Sum([&](const std::string& id) { return team.Owns(id); });
      }));
}

void CheckPortShare(Review& review) {
  if (review.caller.MayAll(rights::Right::kAdminister)) return;
  std::vector<std::string> ids;
  std::set<int> added;
  for (const auto& [id, entry] : review.change.specs) {
    std::set<int> ports = AssignablePorts(review, entry.after);
    std::erase_if(ports, [&](int port) {
      return review.state.catalog.service_ports().LowestUnused(port) != port;
    });
    if (!ports.empty()) ids.push_back(id);
    added.merge(ports);
  }
  if (added.empty()) return;
  const size_t size = review.rules.local_port_max - review.rules.local_port_min;
  review.Refuse(review.caller.CheckShare(
      ids,
      {"service ports", size,
       "set portDefinitions to [] where no port is needed, or raise "
       "--local_port_max"},
      CountPortsInUse(review, nullptr), added.size(),
      [&](const rights::Team& team) {
        return CountPortsInUse(review, &team);
      }));
}

void CheckDeploymentShare(Review& review) {
  std::vector<std::string> ids;
  ids.reserve(review.change.specs.size());
  for (const auto& [id, entry] : review.change.specs) ids.push_back(id);
  // The engine holds an administrator to the size of the pool.
  if (review.caller.MayAll(rights::Right::kAdminister) ||
      !AddsDeployment(review.state, ids, review.intent.force == true) ||
      Mutated(NamedBug("marathon.deployments_have_no_shares"))) {
    return;
  }
  const auto& running = review.state.deployments;
  review.Refuse(review.caller.CheckShare(
      ids,
      {"running deployments", review.engine.options().max_running_deployments,
       "wait for one to end, cancel one, or raise --max_running_deployments"},
      running.size(), 1, [&](const rights::Team& team) {
        return std::ranges::count_if(running, [&](const auto& deployment) {
          return std::ranges::any_of(
              deployment.second.plan->change->specs,
              [&](const auto& entry) { return team.Owns(entry.first); });
        });
      }));
}

}  // namespace quorate::marathon
