#include "core/marathon/volumes/routes/way_back.h"

#include <algorithm>
#include <chrono>
#include <functional>
#include <vector>

#include "core/marathon/engine/volumes/replicas.h"
#include "core/marathon/volumes/parts.h"
#include "core/marathon/volumes/transfers.h"
#include "core/protocol/answers/volumes.pb.h"
#include "core/protocol/problems/volumes.h"

namespace quorate::marathon::handlers {
namespace {

// After this time, a restore that has failed is advised again.
constexpr io::Duration kFailedRestoreMemory = std::chrono::hours(1);

// `lost` is set if the volume is restored with all replicas of that service.
void FindLastBackup(const Call& call, const std::string& volume,
                    const VolumeSeries& series, const RunSpecPtr& lost,
                    answers::Volume& found) {
  const BackupPlans& plans = call.volumes.transfers.plans();
  std::vector<std::string> keys = {volume};
  if (lost) {
    // A replica with its own data is restored only from its own backup.
    keys = plans.RestoresOneReplica(*lost, "latest")
               ? plans.SourcesFor(*lost)
               : std::vector<std::string>();
    found.set_several_backups(
        plans.TakesOneReplica(*lost) &&
        std::ranges::count_if(keys, std::not_fn(IsReplicasKey)) > 1 &&
        !IsReplicasKey(keys.front()));
    keys.push_back(plans.TakesOneReplica(*lost) ? ReplicasKey(lost->id)
                                                : volume);
  } else if (IsNamedSeries(series.id)) {
    for (const auto& [key, plan] : plans.all()) {
      if (!IsReplicasKey(key) &&
          std::ranges::count(plans.HistoryOf(key, key).companions(), volume) >
              0)
        keys.push_back(key);
    }
  }
  // The repository of a restored cluster may have backups that it cannot list.
  found.set_no_backup(plans.Of(keys.front()).settings().repository().empty());
  for (const std::string& key : keys) {
    const auto& history = plans.HistoryOf(key, key == volume ? series.id : key);
    if (history.backups().empty()) continue;
    found.set_no_backup(false);
    found.set_last_backup(*history.backups().rbegin());
    if (key != volume) found.set_backup_of(key);
    break;
  }
  if (lost) found.set_backup_of(lost->id);
}

bool HasJustFailed(const Call& call, const records::Transfer& transfer) {
  const io::WallTime end(std::chrono::seconds(transfer.finished_at()));
  return transfer.state() == transfer.FAILED && !transfer.switched() &&
         transfer.error() != Transfers::kCancelled &&
         std::chrono::abs(call.clock.WallNow() - end) < kFailedRestoreMemory;
}

void FindFailedRestore(const Call& call, const VolumeSeries& series,
                       const RunSpecPtr& lost, answers::Volume& found) {
  const Transfers& transfers = call.volumes.transfers;
  for (const auto& [number, each] : transfers.all()) {
    if (each.kind() != each.RESTORE || each.has_new_name() ||
        !each.requested_to().empty() ||
        (each.series() != series.id && !(lost && each.service() == lost->id) &&
         std::ranges::count(each.companions(), series.id) == 0))
      continue;
    // The advised command has --host_is_off, which the failed one may have
    // lacked.
    const bool has_failed =
        HasJustFailed(call, each) &&
        (each.host_is_off() || call.state().agents.IsRemoved(series.agent->id));
    found.set_failed_restore_of(has_failed ? each.volume() : "");
  }
}

// The backups of a replica belong to its service, also while that is stopped or
// has no other replica.
RunSpecPtr ServiceLeftWithoutData(const State& state,
                                  const std::string& volume) {
  for (const auto& [id, spec] : state.catalog.specs()) {
    const int index =
        HasSeparateReplicas(*spec) ? ReplicaOfVolume(*spec, volume) : 0;
    if ((index == 1 && spec->instances == 1) ||
        (index > 0 && HasLostAllReplicas(state, *spec)))
      return spec;
  }
  return nullptr;
}

answers::Volume FindWayBack(const Call& call, const std::string& volume,
                            const std::string& copy, RunSpecPtr service) {
  const State& state = call.state();
  answers::Volume found;
  const std::vector<VolumeSeries> all = SeriesOf(state, volume);
  const auto series = std::ranges::find(all, copy, &VolumeSeries::copy);
  const records::Transfer* other = call.volumes.transfers.UnfinishedOf(
      series == all.end() ? FindKeptCopy(state, volume, copy).series
                          : series->id);
  // A scheduled backup gives way.
  if (other != nullptr && !other->scheduled())
    found.set_running_transfer_of(call.Reads(other->volume()) ? other->volume()
                                                              : volume);
  if (series == all.end()) {
    for (const auto& [number, each] : call.volumes.transfers.all()) {
      if (each.kept_copy().starts_with(copy))
        found.set_failed_restore_of(HasJustFailed(call, each) ? volume : "");
    }
    return found;
  }
  // A replacement would begin empty, and the others may not have its data.
  const bool stands_alone =
      !service || !call.volumes.transfers.plans().TakesOneReplica(*service);
  if (service) {
    const int index = ReplicaOfVolume(*service, volume);
    found.set_replica(ReplicaName(service->id, index));
    found.set_all_replicas_lost(HasLostAllReplicas(state, *service));
    found.set_needed_replica(
        !CheckReplaceable(*state.FindWorkload(service->id), index).ok());
    if (!found.all_replicas_lost()) service = nullptr;
  } else {
    service = ServiceLeftWithoutData(state, volume);
  }
  if (service || stands_alone)
    FindLastBackup(call, volume, *series, service, found);
  FindFailedRestore(call, *series, service, found);
  for (std::string* name :
       {found.mutable_backup_of(), found.mutable_failed_restore_of()}) {
    if (!name->empty() && !call.Reads(*name)) *name = volume;
  }
  return found;
}

}  // namespace

void PutWayBack(const Call& call, const std::string& volume,
                const std::string& copy, answers::Volume& out) {
  answers::Volume found =
      FindWayBack(call, volume, copy, ReplaceableUserOf(call.state(), volume));
  // WriteVolumeCopy names the replica, if the caller may read its service.
  found.clear_replica();
  // A `last_backup` stands for 'mesos volume restore --lost', which takes no
  // other host.
  const auto named = call.state().volume_copies.find(copy);
  if (named == call.state().volume_copies.end() ||
      !IsLostAgent(call.state(), *named->second.agent))
    found.clear_last_backup();
  out.MergeFrom(found);
}

std::string WayBackOfReplicas(const Call& call, const RunSpec& service) {
  // Perhaps only some of the replicas have backups.
  answers::Volume best;
  for (const VolumeCopy* copy : CopiesOfReplicas(call.state(), service)) {
    answers::Volume found = FindWayBack(call, copy->name, copy->id,
                                        call.catalog().FindSpec(service.id));
    if (best.replica().empty() || !found.last_backup().empty())
      best = std::move(found);
    if (!best.last_backup().empty()) break;
  }
  return "no replica is left, so start their hosts or, if those are off for "
         "good, " +
         problems::WayBack(best);
}

}  // namespace quorate::marathon::handlers
