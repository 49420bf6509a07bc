#include "core/marathon/http/shares.h"

#include <algorithm>
#include <map>
#include <set>

#include "core/base/mutation.h"
#include "core/rights/rules.h"
#include "io/status_macros.h"

namespace quorate::marathon {
namespace {

absl::Status CheckMemoryShare(const Call& call, const Change& change) {
  if (Mutated(NamedBug("marathon.definitions_are_unbounded")))
    return absl::OkStatus();
  const DefinitionSizes& sizes = call.state().sizes;
  std::vector<std::string> growing;
  size_t growth = 0;
  const auto compare = [&](const std::string& id, size_t before, size_t after) {
    if (after <= before) return;
    growing.push_back(id);
    growth += after - before;
  };
  for (const auto& [id, entry] : change.specs) {
    if (entry.after &&
        (!entry.before || ConfigDiffers(*entry.before, *entry.after))) {
      compare(id, sizes.OfSpec(id), SizeOf(*entry.after));
    }
  }
  for (const auto& [id, entry] : change.groups) {
    if (!entry.after) continue;
    compare(id, entry.before ? SizeOf(*entry.before) : 0, SizeOf(*entry.after));
  }
  return call.caller.CheckShare(
      growing,
      {"bytes of definitions", call.engine.options().max_definition_bytes,
       "delete unused apps, or raise --max_definition_bytes"},
      sizes.total(), growth, [&](const rights::Team& team) {
        return sizes.Sum([&](const std::string& id) { return team.Owns(id); });
      });
}

std::set<int> AssignablePorts(const Call& call, const RunSpecPtr& spec) {
  if (!spec) return {};
  std::set<int> ports = ClaimedPorts(*spec);
  std::erase_if(ports, [&](int port) {
    return port < call.rules.local_port_min ||
           port >= call.rules.local_port_max;
  });
  return ports;
}

// Those of `team`, or all if it is null. A running deployment holds the ports
// that its rollback needs.
size_t CountPortsInUse(const Call& call, const rights::Team* team) {
  std::set<int> ports;
  const auto add = [&](const std::string& id, const RunSpecPtr& spec) {
    if (!team || team->Owns(id)) ports.merge(AssignablePorts(call, spec));
  };
  for (const auto& [id, spec] : call.catalog().specs()) add(id, spec);
  for (const auto& [key, deployment] : call.state().deployments) {
    for (const auto& [id, entry] : deployment.plan->change->specs) {
      add(id, entry.before);
    }
  }
  return ports.size();
}

absl::Status CheckPortShare(const Call& call, const Change& change) {
  if (call.caller.MayAll(rights::Right::kAdminister)) return absl::OkStatus();
  std::vector<std::string> ids;
  std::set<int> added;
  for (const auto& [id, entry] : change.specs) {
    std::set<int> ports = AssignablePorts(call, entry.after);
    std::erase_if(ports, [&](int port) {
      return call.catalog().service_ports().LowestUnused(port) != port;
    });
    if (!ports.empty()) ids.push_back(id);
    added.merge(ports);
  }
  if (added.empty()) return absl::OkStatus();
  const size_t size = call.rules.local_port_max - call.rules.local_port_min;
  return call.caller.CheckShare(
      ids,
      {"service ports", size,
       "set portDefinitions to [] where no port is needed, or raise "
       "--local_port_max"},
      CountPortsInUse(call, nullptr), added.size(),
      [&](const rights::Team& team) { return CountPortsInUse(call, &team); });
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

absl::Status CheckDeploymentShare(const Call& call,
                                  const std::vector<std::string>& ids,
                                  bool force) {
  // The engine holds an administrator to the size of the pool.
  if (call.caller.MayAll(rights::Right::kAdminister) ||
      !AddsDeployment(call.state(), ids, force) ||
      Mutated(NamedBug("marathon.deployments_have_no_shares"))) {
    return absl::OkStatus();
  }
  const auto& running = call.state().deployments;
  return call.caller.CheckShare(
      ids,
      {"running deployments", call.engine.options().max_running_deployments,
       "wait for one to end, cancel one, or raise --max_running_deployments"},
      running.size(), 1, [&](const rights::Team& team) {
        return std::ranges::count_if(running, [&](const auto& deployment) {
          return std::ranges::any_of(
              deployment.second.plan->change->specs,
              [&](const auto& entry) { return team.Owns(entry.first); });
        });
      });
}

absl::Status CheckShares(const Call& call, const Change& change, bool force) {
  RETURN_IF_ERROR(CheckMemoryShare(call, change));
  RETURN_IF_ERROR(CheckPortShare(call, change));
  if (call.query.Flag("dryRun")) return absl::OkStatus();
  std::vector<std::string> ids;
  ids.reserve(change.specs.size());
  for (const auto& [id, entry] : change.specs) ids.push_back(id);
  return CheckDeploymentShare(call, ids, force);
}

}  // namespace quorate::marathon
