#include "core/cli/migration/marathons.h"

#include <map>
#include <set>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/protocol/answers/meanings.h"
#include "core/protocol/answers/volumes.pb.h"
#include "core/protocol/api/mesos.pb.h"
#include "core/protocol/client/apps.h"
#include "core/protocol/client/framework_client.h"
#include "core/protocol/client/instances.h"
#include "core/protocol/client/refusal.h"
#include "core/resources/operations.h"
#include "io/status_macros.h"

namespace quorate::migration {
namespace {

constexpr char kRecords[] = "/v2/quorate/reservations";

absl::Status SuggestCounts(const Ask& marathon,
                           const std::set<std::string>& apps, Report& report) {
  ASSIGN_OR_RETURN(const auto answer, client::Decode<answers::ReservationList>(
                                          marathon({.target = kRecords})));
  std::map<std::string, int> counts;
  for (const answers::Reservation& record : answer.reservations()) {
    const std::string& app = record.app_id();
    if (!apps.contains(app) || IsReleased(record)) continue;
    counts[app] += !record.agent_id().empty() && !record.spare();
    if (record.adopted()) continue;
    report.push_back(
        absl::StrCat("warning: ", record.instance_id(), " on ", record.host(),
                     " began with empty volumes in this cluster; wipe it if ",
                     app, " was scaled up too early"));
  }
  for (const auto& [app, count] : counts) {
    if (count > 0)
      report.push_back(absl::StrCat("next: mesos scale ", app, " ", count));
  }
  return absl::OkStatus();
}

// The part of a pod's status that names its volumes.
struct PodVolumes {
  static constexpr char kSubject[] = "Marathon's status of a pod";

  struct Instance {
    std::vector<client::LocalVolume> volumes;

    void Read(const client::Field& in) { in.Optional("localVolumes", volumes); }
  };
  std::vector<Instance> instances;

  void Read(const client::Field& in) { in.Optional("instances", instances); }
};

template <typename Instance>
void CollectVolumeIds(const std::vector<Instance>& instances,
                      std::set<std::string>& ids) {
  for (const Instance& instance : instances) {
    for (const client::LocalVolume& volume : instance.volumes)
      ids.insert(volume.id);
  }
}

// Quorate lists stopped instances apart. The original lists them with their app
// or pod.
absl::StatusOr<std::set<std::string>> KnownVolumeIds(
    const Ask& marathon, const std::set<std::string>& apps) {
  std::set<std::string> ids;
  const auto records =
      client::Decode<answers::ReservationList>(marathon({.target = kRecords}));
  if (records.ok()) {
    for (const answers::Reservation& each : records->reservations()) {
      if (IsReleased(each)) continue;
      for (const answers::LocalVolume& volume : each.local_volumes())
        ids.insert(volume.persistence_id());
    }
    return ids;
  }
  // The original's 404 for an unknown route need not be JSON.
  if (!absl::IsNotFound(records.status()) &&
      client::HttpStatusOf(records.status()) != 404)
    return records.status();
  for (const std::string& app : apps) {
    const std::string path = client::IdPath(app);
    const auto list = client::Decode<client::AppTaskList>(
        marathon({.target = "/v2/apps" + path + "/tasks"}));
    if (list.ok()) CollectVolumeIds(list->tasks, ids);
    absl::Status status = list.status();
    if (absl::IsNotFound(status)) {
      const auto pod = client::Decode<PodVolumes>(
          marathon({.target = "/v2/pods" + path + "::status"}));
      if (pod.ok()) CollectVolumeIds(pod->instances, ids);
      status = pod.status();
    }
    if (!status.ok() && !absl::IsNotFound(status)) return status;
  }
  return ids;
}

}  // namespace

absl::StatusOr<std::string> FrameworkIdOf(const Ask& marathon) {
  ASSIGN_OR_RETURN(const auto info, client::Decode<client::MarathonInfo>(
                                        marathon({.target = "/v2/info"})));
  const absl::string_view id = info.framework_id;
  if (!id.empty()) return std::string(id);
  return absl::UnavailableError(
      "Marathon has no framework id yet; wait until it has reached its "
      "masters");
}

absl::Status AdoptInstances(const Ask& marathon, const Resources& total,
                            const AdoptionOptions& options, Report& report) {
  ASSIGN_OR_RETURN(const std::string framework_id, FrameworkIdOf(marathon));
  std::set<std::string> apps;
  absl::Status result;
  for (const Resident& resident : ResidentsOf(total)) {
    if (PersistentVolumes(resident.resources).empty()) continue;
    if (resident.framework_id != framework_id) {
      report.push_back(absl::StrCat(resident.id,
                                    " belongs to another Marathon, ",
                                    resident.framework_id));
      continue;
    }
    const auto record = client::Decode<answers::Reservation>(
        marathon(AdoptionRequest(resident, options)));
    result.Update(record.status());
    if (!record.ok()) {
      report.push_back(absl::StrCat(
          resident.id,
          " is refused, and keeps its volumes: ", record.status().message()));
    } else if (IsReleased(*record)) {
      report.push_back(resident.id + " has been wiped in this cluster");
    } else {
      apps.insert(resident.app_id);
      report.push_back(resident.id +
                       (options.dry_run ? " fits" : " is adopted"));
    }
  }
  if (report.empty())
    report.push_back(options.host + " has no resident instance");
  if (!options.dry_run) result.Update(SuggestCounts(marathon, apps, report));
  return result;
}

absl::Status CheckKnown(const Ask& old_marathon,
                        const std::vector<Resident>& residents) {
  if (residents.empty()) return absl::OkStatus();
  ASSIGN_OR_RETURN(const std::string framework_id, FrameworkIdOf(old_marathon));
  std::set<std::string> apps;
  Resources::Protos volumes;
  for (const Resident& resident : residents) {
    if (resident.framework_id != framework_id) continue;
    apps.insert(resident.app_id);
    PersistentVolumes(resident.resources).ToProto(&volumes);
  }
  if (apps.empty()) {
    return absl::FailedPreconditionError(absl::StrCat(
        "--from_marathon is the framework ", framework_id,
        ", but the volumes belong to ", residents.front().framework_id));
  }
  ASSIGN_OR_RETURN(const auto known, KnownVolumeIds(old_marathon, apps));
  std::vector<std::string> forgotten;
  for (const mesos::v1::Resource& volume : volumes) {
    const std::string& id = volume.disk().persistence().id();
    if (!known.contains(id)) forgotten.push_back(id);
  }
  if (forgotten.empty()) return absl::OkStatus();
  return absl::FailedPreconditionError(absl::StrCat(
      "the old Marathon no longer knows these volumes, and would destroy "
      "them: ",
      absl::StrJoin(forgotten, ", "),
      ". Leave the agent in Quorate, or copy their data elsewhere and wipe "
      "their instances in Quorate first"));
}

}  // namespace quorate::migration
