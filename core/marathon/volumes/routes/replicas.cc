// Lists the replicas of an indexed app, and replaces one with an empty one.

#include "core/marathon/engine/volumes/replicas.h"

#include <string>
#include <vector>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "core/definitions/spec/modes.h"
#include "core/definitions/spec/named_mounts.h"
#include "core/marathon/engine/placement/wait_reason.h"
#include "core/marathon/engine/volumes/named_volumes.h"
#include "core/marathon/http/call.h"
#include "core/marathon/http/responses.h"
#include "core/marathon/state/replicas.h"
#include "core/marathon/volumes/parts.h"
#include "core/marathon/volumes/routes/routes.h"
#include "core/marathon/volumes/routes/way_back.h"
#include "core/marathon/volumes/transfers.h"
#include "core/protocol/answers/lists.h"
#include "core/protocol/answers/volumes.pb.h"
#include "core/protocol/client/causes.h"
#include "core/protocol/problems/remedies.h"
#include "io/status_macros.h"

namespace quorate::marathon::handlers {
namespace {

absl::string_view ReplicaStateOf(const Instance* instance) {
  if (instance == nullptr) return "waiting";
  if (instance->decommissioned) return "stopping";
  if (instance->unreachable_since || instance->suspicion != Suspicion::kNone)
    return "unreachable";
  switch (instance->availability()) {
    case Availability::kAvailable:
    case Availability::kLeaving:
      return "healthy";
    case Availability::kPending:
      return "starting";
    case Availability::kFailing:
      return "unhealthy";
    default:
      return "unconfirmed";
  }
}

void WriteReplica(const State& state, const Workload& workload, int index,
                  answers::Replica& out) {
  const Instance* instance = InstanceAt(workload.instances, index);
  const std::vector<std::string> names =
      NamedVolumesOf(*workload.active, index);
  const VolumeCopy* copy =
      names.empty() ? nullptr : state.FindVolume(names.front());
  out.set_name(ReplicaName(workload.id, index));
  out.set_index(index);
  out.set_state(std::string(ReplicaStateOf(instance)));
  *out.mutable_volumes() = answers::Strings(names);
  out.set_primary(instance != nullptr &&
                  instance == PrimaryOf(workload.instances));
  if (instance != nullptr) {
    const Task& task = instance->tasks.front();
    out.set_host(instance->agent->hostname);
    out.set_task_id(task.id);
    out.set_unchecked(task.health.empty() || task.process.lacks_check);
  } else if (copy != nullptr) {
    out.set_host(copy->agent->hostname);
  }
}

http::Response ReplicaListResponse(const Call& call, const Workload& workload) {
  const int count = workload.active && IsIndexed(*workload.active)
                        ? workload.active->instances
                        : 0;
  answers::ReplicaList out;
  for (int index = 1; index <= count; ++index)
    WriteReplica(call.state(), workload, index, *out.add_replicas());
  out.set_reason(WaitReason(call.state(), workload, call.clock.Now()));
  return AnswerResponse(out);
}

absl::StatusOr<std::vector<std::string>> VolumesToReplace(const Call& call) {
  RETURN_IF_ERROR(FindApp(call).status());
  const Workload& workload = *call.state().FindWorkload(call.id);
  const RunSpecPtr& spec = workload.active;
  if (!spec || !HasReplicaVolumes(*spec) || !IsReplicated(*spec)) {
    return client::Because(
        client::kNotFoundCode,
        absl::FailedPreconditionError(
            absl::StrCat(call.id,
                         " runs no replicas with volumes of their own; 'mesos "
                         "restart' replaces its instances")));
  }
  int index = 0;
  if (!absl::SimpleAtoi(call.query.Last("index").value_or(""), &index) ||
      index < 1 || index > spec->instances) {
    return client::Because(
        client::kNotFoundCode,
        absl::InvalidArgumentError(absl::StrCat(
            call.id, " has ", spec->instances,
            " replicas, and none with that index; see ",
            problems::Advice(problems::Remedy::kShowReplicas, call.id))));
  }
  std::vector<std::string> names = NamedVolumesOf(*spec, index);
  // The other replicas keep a volume that they have in common.
  std::erase_if(names, [&](const std::string& name) {
    return ReplicaOfVolume(*spec, name) != index;
  });
  for (const std::string& name : names) {
    RETURN_IF_ERROR(call.caller.Check(rights::Right::kAdminister, name));
    // A scheduled backup cannot end on a silent host, and soon begins again.
    const records::Transfer* other = call.volumes.transfers.UnfinishedOf(name);
    const VolumeCopy* copy = call.state().FindVolume(name);
    if (other != nullptr && !(other->scheduled() && copy != nullptr &&
                              call.state().agents.IsSilent(copy->agent->id))) {
      return client::Because(
          client::kTransferRunsCode,
          absl::FailedPreconditionError(
              absl::StrCat(name,
                           " is being moved, backed up or restored; wait, or "
                           "cancel that (see 'mesos operations')")));
    }
  }
  if (call.query.Flag("force")) return names;
  if (HasLostAllReplicas(call.state(), *spec)) {
    return client::Because(
        client::Causes{client::kLosesDataCode, client::kSilentHostCode},
        absl::FailedPreconditionError(
            absl::StrCat(ReplicaName(call.id, index),
                         " would stay empty: ", WayBackOfReplicas(call, *spec),
                         ". To begin without data, add --force (force=true)")));
  }
  RETURN_IF_ERROR(CheckReplaceable(workload, index));
  return names;
}

}  // namespace

http::Response ListReplicas(const Call& call) {
  const absl::StatusOr<RunSpecPtr> app = FindApp(call);
  if (!app.ok()) return ErrorResponse(app.status());

  return ReplicaListResponse(call, *call.state().FindWorkload(call.id));
}

// Deleting the volumes stops their instance, and the next one creates them.
http::Response ReplaceReplica(const Call& call) {
  const auto names = VolumesToReplace(call);
  if (!names.ok()) return ErrorResponse(names.status());
  if (!call.query.Flag("dryRun")) {
    for (const std::string& name : *names) {
      if (const auto* backup = call.volumes.transfers.UnfinishedOf(name))
        call.volumes.transfers.Cancel(*backup);
      call.volumes.named.Delete(name);
    }
    // Damaged data may have had the app delayed or suspended. This fails only
    // if no launch waits.
    call.engine.ResetDelay(call.id).IgnoreError();
  }
  return ReplicaListResponse(call, *call.state().FindWorkload(call.id));
}

}  // namespace quorate::marathon::handlers
