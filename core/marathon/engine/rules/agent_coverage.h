// Tells the apps that run on every agent which agents there are.

#ifndef QUORATE_CORE_MARATHON_ENGINE_RULES_AGENT_COVERAGE_H_
#define QUORATE_CORE_MARATHON_ENGINE_RULES_AGENT_COVERAGE_H_

#include <set>
#include <string>

#include "core/marathon/engine/agents/agent_watch.h"
#include "core/marathon/engine/agents/offer_demand.h"
#include "core/marathon/engine/context/context.h"

namespace quorate::marathon {

class AgentCoverage {
 public:
  AgentCoverage(Context& context, AgentWatch& watch, OfferDemand& demand)
      : context_(context), watch_(watch), demand_(demand) {}

  // Updates Workload::agents, and touches the workload with each later list.
  void Select(Workload& workload);
  // Updates Workload::vacant and Workload::vacated.
  void FindVacancies(Workload& workload);

  void SetHomeRegion(const std::string& region) { home_region_ = region; }
  void OnAgentsChanged();

 private:
  Context& context_;
  AgentWatch& watch_;
  OfferDemand& demand_;
  std::string home_region_;
  std::set<std::string> followers_;  // The ids of the apps.
};

// Names the agents that lack their instance. Empty for other kinds of apps.
std::string CoverageReason(const Workload& workload);

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_MARATHON_ENGINE_RULES_AGENT_COVERAGE_H_
