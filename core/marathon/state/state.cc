#include "core/marathon/state/state.h"

#include <glog/logging.h>

#include <algorithm>
#include <utility>

#include "core/definitions/spec/id.h"

namespace quorate::marathon {
namespace {

std::vector<const Reservation*> FindReservations(const VolumeRecords& state,
                                                 absl::string_view id,
                                                 bool retained) {
  std::vector<const Reservation*> found;
  if (state.reservations.empty()) return found;
  const std::string prefix = UnderscoredId(id) + ".instance-";
  for (auto it = state.reservations.lower_bound(prefix);
       it != state.reservations.end() && it->first.starts_with(prefix); ++it) {
    if (it->second.spec_id == id && it->second.retained() == retained &&
        it->second.copy == Reservation::Copy::kCurrent &&
        it->second.goal != Reservation::Goal::kRelease) {
      found.push_back(&it->second);
    }
  }
  std::ranges::stable_sort(found, {}, &Reservation::created_at);
  return found;
}

}  // namespace

const Workload* State::FindWorkload(absl::string_view id) const {
  const auto it = workloads.find(id);
  return it == workloads.end() ? nullptr : &it->second;
}

Workload* State::FindWorkload(absl::string_view id) {
  const auto it = workloads.find(id);
  return it == workloads.end() ? nullptr : &it->second;
}

const Instance* State::FindByTask(const std::string& task_id) const {
  const auto it = by_task_.find(task_id);
  return it == by_task_.end() ? nullptr : it->second;
}

Instance* State::FindByTask(const std::string& task_id) {
  const auto it = by_task_.find(task_id);
  return it == by_task_.end() ? nullptr : it->second;
}

const DeploymentOutcome* DeploymentRecords::FindOutcome(
    absl::string_view deployment_id) const {
  const auto it = std::ranges::find_if(outcomes, [&](const auto& outcome) {
    return outcome.id == deployment_id;
  });
  return it == outcomes.end() ? nullptr : &*it;
}

std::vector<const Reservation*> VolumeRecords::ReservationsOf(
    absl::string_view id) const {
  return FindReservations(*this, id, /*retained=*/false);
}

std::vector<const Reservation*> VolumeRecords::RetainedOf(
    absl::string_view id) const {
  return FindReservations(*this, id, /*retained=*/true);
}

const VolumeCopy* VolumeRecords::FindVolume(absl::string_view name) const {
  for (const VolumeCopy* copy : CopiesOf(name)) {
    if (copy->goal == VolumeCopy::Goal::kCurrent) return copy;
  }
  return nullptr;
}

std::vector<const VolumeCopy*> VolumeRecords::CopiesOf(
    absl::string_view name) const {
  std::vector<const VolumeCopy*> copies;
  for (const auto& [id, copy] : volume_copies) {
    if (copy.name == name && copy.goal != VolumeCopy::Goal::kDestroy &&
        !copy.deleted_at)
      copies.push_back(&copy);
  }
  return copies;
}

Workload& State::WorkloadFor(const std::string& id) {
  const auto [it, added] = workloads.try_emplace(id);
  if (added) it->second.id = id;
  return it->second;
}

Workload& State::WorkloadOf(const Instance& instance) {
  return *CHECK_NOTNULL(FindWorkload(instance.spec->id));
}

Instance& State::AddInstance(Instance instance) {
  Workload& workload = WorkloadOf(instance);
  Instance& added = workload.instances.Add(std::move(instance));
  for (const Task& task : added.tasks) by_task_.emplace(task.id, &added);
  return added;
}

void State::RemoveInstance(const Instance& instance) {
  for (const Task& task : instance.tasks) by_task_.erase(task.id);
  WorkloadOf(instance).instances.Remove(instance);
}

}  // namespace quorate::marathon
