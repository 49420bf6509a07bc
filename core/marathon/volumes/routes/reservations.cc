// The reservations of resident instances, and their adoption in a migration.

#include <string>
#include <utility>
#include <vector>

#include "core/definitions/json/field.h"
#include "core/definitions/json/text.h"
#include "core/definitions/spec/names.h"
#include "core/definitions/spec/version.h"
#include "core/marathon/engine/volumes/adoption.h"
#include "core/marathon/http/call.h"
#include "core/marathon/http/responses.h"
#include "core/marathon/http/views/tasks.h"
#include "core/marathon/planning/tasks/ids.h"
#include "core/marathon/volumes/routes/routes.h"
#include "core/protocol/answers/volumes.pb.h"
#include "core/protocol/api/json.h"
#include "core/protocol/api/mesos.pb.h"
#include "io/status_macros.h"

namespace quorate::marathon::handlers {
namespace {

constexpr size_t kMaxAgentNameBytes = 255;
constexpr size_t kMaxAdoptedResources = 1000;

answers::Reservation DescribeReservation(const State& state,
                                         const Reservation& reservation) {
  constexpr absl::string_view kGoalNames[] = {"run", "keep", "release"};
  answers::Reservation out;
  out.set_instance_id(reservation.id);
  out.set_app_id(reservation.spec_id);
  out.set_task_id(LastTaskIdOf(reservation));
  out.set_in_use(state.FindByTask(out.task_id()) != nullptr);
  out.set_host(reservation.agent->hostname);
  out.set_agent_id(reservation.agent->id);
  out.set_role(reservation.role);
  out.set_created_at(FormatTimestamp(reservation.created_at));
  // A retained reservation belongs to no app, and is released when it expires.
  const Reservation::Goal goal =
      reservation.retained() ? Reservation::Goal::kRelease : reservation.goal;
  out.set_goal(std::string(NameOf(goal, kGoalNames)));
  if (reservation.expires_at)
    out.set_expires_at(FormatTimestamp(*reservation.expires_at));
  out.set_adopted(reservation.volume_ids != nullptr);
  out.set_spare(reservation.spare);
  const RunSpecPtr spec = state.catalog.FindSpec(reservation.spec_id);
  if (spec && goal != Reservation::Goal::kRelease) {
    out.set_lists_volumes(true);
    *out.mutable_local_volumes() =
        LocalVolumesOf(*spec, reservation.id, reservation.volume_ids.get());
  }
  return out;
}

absl::StatusOr<Resources> ReadReserved(const Field& field) {
  const std::vector<Field> items = field.Required().Items();
  if (items.size() > kMaxAdoptedResources) {
    return absl::InvalidArgumentError("must have at most 1,000 items");
  }
  Resources::Protos protos;
  for (const Field& item : items) {
    RETURN_IF_ERROR(api::JsonToMessage(ToText(item.value()), protos.Add()));
  }
  return Resources::FromProto(protos);
}

absl::StatusOr<Adoption> ReadAdoption(const Call& call) {
  Problems problems;
  const Field body(call.body, problems);
  Adoption adoption{.instance_id = call.name};
  body["host"].Required().Read(adoption.hostname);
  body["slaveId"].Read(adoption.agent_id);
  body["spare"].Read(adoption.spare);
  for (const char* name : {"host", "slaveId"}) {
    if (call.body[name].AsString().size() > kMaxAgentNameBytes) {
      body[name].Fail("must have at most 255 bytes");
    }
  }
  absl::StatusOr<Resources> resources = ReadReserved(body["resources"]);
  if (!resources.ok()) body["resources"].Fail(resources.status().message());
  RETURN_IF_ERROR(problems.ToStatus());
  adoption.resources = *std::move(resources);
  return adoption;
}

}  // namespace

http::Response ListReservations(const Call& call) {
  answers::ReservationList out;
  for (const auto& [id, reservation] : call.state().reservations) {
    if (call.Reads(reservation.spec_id))
      *out.add_reservations() = DescribeReservation(call.state(), reservation);
  }
  return AnswerResponse(out);
}

http::Response PutReservation(const Call& call) {
  const absl::StatusOr<Adoption> adoption = ReadAdoption(call);
  if (!adoption.ok()) return ErrorResponse(adoption.status());
  const absl::StatusOr<Reservation> record =
      call.engine.Adopt(*adoption, call.query.Flag("dryRun"));
  if (!record.ok()) return ErrorResponse(record.status());
  call.affected.insert(record->spec_id);
  return AnswerResponse(DescribeReservation(call.state(), *record));
}

http::Response DetachReservation(const Call& call) {
  const auto known = call.state().reservations.find(call.name);
  const bool found = known != call.state().reservations.end();
  if (found) call.affected.insert(known->second.spec_id);
  const absl::Status status =
      call.engine.Detach(call.name, call.query.Flag("dryRun"));
  if (!status.ok()) return ErrorResponse(status);
  answers::Detachment out;
  out.set_found(found);
  return AnswerResponse(out);
}

}  // namespace quorate::marathon::handlers
