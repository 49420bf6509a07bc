#include "core/marathon/planning/tasks/reserve.h"

#include <algorithm>
#include <set>
#include <utility>
#include <vector>

#include "core/definitions/spec/residency.h"
#include "core/marathon/planning/tasks/containers.h"

namespace quorate::marathon {
namespace {

using mesos::v1::Resource;
using Operation = mesos::v1::Offer::Operation;

Operation& Add(Operation::Type type, Operations* operations) {
  Operation& operation = *operations->Add();
  operation.set_type(type);
  return operation;
}

// The framework does not declare RESERVATION_REFINEMENT, so it writes
// reservations in the older form.
void SetRole(const std::string& role, Resource& resource) {
#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wdeprecated-declarations"
  resource.set_role(role);
#pragma GCC diagnostic pop
}

Resource::ReservationInfo InfoFor(const std::string& instance_id,
                                  const LaunchSettings& settings) {
  Resource::ReservationInfo info;
  if (!settings.principal.empty()) info.set_principal(settings.principal);
  SetLabels({{kFrameworkIdLabel, settings.framework_id},
             {kInstanceIdLabel, instance_id}},
            info.mutable_labels());
  return info;
}

// The reserved disk space that `volume` occupies.
Resource DiskUnder(Resource volume) {
  volume.mutable_disk()->clear_persistence();
  volume.mutable_disk()->clear_volume();
  if (!volume.disk().has_source()) volume.clear_disk();
  return volume;
}

// Sorts the scalars and ports of a reservation into those that stay and those
// that are freed, and takes what is missing from the offer. Each method returns
// false if the offer has too little.
struct Exchange {
  bool FitScalar(absl::string_view name, int64_t wanted) {
    const int64_t had = reserved.Millis(name, roles);
    const int64_t stays = std::min(had, wanted);
    if (offer.Millis(name, roles) < wanted - stays) return false;
    reserved.TakeScalar(name, stays, roles, &kept);
    reserved.TakeScalar(name, had - stays, roles, &freed);
    offer.TakeScalar(name, wanted - stays, roles, &added);
    return true;
  }

  bool FitPorts(const std::vector<int>& wanted) {
    // A fixed port may be named twice, once for TCP and once for UDP.
    for (const int port : std::set(wanted.begin(), wanted.end())) {
      if (port != 0 && !FitPort(port)) return false;
    }
    for (const int port : wanted) {
      if (port == 0 && !FitPort(port)) return false;
    }
    while (reserved.PortCount(roles) > 0) reserved.TakePort(0, roles, &freed);
    return true;
  }

  bool FitPort(int port) {
    const auto take = [&](OpenOffer& from, ResourceList* to) {
      const bool has =
          port == 0 ? from.PortCount(roles) > 0 : from.HasPort(port, roles);
      if (has) from.TakePort(port, roles, to);
      return has;
    };
    return take(reserved, &kept) || take(offer, &added);
  }

  OpenOffer& offer;
  OpenOffer reserved;
  const AcceptedRoles roles = {"*"};
  ResourceList kept = {};
  ResourceList freed = {};
  ResourceList added = {};
};

// Takes unreserved space on the disk of `volume`. False if there is too little.
bool TakeSpaceBeside(const Resource& volume, int64_t millis, OpenOffer& offer) {
  ResourceList taken;
  if (!volume.disk().has_source()) {
    if (offer.Millis("disk", {"*"}) < millis) return false;
    offer.TakeScalar("disk", millis, {"*"}, &taken);
    return true;
  }
  const std::string source = volume.disk().source().SerializeAsString();
  const auto disk = std::ranges::find_if(offer.disks(), [&](const auto& each) {
    return each.millis_left >= millis &&
           each.resource->disk().source().SerializeAsString() == source;
  });
  if (disk == offer.disks().end()) return false;
  offer.TakeDisk(disk - offer.disks().begin(), millis, &taken);
  return true;
}

bool ResizeVolume(const PersistentVolume& wanted, Resource& volume,
                  OpenOffer& offer, Operations* operations) {
  const int64_t growth = wanted.size * 1000 - ToMillis(volume.scalar().value());
  if (growth == 0 || wanted.type == "mount") return true;
  Resource space = DiskUnder(volume);
  space.mutable_scalar()->set_value(
      Amount{.millis = std::max(growth, -growth)}.scalar());
  if (growth > 0) {
    if (!TakeSpaceBeside(volume, growth, offer)) return false;
    *Add(Operation::RESERVE, operations).mutable_reserve()->add_resources() =
        space;
    auto& grow = *Add(Operation::GROW_VOLUME, operations).mutable_grow_volume();
    *grow.mutable_volume() = volume;
    *grow.mutable_addition() = space;
  } else {
    // This changes only the accounting. No file is touched.
    auto& shrink =
        *Add(Operation::SHRINK_VOLUME, operations).mutable_shrink_volume();
    *shrink.mutable_volume() = volume;
    *shrink.mutable_subtract() = space.scalar();
    *Add(Operation::UNRESERVE, operations)
         .mutable_unreserve()
         ->add_resources() = space;
  }
  volume.mutable_scalar()->set_value(static_cast<double>(wanted.size));
  return true;
}

}  // namespace

void BuildReserve(const RunSpec& spec, const std::string& instance_id,
                  const LaunchSettings& settings, Allocation& allocation,
                  Operations* operations) {
  const Resource::ReservationInfo reservation = InfoFor(instance_id, settings);
  auto& reserve = *Add(Operation::RESERVE, operations).mutable_reserve();
  std::vector<ResourceList*> lists;
  for (Allocation::ForTask& task : allocation.tasks) {
    lists.push_back(&task.resources);
  }
  lists.insert(lists.end(), {&allocation.executor, &allocation.volumes});
  for (ResourceList* list : lists) {
    for (Resource& resource : *list) {
      SetRole(spec.role, resource);
      *resource.mutable_reservation() = reservation;
      *reserve.add_resources() = resource;
    }
  }
  auto& create = *Add(Operation::CREATE, operations).mutable_create();
  auto resource = allocation.volumes.begin();
  for (const VolumeSpec* volume : PersistentVolumesOf(spec)) {
    Resource::DiskInfo& disk = *resource->mutable_disk();
    disk.mutable_persistence()->set_id(VolumeId(instance_id, *volume));
    if (!settings.principal.empty()) {
      disk.mutable_persistence()->set_principal(settings.principal);
    }
    disk.mutable_volume()->set_container_path(SandboxPathOf(*volume));
    disk.mutable_volume()->set_mode(mesos::v1::Volume::RW);
    *create.add_volumes() = *resource++;
  }
}

Rejections BuildResize(const RunSpec& spec, const Reservation& reservation,
                       const LaunchSettings& settings, OpenOffer& offer,
                       ResourceList* resized, Operations* operations) {
  Rejections reasons;
  const auto require = [&](bool holds, Rejection reason) {
    if (!holds) reasons.set(static_cast<size_t>(reason));
    return holds;
  };
  const ResourceList& reserved = offer.reserved().at(reservation.id);
  for (const VolumeSpec* wanted : PersistentVolumesOf(spec)) {
    const std::string id =
        VolumeId(reservation.id, *wanted, reservation.volume_ids.get());
    const auto found = std::ranges::find_if(reserved, [&](const auto& each) {
      return each.disk().persistence().id() == id;
    });
    if (!require(found != reserved.end(),
                 Rejection::kNoCorrespondingReservationFound)) {
      return reasons;
    }
    Resource& volume = *resized->Add() = *found;
    require(ResizeVolume(*wanted->persistent, volume, offer, operations),
            Rejection::kInsufficientDisk);
  }
  Exchange exchange{offer, offer.ReservedFor(reservation.id)};
  const auto fit = [&](absl::string_view name, auto field) {
    int64_t millis = 0;
    for (const ResourceSpec& part : ResourceParts(spec)) {
      // No agent has that much, and the sum does not overflow.
      millis += ToMillis(std::min<double>(part.*field, 1e12));
    }
    return exchange.FitScalar(name, millis);
  };
  require(fit("cpus", &ResourceSpec::cpus), Rejection::kInsufficientCpus);
  require(fit("mem", &ResourceSpec::mem), Rejection::kInsufficientMemory);
  require(fit("disk", &ResourceSpec::disk), Rejection::kInsufficientDisk);
  require(fit("gpus", &ResourceSpec::gpus), Rejection::kInsufficientGpus);
  require(exchange.FitPorts(RequestedHostPorts(spec)),
          Rejection::kInsufficientPorts);
  for (Resource& resource : exchange.added) {
    SetRole(spec.role, resource);
    *resource.mutable_reservation() = InfoFor(reservation.id, settings);
  }
  if (!exchange.added.empty()) {
    *Add(Operation::RESERVE, operations)
         .mutable_reserve()
         ->mutable_resources() = exchange.added;
  }
  if (!exchange.freed.empty()) BuildRelease(exchange.freed, operations);
  resized->MergeFrom(exchange.kept);
  resized->MergeFrom(exchange.added);
  return reasons;
}

void BuildRelease(const ResourceList& reserved, Operations* operations) {
  ResourceList volumes;
  ResourceList plain = reserved;
  for (Resource& resource : plain) {
    if (!resource.disk().has_persistence()) continue;
    *volumes.Add() = resource;
    resource = DiskUnder(resource);
  }
  if (!volumes.empty()) {
    Add(Operation::DESTROY, operations)
        .mutable_destroy()
        ->mutable_volumes()
        ->Swap(&volumes);
  }
  Add(Operation::UNRESERVE, operations)
      .mutable_unreserve()
      ->mutable_resources()
      ->Swap(&plain);
}

}  // namespace quorate::marathon
