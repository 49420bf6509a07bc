#include "sim/checkers/marathon/decisions.h"

#include <algorithm>
#include <cmath>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "core/definitions/spec/modes.h"
#include "core/definitions/spec/replacement.h"
#include "core/definitions/spec/service_policies.h"

namespace quorate::sim {
namespace {

using marathon::Constraint;
using marathon::Instance;
using marathon::RunSpec;
using marathon::Workload;

// The scenarios use fractions that are exact in binary.
int MinimumHealthy(const RunSpec& spec) {
  const int minimum = static_cast<int>(
      std::ceil(spec.instances * spec.upgrade.minimum_health_capacity));
  // A resident instance must stop before its successor can have the volume.
  return HasPersistentVolumes(spec) ? std::min(minimum, spec.instances - 1)
                                    : minimum;
}

// Marathon adds one if the strategy leaves no room to replace an instance.
int MaximumCapacity(const RunSpec& spec) {
  const int maximum = static_cast<int>(
      std::floor(spec.instances * (1 + spec.upgrade.maximum_over_capacity)));
  return std::max(maximum, MinimumHealthy(spec) + 1);
}

// A pod is killed as a whole when one of its containers has failed.
bool Serves(const Instance& instance) {
  const auto has_failed = [](const marathon::Task& task) {
    return task.condition > marathon::Condition::kFinished;
  };
  return std::ranges::none_of(instance.tasks, has_failed) &&
         !instance.awaits_readiness &&
         instance.condition() == marathon::Condition::kRunning &&
         (!marathon::HasHealthChecks(*instance.spec) ||
          instance.healthy().value_or(false));
}

// True if `instances` can still be spread evenly over `hosts` without moving
// one.
bool CanEndUpEven(const std::map<std::string, int>& per_host, int hosts,
                  int instances) {
  int needed = 0;
  int most = 0;
  for (const auto& [host, count] : per_host) most = std::max(most, count);
  for (const auto& [host, count] : per_host)
    needed += std::max(count, most - 1);
  needed += std::max(0, hosts - static_cast<int>(per_host.size())) * (most - 1);
  return needed <= instances;
}

// `per_host` includes the new instance on `host`. Patterns are taken literally.
bool Holds(const Constraint& constraint, const std::string& host,
           const std::map<std::string, int>& per_host, int instances) {
  const std::string value = constraint.value.value_or("");
  int number = 0;
  const bool has_number = absl::SimpleAtoi(value, &number);
  switch (constraint.op) {
    case Constraint::Op::kUnique:
      return per_host.at(host) == 1;
    case Constraint::Op::kMaxPer:
      return per_host.at(host) <= number;
    case Constraint::Op::kCluster:
      if (!value.empty()) return host == value;
      // Maintenance and partitions can leave instances on several hosts. The
      // host that had the most of them must get the new one.
      return std::ranges::all_of(per_host, [&](const auto& other) {
        return other.first == host || other.second < per_host.at(host);
      });
    case Constraint::Op::kIs:
    case Constraint::Op::kLike:
      return host == value;
    case Constraint::Op::kUnlike:
      return host != value;
    case Constraint::Op::kGroupBy:
      break;
  }
  int fewest = per_host.at(host);
  for (const auto& [other, count] : per_host) fewest = std::min(fewest, count);
  if (has_number && std::cmp_less(per_host.size(), number)) fewest = 0;
  // A host may also be filled up to its even share ahead of the others.
  return per_host.at(host) <= fewest + 1 ||
         (has_number && (per_host.at(host) * number <= instances ||
                         CanEndUpEven(per_host, number, instances)));
}

}  // namespace

Decisions::Decisions(World& world, const marathon::State& state,
                     const std::set<std::string>& started,
                     const std::set<std::string>& requested_kills)
    : world_(world),
      state_(state),
      started_(started),
      requested_kills_(requested_kills) {
  for (const auto& [app, workload] : state.workloads) {
    for (const auto& [id, instance] : workload.instances.all()) {
      seen_[instance.tasks.front().id] = instance.decommissioned;
    }
  }
}

void Decisions::Check() {
  for (const auto& [app, workload] : state_.workloads) {
    for (const auto& [id, instance] : workload.instances.all()) {
      const auto [seen, is_new] =
          seen_.try_emplace(instance.tasks.front().id, false);
      if (is_new) {
        CheckLaunch(workload, instance);
        CheckReservation(instance);
        CheckConstraints(workload, instance);
      }
      if (instance.decommissioned && !std::exchange(seen->second, true)) {
        CheckKill(workload, instance);
      }
    }
  }
}

void Decisions::CheckKill(const Workload& workload, const Instance& victim) {
  if (!workload.active || !Serves(victim) ||
      requested_kills_.contains(victim.tasks.front().id)) {
    return;
  }
  int left = 0;
  for (const auto& [id, other] : workload.instances.all()) {
    // The leader cannot know yet of a task that has just died, but it must not
    // count one that never ran.
    left += !other.decommissioned && Serves(other) &&
            started_.contains(other.tasks.front().id);
  }
  const RunSpec& spec = *workload.active;
  int minimum = MinimumHealthy(spec);
  // A restarted service's instance must stop before its successor can have its
  // files.
  if (marathon::PoliciesOf(spec).restarts_in_place &&
      !workload.instances.IsCurrent(victim) &&
      !marathon::NeedsNewInstances(*victim.spec, spec))
    minimum = std::min(minimum, spec.instances - 1);
  if (left >= minimum) return;
  world_.Fail(absl::StrCat("killing ", victim.id, " leaves ", left,
                           " healthy instances; minimumHealthCapacity needs ",
                           minimum));
}

void Decisions::CheckLaunch(const Workload& workload,
                            const Instance& launched) {
  // The number of such an app's instances is that of the agents.
  if (marathon::RunsOnEveryAgent(*launched.spec)) return;
  const auto count = std::ranges::count_if(
      workload.instances.all(),
      [](const auto& entry) { return !entry.second.inactive; });
  // Beside canaries, an old instance is replaced within the upgrade's limits.
  const int maximum = MaximumCapacity(
      workload.AwaitsPromotion() ? *workload.active : *launched.spec);
  if (count <= maximum) return;
  world_.Fail(absl::StrCat("launching ", launched.id, " makes ", count,
                           " instances; maximumOverCapacity allows ", maximum));
}

void Decisions::CheckReservation(const Instance& launched) {
  const auto own = state_.reservations.find(launched.id);
  if (own == state_.reservations.end() || own->second.incarnation > 1 ||
      (state_.RetainedOf(launched.spec->id).empty() &&
       std::ssize(state_.ReservationsOf(launched.spec->id)) <=
           launched.spec->instances)) {
    return;
  }
  world_.Fail(absl::StrCat("launching ", launched.id,
                           " on a new volume leaves an existing one behind"));
}

// As in Marathon, instances of earlier configurations do not count.
void Decisions::CheckConstraints(const Workload& workload,
                                 const Instance& launched) {
  std::map<std::string, int> per_host;
  for (const auto& [id, other] : workload.instances.all()) {
    if (!other.inactive && !other.evacuating &&
        other.spec->config == launched.spec->config) {
      ++per_host[other.agent->hostname];
    }
  }
  const std::string& host = launched.agent->hostname;
  for (const Constraint& constraint : launched.spec->constraints) {
    if (constraint.field != "hostname" ||
        Holds(constraint, host, per_host, launched.spec->instances)) {
      continue;
    }
    world_.Fail(absl::StrCat("launching ", launched.id, " on ", host,
                             " violates a constraint; the host then has ",
                             per_host.at(host), " instances"));
  }
}

}  // namespace quorate::sim
