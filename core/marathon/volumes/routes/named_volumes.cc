#include "core/marathon/volumes/routes/named_volumes.h"

#include <algorithm>
#include <memory>
#include <optional>
#include <set>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "core/definitions/spec/named_mounts.h"
#include "core/definitions/spec/version.h"
#include "core/marathon/engine/volumes/named_volumes.h"
#include "core/marathon/engine/volumes/replicas.h"
#include "core/marathon/engine/volumes/volume_placement.h"
#include "core/marathon/engine/volumes/volume_survey.h"
#include "core/marathon/http/responses.h"
#include "core/marathon/volumes/parts.h"
#include "core/marathon/volumes/routes/routes.h"
#include "core/marathon/volumes/routes/way_back.h"
#include "core/marathon/volumes/transfers.h"
#include "core/protocol/answers/volumes.pb.h"
#include "core/protocol/client/causes.h"
#include "core/protocol/problems/remedies.h"
#include "core/protocol/volumes/name.h"
#include "io/status_macros.h"

namespace quorate::marathon::handlers {
namespace {

using CopyList = std::vector<const VolumeCopy*>;

// Also the apps that a deployment has yet to stop, or may bring back.
std::vector<std::string> AppsUsing(const State& state,
                                   const std::string& name) {
  const auto uses = [&](const RunSpecPtr& spec) {
    return spec && UsesVolume(*spec, name);
  };
  std::vector<std::string> ids;
  for (const auto& [id, workload] : state.workloads) {
    const auto deployment = state.deployments.find(workload.deployment_id);
    if (uses(workload.active) ||
        (deployment != state.deployments.end() &&
         (uses(state.catalog.FindSpec(id)) ||
          uses(deployment->second.plan->change->specs.at(id).before)))) {
      ids.push_back(id);
    }
  }
  return ids;
}

absl::string_view CopyStateOf(const VolumeCopy& copy) {
  if (copy.deleted_at) return "deleted";
  if (copy.goal != VolumeCopy::Goal::kCurrent)
    return WasCurrent(copy) ? "replaced" : "incomplete";
  if (!copy.created) return "creating";
  if (!copy.report) return "unreachable";
  if (!copy.report->error.empty()) return "failed";
  if (!copy.hold.empty()) return "closed";
  return copy.report->users > 0 ? "in-use" : "idle";
}

void PutReplacement(const Call& call, const VolumeCopy& copy,
                    answers::Volume& out) {
  if (CopyStateOf(copy) != "replaced" || copy.gaps.empty() ||
      copy.gaps.back().until)
    return;
  out.set_replaced_at(FormatTimestamp(copy.gaps.back().from));
  const int64_t time = io::ToUnixSeconds(copy.gaps.back().from);
  for (const auto& [number, each] : call.volumes.transfers.all()) {
    // A transfer records only the copy of the volume that it has named.
    const bool as_companion =
        std::ranges::count(each.companions(), copy.name) > 0 &&
        each.started_at() <= time &&
        (!each.has_finished_at() || time <= each.finished_at());
    if (!each.switched() || each.has_new_name() ||
        (each.source() != copy.id && !as_companion))
      continue;
    out.set_replaced_by(absl::AsciiStrToLower(each.Kind_Name(each.kind())));
    out.set_replaced_by_backup(each.backup());
  }
}

http::Response CopyListResponse(const Call& call, const CopyList& copies) {
  answers::VolumeList out;
  for (const VolumeCopy* copy : copies)
    WriteVolumeCopy(call, *copy, *out.add_volumes());
  return AnswerResponse(out);
}

// The agent's count of users is some seconds old, so this asks the instances.
bool HasReachableUser(const State& state, const VolumeCopy& copy) {
  if (copy.report && copy.report->users > 0) return true;
  for (const auto& [id, workload] : state.workloads) {
    for (const auto& [instance_id, instance] : workload.instances.all()) {
      if (!instance.unreachable_since && instance.agent->id == copy.agent->id &&
          UsesVolume(instance, copy.name))
        return true;
    }
  }
  return false;
}

absl::Status CheckUnused(const Call& call) {
  const VolumeCopy* current = call.state().FindVolume(call.id);
  if (current != nullptr && !current->hold.empty() && !AwaitsImport(*current)) {
    return client::Because(
        client::Causes{client::kInUseCode, client::kTransferRunsCode},
        absl::FailedPreconditionError(
            absl::StrCat(call.id, " cannot be deleted now: ", current->hold)));
  }
  if (current != nullptr && HasReachableUser(call.state(), *current)) {
    return client::Because(
        client::kInUseCode,
        absl::FailedPreconditionError(absl::StrCat(
            "A task is using ", call.id, "; stop its apps and jobs first")));
  }
  const std::vector<std::string> apps = AppsUsing(call.state(), call.id);
  if (apps.empty() || call.query.Flag("force")) return absl::OkStatus();
  return client::Because(
      client::kInUseCode,
      absl::FailedPreconditionError(absl::StrCat(
          call.Reads(apps.front()) ? apps.front() : "Another team's app",
          " uses ", call.id,
          "; delete the app first, or add --force (force=true) to let it start "
          "on "
          "an empty volume")));
}

absl::StatusOr<CopyList> CopiesToPurge(const Call& call) {
  RETURN_IF_ERROR(call.caller.Check(rights::Right::kAdminister, call.id));
  CopyList copies = call.state().CopiesOf(call.id);
  const std::optional<std::string> id = call.query.Last("copy");
  if (id && call.query.Flag("keep"))
    return absl::InvalidArgumentError(
        "A single copy cannot be kept; omit keep");
  if (!call.query.Flag("keep")) {
    std::ranges::copy(call.volumes.named.DeletedCopiesOf(call.id),
                      std::back_inserter(copies));
  }
  std::erase_if(copies, [&](const VolumeCopy* each) {
    return id && (each->id != *id || each->goal == VolumeCopy::Goal::kCurrent);
  });
  if (copies.empty()) {
    return absl::NotFoundError(
        absl::StrCat("There is no ", id ? "such spare copy of the " : "",
                     "named volume '", call.id, "'; see 'mesos volume list'"));
  }
  const VolumeCopy* current = call.state().FindVolume(call.id);
  if (call.state().CopiesOf(call.id).empty()) return copies;
  if (!id || current == nullptr || !current->hold.empty())
    RETURN_IF_ERROR(CheckUnused(call));
  return copies;
}

absl::StatusOr<const VolumeCopy*> CopyToUndelete(const Call& call) {
  const CopyList deleted = call.volumes.named.DeletedCopiesOf(call.id);
  if (deleted.empty()) {
    return absl::NotFoundError(
        absl::StrCat("No deleted volume '", call.id,
                     "' is kept; see 'mesos volume list --deleted'"));
  }
  if (call.state().CopiesOf(call.id).empty()) return deleted.front();
  return absl::AlreadyExistsError(absl::StrCat(
      "A new volume has the name ", call.id,
      problems::AdviceUnless(
          {.silent_host =
               call.state().agents.IsSilent(deleted.front()->agent->id)},
          "; $ replaces it with the deleted one",
          problems::Remedy::kReturnToCopy, call.id, deleted.front()->id)));
}

}  // namespace

absl::Status CheckCreation(const Call& call, const std::string& agent_id) {
  if (const absl::Status name = volumes::ValidateName(call.id); !name.ok())
    return absl::InvalidArgumentError(
        absl::StrCat("A volume's name ", name.message()));
  if (!volumes::IsCopyId(agent_id))
    return absl::InvalidArgumentError("agentId must be the id of an agent");
  if (!call.state().CopiesOf(call.id).empty())
    return absl::AlreadyExistsError(
        absl::StrCat("The volume ", call.id, " exists"));
  if (call.state().unrecorded.searching) {
    return client::Because(
        client::kSilentHostCode,
        absl::FailedPreconditionError(
            "Marathon was restored or reverted, and not every agent has said "
            "which volumes it has; see 'mesos help volume'"));
  }
  const std::string limit = VolumeLimit(call.state(), call.id);
  return limit.empty() ? absl::OkStatus()
                       : absl::FailedPreconditionError(limit);
}

absl::Status CheckAllAreHeard(const Call& call) {
  if (call.state().unrecorded.unheard.empty()) return absl::OkStatus();
  return client::Because(
      client::kSilentHostCode,
      absl::FailedPreconditionError(UnheardObstacle(call.state()) +
                                    "; try again in 30 seconds"));
}

void PutVolumeUsage(const Call& call, const Agent& agent, const std::string& id,
                    answers::Volume& out) {
  VolumeSurvey& survey = call.volumes.survey;
  if (call.query.Last("usage") == "true") survey.Measure(agent.id);
  const VolumeSurvey::Usage usage = survey.UsageOf(agent.id, id);
  if (usage.bytes) out.set_used_bytes(*usage.bytes);
  out.set_measuring(usage.measuring);
  out.set_fills_disk_percent(usage.fills_disk_percent);
  out.set_host_silent(call.state().agents.IsSilent(agent.id));
  if (out.host_silent()) out.set_host_name(agent.name());
}

void WriteVolumeCopy(const Call& call, const VolumeCopy& copy,
                     answers::Volume& out) {
  out.set_kind("named");
  out.set_name(copy.name);
  out.set_copy_id(copy.id);
  out.set_host(copy.agent->hostname);
  out.set_agent_id(copy.agent->id);
  out.set_state(std::string(CopyStateOf(copy)));
  out.set_later_writes(copy.has_later_writes);
  out.set_reason(copy.report && !copy.report->error.empty() ? copy.report->error
                                                            : copy.hold);
  for (const std::string& id : AppsUsing(call.state(), copy.name)) {
    if (call.Reads(id)) out.add_apps(id);
  }
  const RunSpecPtr app = ReplaceableUserOf(call.state(), copy.name);
  if (app && call.Reads(app->id))
    out.set_replica(ReplicaName(app->id, ReplicaOfVolume(*app, copy.name)));
  const AgentTable& agents = call.state().agents;
  out.set_host_removed(copy.goal == VolumeCopy::Goal::kCurrent &&
                       IsLostAgent(call.state(), *copy.agent) &&
                       agents.IsRemoved(copy.agent->id));
  if (copy.has_later_writes || agents.IsSilent(copy.agent->id))
    PutWayBack(call, copy.name, copy.id, out);
  out.set_created_at(FormatTimestamp(copy.created_at));
  PutReplacement(call, copy, out);
  const auto expiry =
      copy.deleted_at && !copy.has_later_writes
          ? *copy.deleted_at + call.engine.options().volume_retention
          : copy.expires_at;
  if (expiry) out.set_expires_at(FormatTimestamp(*expiry));
  PutVolumeUsage(call, *copy.agent, copy.id, out);
}

http::Response CreateNamedVolume(const Call& call) {
  const std::string agent_id = call.query.Last("agentId").value_or("");
  if (const absl::Status status = CheckCreation(call, agent_id); !status.ok())
    return ErrorResponse(status);
  if (const absl::Status status = CheckAllAreHeard(call); !status.ok())
    return ErrorResponse(status);
  // The agent's report will have its host name.
  call.volumes.named.Create(call.id,
                            std::make_shared<const Agent>(
                                Agent{.id = agent_id, .hostname = agent_id}));
  return CopyListResponse(call, call.state().CopiesOf(call.id));
}

http::Response ExpectNamedVolume(const Call& call) {
  constexpr size_t kMaxHostBytes = 255;
  const Agent agent{.id = call.query.Last("agentId").value_or(""),
                    .hostname = call.query.Last("host").value_or("")};
  const std::string copy = call.query.Last("copy").value_or("");
  // The agent may have reported that copy since the caller has looked.
  const CopyList known = call.state().CopiesOf(call.id);
  if (std::ranges::count(known, copy, &VolumeCopy::id) > 0)
    return CopyListResponse(call, known);
  absl::Status status = CheckCreation(call, agent.id);
  if (agent.hostname.empty() || agent.hostname.size() > kMaxHostBytes ||
      !std::ranges::all_of(agent.hostname, absl::ascii_isgraph) ||
      (!copy.empty() && !volumes::IsCopyId(copy))) {
    status = absl::InvalidArgumentError(
        "host must be a host name, and copy the id of a copy");
  }
  if (!status.ok()) return ErrorResponse(status);
  call.volumes.named.Expect(call.id, copy,
                            std::make_shared<const Agent>(agent));
  return CopyListResponse(call, call.state().CopiesOf(call.id));
}

http::Response DeleteNamedVolume(const Call& call) {
  const absl::StatusOr<CopyList> doomed = CopiesToPurge(call);
  if (!doomed.ok()) return ErrorResponse(doomed.status());
  NamedVolumes& named = call.volumes.named;
  const bool keeps = call.query.Flag("keep");
  answers::VolumeList out;
  for (const VolumeCopy* copy : *doomed) {
    answers::Volume& item = *out.add_volumes();
    WriteVolumeCopy(call, *copy, item);
    item.set_restorable(keeps && named.IsKeptByDelete(*copy));
    if (!call.query.Last("keep") && copy->goal == VolumeCopy::Goal::kCurrent)
      out.set_warning(
          "This request destroys the data for good; with keep=true, the "
          "volume can be restored");
  }
  http::Response response = AnswerResponse(out);
  if (call.query.Flag("dryRun")) return response;
  if (keeps) {
    named.Delete(call.id);
  } else {
    for (const VolumeCopy* copy : *doomed) named.Destroy(copy->id);
  }
  // An app may get an empty volume of this name at once, whose backups would
  // push the good ones out.
  if (call.state().CopiesOf(call.id).empty() &&
      SeriesOf(call.state(), call.id).empty())
    call.volumes.transfers.plans().Unschedule(call.id);
  return response;
}

http::Response RestoreNamedVolume(const Call& call) {
  const absl::StatusOr<const VolumeCopy*> copy = CopyToUndelete(call);
  if (!copy.ok()) return ErrorResponse(copy.status());
  if (!call.query.Flag("dryRun")) call.volumes.named.Undelete(**copy);
  return CopyListResponse(call, {*copy});
}

http::Response EndVolumeSearch(const Call& call) {
  if (!call.state().unrecorded.searching)
    return ErrorResponse(
        absl::NotFoundError("Marathon is not searching for volumes"));
  call.volumes.survey.EndSearch();
  return CopyListResponse(call, {});
}

http::Response DisregardVolumes(const Call& call) {
  if (call.volumes.survey.Disregard(call.id) == 0)
    return ErrorResponse(absl::NotFoundError(
        absl::StrCat("Marathon has found no unrecorded volumes of ", call.id)));
  return CopyListResponse(call, {});
}

}  // namespace quorate::marathon::handlers
