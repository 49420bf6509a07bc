#include "core/master/agents/registry_gc.h"

#include <glog/logging.h>

#include <algorithm>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "core/master/state/events.h"
#include "core/master/state/host_records.h"

namespace quorate::master {
namespace {

// Bounds one registry operation. The rest is pruned by the next collection.
constexpr int kMaxPrunedAtOnce = 10000;

// Returns the ids that exceed the age limit or the count limit, oldest first.
std::vector<std::string> StaleIds(
    const std::map<std::string, mesos::v1::TimeInfo>& times,
    int64_t oldest_allowed, size_t max_count) {
  std::vector<std::pair<int64_t, std::string>> by_age;
  for (const auto& [id, time] : times) {
    by_age.emplace_back(time.nanoseconds(), id);
  }
  std::sort(by_age.begin(), by_age.end());
  std::vector<std::string> stale;
  for (size_t i = 0; i < by_age.size(); ++i) {
    const bool too_many = by_age.size() - i > max_count;
    if (too_many || by_age[i].first < oldest_allowed) {
      stale.push_back(by_age[i].second);
    }
  }
  return stale;
}

// Omits the agents of joined hosts that have neither returned nor left.
std::map<std::string, mesos::v1::TimeInfo> PrunableUnreachable(
    const registry::RegistryState& state) {
  auto agents = state.unreachable();
  const auto is_admitted = [&](const std::string& id) {
    return state.admitted().contains(id);
  };
  for (const auto& [name, ids] : AgentsByHost(state)) {
    if (state.hosts().at(name).has_removed() ||
        std::ranges::any_of(ids, is_admitted))
      continue;
    for (const std::string& id : ids) agents.erase(id);
  }
  return agents;
}

}  // namespace

void RegistryGc::ScheduleNext() {
  timer_ = context_.clock().RunAfter(context_.options.registry_gc_interval,
                                     [this] { Collect(); });
}

void RegistryGc::Collect() {
  ScheduleNext();
  const registry::RegistryState& registry = context_.registry->state();
  const int64_t oldest_allowed =
      MakeTime(context_.clock().WallNow() -
               context_.options.registry_max_agent_age)
          .nanoseconds();
  const size_t max_count = context_.options.registry_max_agent_count;
  registry::Operation operation;
  registry::Prune& prune = *operation.mutable_prune();
  for (const std::string& id :
       StaleIds(PrunableUnreachable(registry), oldest_allowed, max_count)) {
    if (prune.unreachable_size() == kMaxPrunedAtOnce) break;
    prune.add_unreachable()->set_value(id);
  }
  for (const std::string& id :
       StaleIds(registry.gone(), oldest_allowed, max_count)) {
    if (prune.gone_size() == kMaxPrunedAtOnce) break;
    prune.add_gone()->set_value(id);
  }
  if (prune.unreachable_size() + prune.gone_size() == 0) return;
  LOG(INFO) << "pruning " << prune.unreachable_size() << " unreachable and "
            << prune.gone_size() << " gone agents";
  const auto pruned = prune.unreachable();
  context_.registry->Apply(std::move(operation), [this, pruned](
                                                     const absl::Status& done) {
    if (done.ok()) {
      for (const auto& id : pruned) {
        context_.cluster.ForgetUnreachable(id.value());
      }
    } else if (!absl::IsNotFound(done)) {
      // NotFound is no failure: the agents have come back meanwhile.
      LOG(WARNING) << "failed to prune unreachable and gone agents from the "
                      "registry; retrying at the next --registry_gc_interval: "
                   << done.message();
    }
  });
}

}  // namespace quorate::master
