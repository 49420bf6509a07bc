#include "core/master/snapshot/records.h"

#include <algorithm>
#include <utility>

namespace quorate::master {
namespace {

constexpr size_t kIndexCost = 64;

// Volumes are not merged in a sum, so each addition can take time in proportion
// to the number of earlier ones.
void Add(const Resources& part, Snapshot::FrameworkView& framework,
         Resources& sum, Budget& budget) {
  sum += part;
  if (part.HasReservations()) ++framework.reserved_parts;
  budget.Spend(kIndexCost + 2 * framework.reserved_parts);
}

}  // namespace

Snapshot::Snapshot(Contents contents, const Meter& meter)
    : contents_(std::move(contents)), views_(contents_.frameworks.size()) {
  for (size_t i = 0; i < views_.size(); ++i) {
    views_[i].record = contents_.frameworks[i].get();
    views_[i].history = contents_.histories[i].get();
  }
  const size_t pointers = 2 * contents_.agents.size() + 2 * views_.size() +
                          contents_.recovered_agents.size();
  charge_.Add(meter, pointers * sizeof(contents_.agents[0]) +
                         views_.size() * sizeof(FrameworkView));
}

bool Snapshot::Index(Budget& budget) {
  while (indexed_agents_ < contents_.agents.size()) {
    if (budget.exhausted()) return false;
    IndexAgent(indexed_agents_++, budget);
  }
  return true;
}

const Snapshot::FrameworkView* Snapshot::Find(const std::string& id) const {
  const auto end =
      views_.begin() + static_cast<ptrdiff_t>(contents_.live_frameworks);
  const auto found = std::partition_point(
      views_.begin(), end,
      [&id](const FrameworkView& view) { return view.record->id < id; });
  return found != end && found->record->id == id ? &*found : nullptr;
}

void Snapshot::IndexAgent(size_t index, Budget& budget) {
  const auto find = [this](const std::string& id) -> FrameworkView* {
    const FrameworkView* view = Find(id);
    return view == nullptr ? nullptr : &views_[view - views_.data()];
  };
  const AgentRecord& agent = *contents_.agents[index];
  if (agent.active) ++active_agents_;
  budget.Spend(kIndexCost);
  for (const Workload& workload : contents_.workloads[index]->frameworks) {
    // The executors of a removed framework stay until they exit.
    FrameworkView* framework = find(workload.framework_id);
    if (framework == nullptr) continue;
    framework->workloads.push_back(&workload);
    framework->agent_ids.push_back(&agent.id);
    Add(workload.used, *framework, framework->used, budget);
    charge_.Add(2 * sizeof(void*));
  }
  for (const Offered& offered : agent.offers) {
    FrameworkView* framework = find(offered.framework_id);
    if (framework == nullptr) continue;
    framework->offers.push_back(&offered);
    Add(offered.resources, *framework, framework->offered, budget);
    charge_.Add(sizeof(void*));
  }
}

}  // namespace quorate::master
