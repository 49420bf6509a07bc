#include "core/marathon/engine/agent_coverage.h"

#include <algorithm>
#include <chrono>
#include <memory>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/marathon/placement/matcher.h"
#include "core/marathon/planner/every_agent.h"
#include "core/marathon/spec/modes.h"
#include "core/wire/agent_list.h"

namespace quorate::marathon {
namespace {

// The pause between two lists grows with their cost.
constexpr io::Duration kAgentListPause = std::chrono::seconds(2);
constexpr io::Duration kAgentListPausePerAgent = std::chrono::milliseconds(2);

bool NeedsAgentList(const Workload& workload) {
  return workload.active && RunsOnEveryAgent(*workload.active) &&
         workload.active->instances > 0;
}

}  // namespace

void AgentCoverage::Select(Workload& workload) {
  if (!NeedsAgentList(workload)) return workload.agents.reset();
  followers_.insert(workload.id);
  if (!polling_) Poll();
  // A new master lists none until the first agent has found it.
  if (workload.agents || listed_.empty()) return;
  AgentSelection& agents = workload.agents.emplace();
  const Matcher matcher(workload.active,
                        {.draining_time = context_.options.draining_time});
  for (const auto& [id, offer] : listed_) {
    const Rejections reasons =
        matcher.Check(offer, {}, {context_.clock.WallNow(), home_region_});
    if (reasons[static_cast<size_t>(Rejection::kUnfulfilledConstraint)]) {
      agents.unfit.insert(id);
    } else if (reasons[static_cast<size_t>(Rejection::kAgentMaintenance)]) {
      agents.closed.insert(id);
    } else {
      agents.open.emplace(id, offer.agent()->hostname);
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

void AgentCoverage::Poll() {
  polling_ = !followers_.empty();
  if (!polling_) return listed_.clear();
  Call call;
  call.set_type(Call::MESSAGE);
  call.mutable_message()->mutable_agent_id()->set_value("");
  call.mutable_message()->mutable_executor_id()->set_value(wire::kAgentList);
  call.mutable_message()->set_data("");
  calls_.Send(std::move(call));
  poll_ = context_.clock.RunAfter(
      kAgentListPause + kAgentListPausePerAgent * std::ssize(listed_),
      [this] { Poll(); });
}

void AgentCoverage::OnSubscribed(const std::string& home_region) {
  home_region_ = home_region;
  Poll();
}

void AgentCoverage::OnDisconnected() {
  listed_.clear();
  OnListChanged();
}

bool AgentCoverage::OnEvent(const mesos::v1::scheduler::Event& event) {
  if (event.has_offers()) OnOffers(event.offers());
  mesos::v1::scheduler::Event::Offers list;
  if (event.message().executor_id().value() != wire::kAgentList ||
      !event.message().agent_id().value().empty() ||
      !list.ParsePartialFromString(event.message().data()))
    return false;
  listed_.clear();
  if (!polling_) return true;
  for (const mesos::v1::Offer& agent : list.offers()) Put(agent);
  OnListChanged();
  return true;
}

// Other apps must not fill a new or reactivated agent before the next list.
void AgentCoverage::OnOffers(
    const mesos::v1::scheduler::Event::Offers& offers) {
  if (listed_.empty()) return;
  bool changed = false;
  for (const mesos::v1::Offer& offer : offers.offers()) {
    const auto known = listed_.find(offer.agent_id().value());
    if (known != listed_.end() && known->second.offer()->has_unavailability() ==
                                      offer.has_unavailability())
      continue;
    Put(offer);
    changed = true;
  }
  if (changed) OnListChanged();
}

void AgentCoverage::Put(const mesos::v1::Offer& offer) {
  listed_.insert_or_assign(
      offer.agent_id().value(),
      OpenOffer(std::make_shared<const mesos::v1::Offer>(offer), /*seed=*/0));
}

void AgentCoverage::OnListChanged() {
  std::erase_if(followers_, [this](const std::string& id) {
    Workload* workload = context_.state.FindWorkload(id);
    if (workload == nullptr || !NeedsAgentList(*workload)) return true;
    workload->agents.reset();
    context_.Touch(*workload);
    return false;
  });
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
