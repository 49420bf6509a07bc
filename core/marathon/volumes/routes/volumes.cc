// Lists volumes, and restores or purges those of deleted apps and pods.

#include <algorithm>
#include <optional>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/definitions/requests/admission.h"
#include "core/definitions/spec/id.h"
#include "core/definitions/spec/named_mounts.h"
#include "core/definitions/spec/residency.h"
#include "core/definitions/spec/version.h"
#include "core/marathon/http/call.h"
#include "core/marathon/http/responses.h"
#include "core/marathon/volumes/routes/named_volumes.h"
#include "core/marathon/volumes/routes/routes.h"
#include "core/marathon/volumes/routes/way_back.h"
#include "core/protocol/answers/volumes.pb.h"
#include "core/protocol/client/causes.h"
#include "io/status_macros.h"

namespace quorate::marathon::handlers {
namespace {

using ReservationList = std::vector<const Reservation*>;

const Instance* UserOf(const State& state, const Reservation& reservation) {
  const Workload* workload = state.FindWorkload(reservation.spec_id);
  return workload ? workload->instances.Find(reservation.id) : nullptr;
}

absl::string_view VolumeStateOf(const State& state,
                                const Reservation& reservation) {
  if (reservation.copy == Reservation::Copy::kIncomplete) return "incomplete";
  if (reservation.copy == Reservation::Copy::kReplaced) return "replaced";
  if (reservation.retained()) return "kept";
  if (const Instance* user = UserOf(state, reservation)) {
    return user->unreachable_since ? "unreachable" : "in-use";
  }
  return reservation.goal == Reservation::Goal::kRun ? "waiting" : "idle";
}

void WritePersistentVolume(const Call& call, const Reservation& owner,
                           const VolumeSpec* volume, answers::Volume& out) {
  out.set_kind("persistent");
  out.set_app_id(owner.spec_id);
  out.set_name(NameOfVolume(volume));
  out.set_instance_id(owner.id);
  out.set_persistence_id(VolumeId(owner.id, *volume, owner.volume_ids.get()));
  out.set_role(owner.role);
  out.set_type(volume->persistent->type);
  out.set_size(volume->persistent->size);
  out.set_host(owner.agent->hostname);
  out.set_agent_id(owner.agent->id);
  out.set_agent_gone(owner.agent_gone);
  out.set_state(std::string(VolumeStateOf(call.state(), owner)));
  out.set_created_at(FormatTimestamp(owner.created_at));
  out.set_later_writes(owner.has_later_writes);
  if (owner.expires_at && !owner.has_later_writes)
    out.set_expires_at(FormatTimestamp(*owner.expires_at));
  if (owner.has_later_writes || call.state().agents.IsSilent(owner.agent->id))
    PutWayBack(call, owner.spec_id, owner.id, out);
  PutVolumeUsage(call, *owner.agent, out.persistence_id(), out);
}

http::Response VolumeList(const Call& call, const ReservationList& owners,
                          const std::vector<const VolumeCopy*>& copies = {}) {
  answers::VolumeList out;
  for (const Reservation* owner : owners) {
    if (!owner->spec) continue;
    for (const VolumeSpec* volume : PersistentVolumesOf(*owner->spec))
      WritePersistentVolume(call, *owner, volume, *out.add_volumes());
  }
  for (const VolumeCopy* copy : copies)
    WriteVolumeCopy(call, *copy, *out.add_volumes());
  return AnswerResponse(out);
}

absl::Status NoneKept(const std::string& id) {
  return absl::NotFoundError(
      absl::StrCat("No volumes of a deleted app or pod '", id,
                   "' are kept; see 'mesos volume list'"));
}

// The kept volumes of the app in the path, or those of the instance in the
// query.
absl::StatusOr<ReservationList> VolumesToPurge(const Call& call) {
  RETURN_IF_ERROR(call.caller.Check(rights::Right::kAdminister, call.id));
  const State& state = call.state();
  const std::optional<std::string> id = call.query.Last("instance");
  if (!id) {
    ReservationList kept = state.RetainedOf(call.id);
    if (state.ReservationsOf(call.id).empty()) {
      for (const auto& [copy_id, each] : state.reservations) {
        if (each.spec_id == call.id && each.retained() &&
            each.copy != Reservation::Copy::kCurrent)
          kept.push_back(&each);
      }
    }
    if (!kept.empty()) return kept;
    if (state.ReservationsOf(call.id).empty()) return NoneKept(call.id);
    return client::Because(
        client::kInUseCode,
        absl::FailedPreconditionError(absl::StrCat(
            call.id,
            " still has its volumes; delete it first, or name one instance")));
  }
  const auto it = state.reservations.find(*id);
  if (it == state.reservations.end() || it->second.spec_id != call.id ||
      it->second.goal == Reservation::Goal::kRelease) {
    return absl::NotFoundError(
        absl::StrCat(call.id, " has no volumes of an instance '", *id, "'"));
  }
  if (UserOf(state, it->second) != nullptr && !it->second.retained()) {
    return client::Because(
        client::kInUseCode,
        absl::FailedPreconditionError(absl::StrCat(
            "A task may be using the volumes of ", *id,
            "; stop the app first, or mark a lost agent as gone")));
  }
  return ReservationList{&it->second};
}

}  // namespace

http::Response ListVolumes(const Call& call) {
  ReservationList found;
  for (const auto& [id, each] : call.state().reservations) {
    if (each.goal != Reservation::Goal::kRelease &&
        IsWithin(each.spec_id, call.id) && call.Reads(each.spec_id)) {
      found.push_back(&each);
    }
  }
  const RunSpecPtr app = call.catalog().FindSpec(call.id);
  std::vector<const VolumeCopy*> copies;
  for (const auto& [id, copy] : call.state().volume_copies) {
    if (copy.goal != VolumeCopy::Goal::kDestroy && call.Reads(copy.name) &&
        (!copy.deleted_at || call.query.Last("deleted") == "true") &&
        (IsWithin(copy.name, call.id) ||
         (app && UsesVolume(*app, copy.name)))) {
      copies.push_back(&copy);
    }
  }
  std::ranges::stable_sort(copies, {}, [](const VolumeCopy* copy) {
    return std::tie(copy->name, copy->goal);
  });
  return VolumeList(call, found, copies);
}

http::Response RestoreVolumes(const Call& call) {
  Intent intent = IntentOf(call);
  intent.restores_volumes = true;
  return Deploy(
      call,
      [&](const EditContext& context) -> absl::StatusOr<Change> {
        if (context.catalog.FindSpec(call.id)) {
          return absl::AlreadyExistsError(absl::StrCat(
              call.id, " exists; only a deleted app or pod can be restored"));
        }
        ReservationList kept = call.state().RetainedOf(call.id);
        if (kept.empty()) return NoneKept(call.id);
        const auto version = [](const auto* each) {
          return each->spec->version;
        };
        const std::optional<std::string> instance = call.query.Last("instance");
        const auto chosen =
            instance ? std::ranges::find(kept, *instance, &Reservation::id)
                     : std::ranges::max_element(kept, {}, version);
        if (chosen == kept.end()) {
          return absl::NotFoundError(
              absl::StrCat(call.id, " has no kept volumes of an instance '",
                           *instance, "'"));
        }
        RunSpec spec = *(*chosen)->spec;
        std::erase_if(kept, [layout = VolumeLayout(spec)](const auto* each) {
          return VolumeLayout(*each->spec) != layout;
        });
        // No instance is to start on an empty volume.
        spec.instances =
            std::min(spec.instances, static_cast<int>(kept.size()));
        Admission admission(context);
        admission.Admit(spec, "");
        return std::move(admission).Finish();
      },
      DeploymentResult, intent);
}

http::Response DeleteVolumes(const Call& call) {
  const absl::StatusOr<ReservationList> doomed = VolumesToPurge(call);
  if (!doomed.ok()) return ErrorResponse(doomed.status());
  http::Response response = VolumeList(call, *doomed);
  std::vector<std::string> ids;
  for (const Reservation* each : *doomed) ids.push_back(each->id);
  if (!call.query.Flag("dryRun")) call.engine.Wipe(ids);
  return response;
}

}  // namespace quorate::marathon::handlers
