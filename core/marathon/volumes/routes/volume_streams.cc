// Starts the imports and exports of named volumes. The client copies the data
// through a session in a task that is root on its host, so both routes are for
// administrators.

#include <set>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/definitions/spec/id.h"
#include "core/definitions/spec/named_mounts.h"
#include "core/marathon/engine/volumes/named_volumes.h"
#include "core/marathon/engine/volumes/volume_placement.h"
#include "core/marathon/http/responses.h"
#include "core/marathon/volumes/parts.h"
#include "core/marathon/volumes/routes/named_volumes.h"
#include "core/marathon/volumes/routes/routes.h"
#include "core/marathon/volumes/routes/transfers.h"
#include "core/marathon/volumes/transfers.h"
#include "core/protocol/client/causes.h"
#include "core/protocol/problems/remedies.h"
#include "io/status_macros.h"

namespace quorate::marathon::handlers {
namespace {

// The volumes of a project may have to meet in one of its services.
absl::StatusOr<AgentPtr> AgentForImport(const Call& call,
                                        const std::string& to) {
  const State& state = call.state();
  std::set<std::string> with_neighbours;
  for (const auto& [id, copy] : state.volume_copies) {
    if (copy.goal == VolumeCopy::Goal::kCurrent &&
        TopLevelGroup(copy.name) == TopLevelGroup(call.id))
      with_neighbours.insert(copy.agent->id);
  }
  const auto rank = [&](const KnownAgent& known) {
    return std::pair(with_neighbours.contains(known.agent->id), known.free_mem);
  };
  const KnownAgent* best = nullptr;
  for (const auto& [id, known] : state.agents.all()) {
    if (!known.listed || known.closed ||
        (!to.empty() && !known.agent->IsCalled(to)))
      continue;
    if (best == nullptr || rank(known) > rank(*best)) best = &known;
  }
  if (best != nullptr) return best->agent;
  return absl::FailedPreconditionError(
      absl::StrCat("No agent ", to.empty() ? "" : "named '" + to + "' ",
                   "takes tasks; see 'mesos agents'"));
}

absl::Status PrepareImport(const Call& call, records::Transfer& record) {
  Problems problems;
  const Field in(call.body, problems);
  RefuseOtherKeys(in, "to replace");
  bool replaces = false;
  in["replace"].Read(replaces);
  if (in["to"].Read(*record.mutable_to()) && record.to().empty())
    in["to"].Fail("must not be empty");
  RETURN_IF_ERROR(problems.ToStatus());
  record.set_kind(record.IMPORT);
  const VolumeCopy* current = call.state().FindVolume(call.id);
  if (current != nullptr && !AwaitsImport(*current) && !replaces) {
    return absl::AlreadyExistsError(
        absl::StrCat("The volume ", call.id,
                     " exists; --replace restarts its users on the new data, "
                     "and keeps the former data for a time"));
  }
  ASSIGN_OR_RETURN(const AgentPtr agent, AgentForImport(call, record.to()));
  if (current == nullptr || !record.to().empty()) record.set_to(agent->id);
  if (current != nullptr) return absl::OkStatus();
  if (!SeriesOf(call.state(), call.id).empty())
    return absl::FailedPreconditionError(
        call.id + " has persistent volumes; fill those with 'mesos cp'");
  RETURN_IF_ERROR(CheckCreation(call, agent->id));
  RETURN_IF_ERROR(CheckAllAreHeard(call));
  if (!call.query.Flag("dryRun"))
    call.volumes.named.CreateForImport(call.id, agent);
  return absl::OkStatus();
}

absl::Status PrepareExport(const Call& call, records::Transfer& record) {
  Problems problems;
  const Field in(call.body, problems);
  RefuseOtherKeys(in, "stop live");
  bool stops = false, is_live = false;
  in["stop"].Read(stops);
  in["live"].Read(is_live);
  if (stops && is_live) in["stop"].Fail("excludes live");
  RETURN_IF_ERROR(problems.ToStatus());
  record.set_kind(record.EXPORT);
  record.mutable_settings()->set_live(is_live);
  const VolumeCopy* current = call.state().FindVolume(call.id);
  if (current == nullptr || AwaitsImport(*current))
    return client::Because(client::kNotFoundCode,
                           absl::FailedPreconditionError(absl::StrCat(
                               "There is no named volume '", call.id,
                               "' with data; see 'mesos volume list'")));
  const VolumeSharers sharers(call.state(), {call.id});
  for (const RunSpecPtr& spec : sharers.specs()) {
    const Workload* user = call.state().FindWorkload(spec->id);
    if (stops || is_live || user == nullptr || user->instances.all().empty() ||
        !UsesVolume(*spec, call.id))
      continue;
    return absl::FailedPreconditionError(
        absl::StrCat(spec->id, " uses ", call.id,
                     "; add --stop to stop it meanwhile, or --live unless it "
                     "is a database"));
  }
  return absl::OkStatus();
}

http::Response StartStream(const Call& call,
                           absl::Status (*prepare)(const Call&,
                                                   records::Transfer&)) {
  Transfers& transfers = call.volumes.transfers;
  if (const records::Transfer* other = transfers.UnfinishedOf(call.id)) {
    return ErrorResponse(
        client::Because(client::kTransferRunsCode,
                        absl::FailedPreconditionError(absl::StrCat(
                            "The transfer ", other->id(),
                            " has not ended; wait for it, or run ",
                            problems::Advice(problems::Remedy::kCancelTransfer,
                                             other->volume())))));
  }
  records::Transfer record;
  record.set_volume(call.id);
  record.set_actor(call.caller.principal().value_or(""));
  if (const absl::Status status = prepare(call, record); !status.ok())
    return ErrorResponse(status);
  if (call.query.Flag("dryRun")) return TransferList(call, {});
  return TransferList(
      call, {&transfers.Add(record, SeriesOf(call.state(), call.id).back())});
}

}  // namespace

http::Response ImportVolume(const Call& call) {
  return StartStream(call, PrepareImport);
}

http::Response ExportVolume(const Call& call) {
  return StartStream(call, PrepareExport);
}

}  // namespace quorate::marathon::handlers
