#include "sim/checkers/cluster/sharing.h"

#include <algorithm>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/string_view.h"
#include "core/coordination/registry/registrar.h"
#include "core/coordination/registry/registry.pb.h"
#include "core/master/allocator/limits.h"
#include "core/master/state/cluster.h"
#include "core/resources/roles.h"

namespace quorate::sim {
namespace {

using Scalars = Sharing::Scalars;

// Its --decline_offer_duration, and the time until the allocator's next run.
constexpr io::Duration kMarathonFilter = std::chrono::seconds(121);

int64_t ValueOf(const Scalars& scalars, const std::string& name) {
  const auto value = scalars.find(name);
  return value == scalars.end() ? 0 : value->second;
}

void AddAll(const Resources& resources, Scalars* sum) {
  resources.VisitScalars([sum](const std::string& name, const std::string&,
                               int64_t millis) { (*sum)[name] += millis; });
}

bool IsWorthOffering(const Resources& resources) {
  return resources.Scalar("cpus") >= allocator::kMinOfferedCpus ||
         resources.Scalar("mem") >= allocator::kMinOfferedMem;
}

class Reader {
 public:
  Reader(const master::Cluster& cluster, Sharing* sharing)
      : cluster_(cluster), sharing_(*sharing) {}

  void Read(const master::Agent& agent) {
    AddAll(agent.total, &sharing_.total);
    for (const auto& [role, resources] : agent.total.Reserved()) {
      AddAll(resources, &sharing_.reserved[TopLevelOf(role)]);
    }
    if (agent.connected() && !agent.deactivated && !agent.full_disk) {
      const Resources free = master::Cluster::Available(agent).Unreserved();
      AddAll(free, &sharing_.free);
      if (IsWorthOffering(free)) AddAll(free, &sharing_.offerable);
    }
    for (const auto& [framework, tasks] : agent.tasks) {
      for (const std::string& id : tasks) {
        const master::Task& task =
            cluster_.FindFramework(framework)->tasks.at(id);
        if (master::IsTerminal(task.info.state())) continue;
        Hold({task.role, framework}, agent, task.resources, 0);
      }
    }
    for (const auto& [framework, executors] : agent.executors) {
      for (const auto& [id, executor] : executors) {
        Hold({executor.role, framework}, agent, executor.resources, 0);
      }
    }
    for (const std::string& id : agent.offers) {
      const master::Offer& offer = cluster_.offers().at(id);
      Hold({offer.role, offer.framework_id}, agent, offer.resources,
           OfferNumber(id));
    }
  }

 private:
  void Hold(Sharing::Taker taker, const master::Agent& agent,
            const Resources& resources, uint64_t offer) {
    Sharing::Holding holding{.taker = std::move(taker), .agent = agent.id};
    AddAll(resources, &holding.all);
    AddAll(resources.Unreserved(), &holding.unreserved);
    holding.offer = offer;
    sharing_.holdings.push_back(std::move(holding));
  }

  const master::Cluster& cluster_;
  Sharing& sharing_;
};

Scalars ToScalars(
    const google::protobuf::RepeatedPtrField<registry::Registry::Quantity>&
        quantities) {
  Scalars scalars;
  for (const registry::Registry::Quantity& quantity : quantities) {
    scalars[quantity.resource()] = quantity.thousandths();
  }
  return scalars;
}

}  // namespace

std::string TopLevelOf(const std::string& role) {
  return role.substr(0, role.find('/'));
}

uint64_t OfferNumber(const std::string& offer_id) {
  const size_t at = offer_id.rfind("-O");
  uint64_t number = 0;
  if (at == offer_id.npos ||
      !absl::SimpleAtoi(absl::string_view(offer_id).substr(at + 2), &number)) {
    return 0;
  }
  return number + 1;
}

int64_t Sharing::Consumption(const std::string& role,
                             const std::string& name) const {
  const auto own = reserved.find(role);
  int64_t sum = own == reserved.end() ? 0 : ValueOf(own->second, name);
  for (const Holding& holding : holdings) {
    if (TopLevelOf(holding.taker.role) != role) continue;
    sum += ValueOf(holding.unreserved, name);
  }
  return sum;
}

bool Sharing::Wants(const std::string& role) const {
  return std::any_of(line.begin(), line.end(), [&](const Taker& taker) {
    return TopLevelOf(taker.role) == role &&
           !long_filters.contains(taker.framework);
  });
}

int64_t Sharing::Lacks(const std::string& role, const std::string& name) const {
  const auto quota = quotas.find(role);
  if (quota == quotas.end()) return 0;
  return std::max<int64_t>(
      0, ValueOf(quota->second.guarantees, name) - Consumption(role, name));
}

Sharing SharingOf(const master::Cluster& cluster,
                  const registry::RegistryState& registry,
                  uint64_t first_new_offer) {
  Sharing sharing;
  sharing.first_new_offer = first_new_offer;
  for (const auto& [id, agent] : cluster.agents()) {
    Reader(cluster, &sharing).Read(*agent);
  }
  std::stable_sort(
      sharing.holdings.begin(), sharing.holdings.end(),
      [](const auto& a, const auto& b) { return a.offer < b.offer; });
  for (const auto& [id, framework] : cluster.frameworks()) {
    if (framework->info.name() == "marathon") {
      sharing.long_filters[id] = kMarathonFilter;
    }
    if (!framework->connected()) continue;
    // Such a framework may be passed over although it is due.
    if (framework->offer_constraints != nullptr ||
        !framework->info.offer_filters().empty()) {
      continue;
    }
    for (const std::string& role : framework->roles()) {
      if (framework->suppressed_roles.count(role) > 0) continue;
      sharing.line.insert({role, id});
    }
  }
  sharing.weights = registry.weights();
  for (const auto& [role, quota] : registry.quotas()) {
    sharing.quotas[role] = {.guarantees = ToScalars(quota.guarantees()),
                            .limits = ToScalars(quota.limits())};
  }
  return sharing;
}

}  // namespace quorate::sim
