#include "core/marathon/tasks/reserve.h"

#include <vector>

#include "core/marathon/spec/residency.h"
#include "core/marathon/tasks/containers.h"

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

}  // namespace

void BuildReserve(const RunSpec& spec, const std::string& instance_id,
                  const LaunchSettings& settings, Allocation& allocation,
                  Operations* operations) {
  Resource::ReservationInfo reservation;
  if (!settings.principal.empty())
    reservation.set_principal(settings.principal);
  SetLabels({{kFrameworkIdLabel, settings.framework_id},
             {kInstanceIdLabel, instance_id}},
            reservation.mutable_labels());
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

void BuildRelease(const ResourceList& reserved, Operations* operations) {
  ResourceList volumes;
  ResourceList plain = reserved;
  for (Resource& resource : plain) {
    if (!resource.disk().has_persistence()) continue;
    *volumes.Add() = resource;
    resource.mutable_disk()->clear_persistence();
    resource.mutable_disk()->clear_volume();
    if (!resource.disk().has_source()) resource.clear_disk();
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
