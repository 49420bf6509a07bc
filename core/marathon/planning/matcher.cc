#include "core/marathon/planning/matcher.h"

#include <algorithm>
#include <set>
#include <utility>

#include "core/base/mutation.h"
#include "core/definitions/spec/residency.h"
#include "core/definitions/spec/resolved_image.h"

namespace quorate::marathon {
namespace {

AcceptedRoles RolesOf(const RunSpec& spec, const MatchSettings& settings) {
  // Only unreserved resources can be reserved for an instance.
  if (HasPersistentVolumes(spec)) return {"*"};
  if (!spec.accepted_resource_roles.empty()) {
    return spec.accepted_resource_roles;
  }
  if (!settings.default_accepted_roles.empty()) {
    return settings.default_accepted_roles;
  }
  return {"*", spec.role};
}

Rejections If(bool applies, Rejection reason) {
  return Rejections().set(static_cast<size_t>(reason), applies);
}

const mesos::v1::Resource* FindVolume(const OpenOffer& offer,
                                      const std::string& instance_id,
                                      const VolumeSpec& volume,
                                      const VolumeIds* adopted) {
  const std::string id = VolumeId(instance_id, volume, adopted);
  for (const mesos::v1::Resource& resource : offer.reserved().at(instance_id)) {
    if (resource.disk().persistence().id() == id) return &resource;
  }
  return nullptr;
}

// Chooses the dynamic ports on a copy of the offer, in ascending order. A
// resident instance then has the same ports in each incarnation.
std::set<int> ChooseDynamicPorts(const std::vector<DeclaredPort>& declared,
                                 const AcceptedRoles& roles, OpenOffer offer) {
  std::set<int> dynamic;
  ResourceList unused;
  for (const DeclaredPort& port : declared) {
    if (port.host_port == 0) dynamic.insert(offer.TakePort(0, roles, &unused));
  }
  return dynamic;
}

}  // namespace

bool IsInMaintenance(const mesos::v1::Unavailability& window, io::WallTime now,
                     io::Duration lead_time) {
  const int64_t start = std::max<int64_t>(0, window.start().nanoseconds());
  const int64_t elapsed = now.time_since_epoch().count() - start;
  return elapsed >= -lead_time.count() &&
         (!window.has_duration() || elapsed < window.duration().nanoseconds());
}

Matcher::Matcher(RunSpecPtr spec, MatchSettings settings)
    : spec_(std::move(spec)),
      settings_(std::move(settings)),
      launchable_(LaunchObstacle(*spec_).empty()),
      roles_(RolesOf(*spec_, settings_)),
      constraints_(spec_->constraints),
      platforms_(PlatformsOf(*spec_)),
      volumes_(*spec_),
      ports_(DeclaredPorts(*spec_)),
      unoffered_ports_(UnofferedPortsOf(*spec_)) {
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
  return CheckAgent(offer, spread, context) | CheckAmounts(offer) |
         If(!offer.HasRole(roles_), Rejection::kUnfulfilledRole) |
         If(!launchable_, Rejection::kNoCorrespondingReservationFound) |
         If(!volumes_.Fits(offer, total_.disk), Rejection::kInsufficientDisk) |
         If(settings_.reserve_gpu_agents && total_.gpus == 0 &&
                offer.Millis("gpus", roles_) > 0,
            Rejection::kDeclinedScarceResources);
}

Rejections Matcher::CheckReserved(const OpenOffer& offer,
                                  const std::string& instance_id,
                                  const MatchContext& context,
                                  const VolumeIds* adopted) const {
  const bool complete =
      CheckAmounts(offer.ReservedFor(instance_id)).none() &&
      std::ranges::all_of(PersistentVolumesOf(*spec_), [&](const auto* volume) {
        return FindVolume(offer, instance_id, *volume, adopted) != nullptr;
      });
  return CheckAgent(offer, {}, context) |
         If(!complete || !launchable_,
            Rejection::kNoCorrespondingReservationFound);
}

bool Matcher::SharesWithOutdated(const OpenOffer& offer,
                                 const InstanceSet& instances) const {
  return constraints_.ExceedsLimitWithOutdated(
      *offer.agent(), instances.spread(), instances.outdated_spread());
}

bool Matcher::Allows(const Agent& agent, const Spread& spread,
                     const MatchContext& context) const {
  // Constraints that leave no host of the image's architecture are the user's
  // word that it runs there.
  const auto is_fit = [&](const auto& entry) {
    const auto& [id, known] = entry;
    return known.registered && constraints_.Allow(*known.agent, {}) &&
           !context.agents->HasOtherPlatform(id, platforms_);
  };
  if (context.agents != nullptr &&
      context.agents->HasOtherPlatform(agent.id, platforms_) &&
      std::ranges::any_of(context.agents->all(), is_fit))
    return false;
  return (IsInRegion(agent, context.home_region) &&
          constraints_.Allow(agent, spread,
                             {spec_->instances, context.outdated})) ||
         Mutated(Bug::kMarathonIgnoresConstraints);
}

Rejections Matcher::CheckAgent(const OpenOffer& offer, const Spread& spread,
                               const MatchContext& context) const {
  return If(!Allows(*offer.agent(), spread, context),
            Rejection::kUnfulfilledConstraint) |
         If(offer.offer()->has_unavailability() &&
                IsInMaintenance(offer.offer()->unavailability(), context.now,
                                settings_.draining_time),
            Rejection::kAgentMaintenance);
}

Rejections Matcher::CheckAmounts(const OpenOffer& offer) const {
  const auto lacks = [&](absl::string_view name, int64_t millis) {
    return offer.Millis(name, roles_) < millis;
  };
  return If(lacks("cpus", total_.cpus), Rejection::kInsufficientCpus) |
         If(lacks("mem", total_.mem), Rejection::kInsufficientMemory) |
         If(lacks("disk", total_.disk), Rejection::kInsufficientDisk) |
         If(lacks("gpus", total_.gpus), Rejection::kInsufficientGpus) |
         If(!HasPorts(offer), Rejection::kInsufficientPorts);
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
    if (HasPortNumber(unoffered_ports_, number)) continue;
    if (number != 0 && !offer.HasPort(number, roles_)) return false;
    if (number == 0 || fixed.insert(number).second) ++needed;
  }
  return needed == 0 || offer.PortCount(roles_) >= needed;
}

Allocation Matcher::Take(OpenOffer& offer) const {
  Allocation allocation = TakeAmounts(offer);
  allocation.volumes = volumes_.Take(offer);
  return allocation;
}

Allocation Matcher::TakeReserved(const OpenOffer& offer,
                                 const std::string& instance_id,
                                 const VolumeIds* adopted) const {
  OpenOffer part = offer.ReservedFor(instance_id);
  Allocation allocation = TakeAmounts(part);
  for (const VolumeSpec* volume : PersistentVolumesOf(*spec_)) {
    *allocation.volumes.Add() =
        *FindVolume(offer, instance_id, *volume, adopted);
  }
  return allocation;
}

Allocation Matcher::TakeAmounts(OpenOffer& offer) const {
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
  std::set<int> chosen;
  if (HasPersistentVolumes(*spec_)) {
    chosen = ChooseDynamicPorts(ports_, roles_, offer);
  }
  for (const DeclaredPort& port : ports_) {
    Allocation::ForTask& task = allocation.tasks[port.task];
    int number = port.host_port.value_or(0);
    if (number == 0) {
      if (!chosen.empty()) number = chosen.extract(chosen.begin()).value();
      number = offer.TakePort(number, roles_, &task.resources);
    }
    task.host_ports.push_back(number);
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
