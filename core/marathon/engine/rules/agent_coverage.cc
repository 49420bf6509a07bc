#include "core/marathon/engine/rules/agent_coverage.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/definitions/spec/modes.h"
#include "core/marathon/planning/every_agent.h"
#include "core/marathon/planning/matcher.h"

namespace quorate::marathon {
namespace {

bool NeedsAgentList(const Workload& workload) {
  return workload.active && RunsOnEveryAgent(*workload.active) &&
         workload.active->instances > 0;
}

}  // namespace

void AgentCoverage::Select(Workload& workload) {
  if (!NeedsAgentList(workload)) return workload.agents.reset();
  followers_.insert(workload.id);
  watch_.SetEager(true);
  if (workload.agents || !watch_.is_current()) return;
  AgentSelection& agents = workload.agents.emplace();
  const Matcher matcher(workload.active, {});
  for (const auto& [id, known] : context_.state.agents.all()) {
    if (!known.listed) continue;
    if (!matcher.Allows(
            *known.agent, {},
            {.home_region = home_region_, .agents = &context_.state.agents})) {
      agents.unfit.insert(id);
    } else if (known.closed) {
      agents.closed.insert(id);
    } else {
      agents.open.emplace(id, known.agent->name());
    }
  }
}

void AgentCoverage::FindVacancies(Workload& workload) {
  const auto before = std::exchange(workload.vacant, VacantAgents(workload));
  // The offer of an agent that was not vacant has been declined.
  if (!std::ranges::includes(before, workload.vacant))
    demand_.Revive(workload.active->role);
  auto vacated = NeedsAgentList(workload) ? VacatedAgents(workload)
                                          : std::set<std::string>();
  if (vacated == workload.vacated) return;
  workload.vacated = std::move(vacated);
  context_.Save(workload);
}

void AgentCoverage::OnAgentsChanged() {
  std::erase_if(followers_, [this](const std::string& id) {
    Workload* workload = context_.state.FindWorkload(id);
    if (workload == nullptr || !NeedsAgentList(*workload)) return true;
    workload->agents.reset();
    context_.Touch(*workload);
    return false;
  });
  if (followers_.empty()) watch_.SetEager(false);
}

std::string CoverageReason(const Workload& workload) {
  constexpr size_t kMaxNamedHosts = 10;
  if (!NeedsAgentList(workload)) return "";
  if (!workload.agents) {
    return "the master has listed no agent; if there is one, upgrade the "
           "masters to Marathon's release";
  }
  const auto& open = workload.agents->open;
  if (open.empty()) return "no active agent satisfies its constraints";
  std::vector<std::string> hosts;
  for (const std::string& id : workload.vacant) {
    if (hosts.size() < kMaxNamedHosts && open.contains(id))
      hosts.push_back(open.at(id));
  }
  if (hosts.empty()) return "";
  return absl::StrCat("no instance on ", absl::StrJoin(hosts, ", "),
                      workload.vacant.size() > hosts.size() ? ", ..." : "");
}

}  // namespace quorate::marathon
