#include "core/master/offers/diagnosis.h"

#include <algorithm>
#include <set>
#include <utility>

#include "core/master/allocator/allocator.h"

namespace quorate::master {
namespace {

using Reason = allocator::Verdict::Reason;

Obstacle ObstacleOf(Reason reason) {
  switch (reason) {
    case Reason::kEligible:
      break;
    case Reason::kGpus:
      return Obstacle::kGpus;
    case Reason::kRemoteRegion:
      return Obstacle::kRemoteRegion;
    case Reason::kConstraints:
      return Obstacle::kConstraints;
    case Reason::kNothingFree:
      return Obstacle::kNothingFree;
    case Reason::kBelowMinimum:
      return Obstacle::kBelowMinimum;
    case Reason::kReservedForOthers:
      return Obstacle::kReservedForOthers;
    case Reason::kQuotaLimit:
      return Obstacle::kQuotaLimit;
    case Reason::kQuotaHeadroom:
      return Obstacle::kQuotaHeadroom;
    case Reason::kFiltered:
      return Obstacle::kFiltered;
    case Reason::kOfferedToOthers:
      return Obstacle::kHeldByOthers;
  }
  return Obstacle::kEligible;
}

class Survey {
 public:
  Survey(const Cluster& cluster, Offers& offers, allocator::Demand demand)
      : cluster_(cluster),
        offers_(offers),
        allocator_(offers.CurrentAllocator()),
        demand_(std::move(demand)) {}

  std::vector<Finding> Run() {
    for (const auto& [id, agent] : cluster_.agents()) Examine(*agent);
    if (!cluster_.recovered_agents().empty()) {
      found_[Obstacle::kAgentDisconnected].agents +=
          cluster_.recovered_agents().size();
    }
    std::vector<Finding> findings;
    for (auto& [obstacle, finding] : found_) {
      finding.obstacle = obstacle;
      findings.push_back(std::move(finding));
    }
    std::stable_sort(
        findings.begin(), findings.end(),
        [](const Finding& a, const Finding& b) { return a.agents > b.agents; });
    return findings;
  }

 private:
  Finding& Count(Obstacle obstacle, const Agent& agent) {
    Finding& finding = found_[obstacle];
    if (++finding.agents <= Finding::kMaxExamples) {
      finding.examples.push_back(&agent);
    }
    return finding;
  }

  std::optional<Obstacle> StateOf(const Agent& agent) const {
    if (!agent.connected()) return Obstacle::kAgentDisconnected;
    if (agent.deactivated) return Obstacle::kDeactivated;
    if (agent.full_disk) return Obstacle::kDiskFull;
    for (const std::string& id : agent.offers) {
      const Offer& offer = cluster_.offers().at(id);
      if (offer.framework_id == demand_.framework_id &&
          offer.role == demand_.role) {
        return Obstacle::kOffered;
      }
    }
    if (!offers_.IsWhitelisted(agent)) return Obstacle::kNotWhitelisted;
    return std::nullopt;
  }

  void Examine(const Agent& agent) {
    if (const std::optional<Obstacle> state = StateOf(agent)) {
      Count(*state, agent);
      return;
    }
    const allocator::Verdict verdict =
        allocator_.Explain(demand_, agent.id, agent.offered);
    Finding& finding = Count(ObstacleOf(verdict.reason), agent);
    if (verdict.reason == Reason::kFiltered) {
      finding.until =
          std::min(finding.until.value_or(verdict.until), verdict.until);
    }
    if (verdict.reason != Reason::kOfferedToOthers) return;
    std::set<std::string> holders;
    for (const std::string& id : agent.offers) {
      holders.insert(cluster_.offers().at(id).framework_id);
    }
    for (const std::string& id : holders) ++finding.holders[id];
  }

  const Cluster& cluster_;
  const Offers& offers_;
  const allocator::Allocator& allocator_;
  const allocator::Demand demand_;
  std::map<Obstacle, Finding> found_;
};

}  // namespace

std::vector<Finding> Diagnose(Context& context, Offers& offers,
                              const Framework& framework,
                              const std::string& role) {
  const auto only = [](Obstacle obstacle) {
    return std::vector<Finding>{Finding{.obstacle = obstacle}};
  };
  if (!framework.connected()) return only(Obstacle::kDisconnected);
  if (framework.suppressed_roles.count(role) > 0) {
    return only(Obstacle::kSuppressed);
  }
  if (!offers.started() || offers.IsPaused(role))
    return only(Obstacle::kRecovering);
  std::vector<Finding> findings =
      Survey(context.cluster, offers, offers.DemandOf(framework, role)).Run();
  if (findings.empty()) return only(Obstacle::kNoAgents);
  return findings;
}

}  // namespace quorate::master
