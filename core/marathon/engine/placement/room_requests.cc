#include "core/marathon/engine/placement/room_requests.h"

#include <algorithm>
#include <memory>

#include "core/definitions/spec/residency.h"

namespace quorate::marathon {
namespace {

// The extra instances of an upgrade or a move are no shortage. Neither is the
// successor of an instance that is about to free its room.
bool IsShortOfInstances(const Workload& workload) {
  const InstanceSet& instances = workload.instances;
  int present = instances.Live() + instances.Count(Availability::kLeaving);
  for (const Config config : {Config::kCurrent, Config::kOutdated}) {
    for (const Instance* each :
         instances.bucket(config, Availability::kStopping)) {
      present +=
          !each->unreachable_since && each->suspicion == Suspicion::kNone;
    }
  }
  return present < workload.Wanted();
}

wire::RoomRequest RoomRequestOf(const Workload& workload) {
  const QueueEntry& queue = *workload.queue;
  wire::RoomRequest request;
  request.set_id(workload.id);
  request.set_role(queue.spec->role);
  request.set_launches(queue.offers.processed - queue.offers.unused);
  request.set_is_short(IsShortOfInstances(workload));
  for (const ResourceSpec& part : ResourceParts(*queue.spec)) {
    request.set_cpus(request.cpus() + part.cpus);
    request.set_mem(request.mem() + part.mem);
    request.set_disk(request.disk() + part.disk);
    request.set_gpus(request.gpus() + part.gpus);
  }
  for (const VolumeSpec* volume : PersistentVolumesOf(*queue.spec)) {
    request.set_disk(request.disk() +
                     static_cast<double>(volume->persistent->size));
  }
  return request;
}

}  // namespace

std::vector<wire::RoomRequest> RoomRequests::Waiting() {
  std::vector<wire::RoomRequest> requests;
  for (const Workload* workload : launcher_.Waiting()) {
    if (!workload->queue || !workload->active) continue;
    // An instance with a reservation has its room already.
    if (HasPersistentVolumes(*workload->queue->spec) &&
        std::ssize(context_.state.ReservationsOf(workload->id)) >=
            workload->active->instances) {
      workload->queue->lack_of_room.clear();
      continue;
    }
    requests.push_back(RoomRequestOf(*workload));
  }
  return requests;
}

bool RoomRequests::CouldUse(const std::string& id,
                            const mesos::v1::Offer& offer) {
  return launcher_.CouldUse(
      id,
      OpenOffer(std::make_shared<const mesos::v1::Offer>(offer), /*seed=*/0));
}

void RoomRequests::OnExplained(const std::string& id,
                               const std::string& explanation) {
  context_.state.FindWorkload(id)->queue->lack_of_room = explanation;
}

}  // namespace quorate::marathon
