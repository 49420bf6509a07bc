#include "core/marathon/engine/rules/handovers.h"

#include <algorithm>
#include <map>
#include <string>

#include "core/definitions/spec/residency.h"
#include "core/definitions/spec/service_policies.h"
#include "core/marathon/engine/rules/holds.h"
#include "core/marathon/engine/rules/port_demand.h"

namespace quorate::marathon {
namespace {

// If its agent hides the sockets, an available instance must do.
bool AnswersOn(const Workload& workload, const RunSpec& spec, int port) {
  return workload.active && workload.active->version == spec.version &&
         std::ranges::any_of(workload.instances.bucket(
                                 Config::kCurrent, Availability::kAvailable),
                             [&](const Instance* each) {
                               return each->open_ports
                                          ? each->open_ports->contains(port)
                                          : !workload.service_record.unproven;
                             });
}

}  // namespace

RunSpecPtr DefinitionWithKeptRoutes(const State& state,
                                    const Workload& workload) {
  const DeploymentPlan* plan = LockingPlan(state, workload);
  if (plan == nullptr || (!plan->verify && plan->rollback_of.empty()))
    return nullptr;
  // A rollback returns the routes to the service that has kept them.
  const bool returns = !plan->rollback_of.empty();
  const auto sides_of = [&](const SpecChange& entry) {
    return returns ? std::pair(entry.after, entry.before)
                   : std::pair(entry.before, entry.after);
  };
  const auto [with, without] = sides_of(plan->change->specs.at(workload.id));
  // Only a port at the container's own address outlasts its mapping.
  if (!with || !without || !PoliciesOf(*with).must_answer ||
      with->network_mode() != NetworkSpec::Mode::kContainer ||
      without->network_mode() != NetworkSpec::Mode::kContainer ||
      !RequestedHostPorts(*with).empty())
    return nullptr;
  std::map<std::string, int> given_up = AskedPortsOf(*with).routes;
  for (const auto& [route, port] : AskedPortsOf(*without).routes)
    given_up.erase(route);
  if (given_up.empty()) return nullptr;
  for (const auto& [id, entry] : plan->change->specs) {
    const RunSpecPtr taker = sides_of(entry).second;
    if (!taker || taker->instances == 0) continue;
    for (const auto& [route, port] : AskedPortsOf(*taker).routes) {
      if (given_up.contains(route) &&
          (returns || !AnswersOn(*state.FindWorkload(id), *taker, port)))
        return with;
    }
  }
  return nullptr;
}

}  // namespace quorate::marathon
