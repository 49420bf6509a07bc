#include "core/marathon/placement/matcher.h"

#include <algorithm>
#include <set>
#include <utility>

#include "core/base/planted.h"

namespace quorate::marathon {
namespace {

AcceptedRoles RolesOf(const RunSpec& spec, const MatchSettings& settings) {
  if (!spec.accepted_resource_roles.empty()) {
    return spec.accepted_resource_roles;
  }
  if (!settings.default_accepted_roles.empty()) {
    return settings.default_accepted_roles;
  }
  return {"*", spec.role};
}

bool IsInMaintenance(const mesos::v1::Offer& offer, io::WallTime now,
                     io::Duration draining_time) {
  if (!offer.has_unavailability()) return false;
  const mesos::v1::Unavailability& window = offer.unavailability();
  const int64_t start = std::max<int64_t>(0, window.start().nanoseconds());
  const int64_t elapsed = now.time_since_epoch().count() - start;
  return elapsed >= -draining_time.count() &&
         (!window.has_duration() || elapsed < window.duration().nanoseconds());
}

}  // namespace

Matcher::Matcher(RunSpecPtr spec, MatchSettings settings)
    : spec_(std::move(spec)),
      settings_(std::move(settings)),
      launchable_(LaunchObstacle(*spec_).empty()),
      roles_(RolesOf(*spec_, settings_)),
      constraints_(spec_->constraints),
      ports_(DeclaredPorts(*spec_)) {
  std::erase_if(ports_,
                [](const DeclaredPort& port) { return !port.host_port; });
  const App* app = spec_->app();
  if (app != nullptr) {
    tasks_.push_back(Add(app->resources));
  } else {
    for (const PodContainer& container : spec_->pod()->containers) {
      tasks_.push_back(Add(container.resources));
    }
  }
  if (app == nullptr || (!app->executor.empty() && app->executor != "//cmd")) {
    executor_ =
        Add(spec_->executor_resources.value_or(kDefaultExecutorResources));
  }
}

Matcher::Scalars Matcher::Add(const ResourceSpec& resources) {
  // No agent has that much, and sums of it do not overflow.
  const auto millis = [](double value) {
    return ToMillis(std::min(value, 1e12));
  };
  const Scalars scalars{.cpus = millis(resources.cpus),
                        .mem = millis(resources.mem),
                        .disk = millis(resources.disk),
                        .gpus = millis(resources.gpus)};
  total_.cpus += scalars.cpus;
  total_.mem += scalars.mem;
  total_.disk += scalars.disk;
  total_.gpus += scalars.gpus;
  return scalars;
}

Rejections Matcher::Check(const OpenOffer& offer, const Spread& spread,
                          const MatchContext& context) const {
  Rejections reasons;
  const auto reject = [&](Rejection reason, bool applies) {
    reasons[static_cast<size_t>(reason)] = applies;
  };
  const Agent& agent = *offer.agent();
  const int64_t gpus = offer.Millis("gpus", roles_);
  reject(Rejection::kUnfulfilledRole, !offer.HasRole(roles_));
  reject(Rejection::kUnfulfilledConstraint,
         !(IsInRegion(agent, context.home_region) &&
           constraints_.Allow(agent, spread)) &&
             !Planted(Bug::kMarathonIgnoresConstraints));
  reject(Rejection::kNoCorrespondingReservationFound, !launchable_);
  reject(Rejection::kAgentMaintenance,
         IsInMaintenance(*offer.offer(), context.now, settings_.draining_time));
  reject(Rejection::kInsufficientCpus,
         offer.Millis("cpus", roles_) < total_.cpus);
  reject(Rejection::kInsufficientMemory,
         offer.Millis("mem", roles_) < total_.mem);
  reject(Rejection::kInsufficientDisk,
         offer.Millis("disk", roles_) < total_.disk);
  reject(Rejection::kInsufficientGpus, gpus < total_.gpus);
  reject(Rejection::kInsufficientPorts, !HasPorts(offer));
  reject(Rejection::kDeclinedScarceResources,
         settings_.reserve_gpu_agents && gpus > 0 && total_.gpus == 0);
  return reasons;
}

bool Matcher::IsInRegion(const Agent& agent, absl::string_view home) const {
  return agent.region.empty() || home.empty() || agent.region == home ||
         std::ranges::find(spec_->constraints, "@region", &Constraint::field) !=
             spec_->constraints.end();
}

// A fixed port may be named twice, once for TCP and once for UDP.
bool Matcher::HasPorts(const OpenOffer& offer) const {
  std::set<int> fixed;
  int64_t needed = 0;
  for (const DeclaredPort& port : ports_) {
    const int number = port.host_port.value_or(0);
    if (number != 0 && !offer.HasPort(number, roles_)) return false;
    if (number == 0 || fixed.insert(number).second) ++needed;
  }
  return needed == 0 || offer.PortCount(roles_) >= needed;
}

Allocation Matcher::Take(OpenOffer& offer) const {
  Allocation allocation;
  allocation.tasks.resize(tasks_.size());
  for (size_t i = 0; i < tasks_.size(); ++i) {
    TakeScalars(tasks_[i], offer, &allocation.tasks[i].resources);
  }
  TakeScalars(executor_, offer, &allocation.executor);
  // The fixed ports go first, so that no dynamic port takes their numbers.
  for (const DeclaredPort& port : ports_) {
    const int number = port.host_port.value_or(0);
    if (number != 0 && offer.HasPort(number, roles_)) {
      offer.TakePort(number, roles_, &allocation.tasks[port.task].resources);
    }
  }
  for (const DeclaredPort& port : ports_) {
    Allocation::ForTask& task = allocation.tasks[port.task];
    const int number = port.host_port.value_or(0);
    task.host_ports.push_back(
        number != 0 ? number : offer.TakePort(0, roles_, &task.resources));
  }
  return allocation;
}

void Matcher::TakeScalars(const Scalars& scalars, OpenOffer& offer,
                          ResourceList* taken) const {
  offer.TakeScalar("cpus", scalars.cpus, roles_, taken);
  offer.TakeScalar("mem", scalars.mem, roles_, taken);
  offer.TakeScalar("disk", scalars.disk, roles_, taken);
  offer.TakeScalar("gpus", scalars.gpus, roles_, taken);
}

}  // namespace quorate::marathon
