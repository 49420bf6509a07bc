#include "core/marathon/engine/volumes/resizer.h"

#include <glog/logging.h>

#include <algorithm>
#include <memory>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/base/mutation.h"
#include "core/definitions/spec/residency.h"
#include "core/marathon/engine/rules/rejections.h"
#include "core/marathon/engine/volumes/volume_placement.h"

namespace quorate::marathon {
namespace {

// An offer may have only a part of a reservation that needs no change. If that
// lasts, the record is wrong, as after a restore from a backup.
constexpr io::Duration kIncompleteForGood = std::chrono::seconds(15);

bool MayNeedResize(const Reservation& reservation, const RunSpec& spec) {
  return (reservation.resized || reservation.shape != ReservationShape(spec)) &&
         !Mutated(NamedBug("marathon.reservation_not_resized"));
}

bool IsIncomplete(const Rejections& reasons) {
  return reasons[static_cast<size_t>(
      Rejection::kNoCorrespondingReservationFound)];
}

// A store from before a move or a restore still names the source, and has no
// record of the target, whose agent may not have answered yet. The source keeps
// only its volumes, unless its agent was away.
bool MayHaveMoved(const State& state, const Reservation& reservation,
                  const OpenOffer& offer) {
  if (state.unrecorded.chosen.contains(reservation.id)) return false;
  if (state.unrecorded.searching &&
      !Mutated(NamedBug("marathon.source_used_during_search")))
    return true;
  return !UnrecordedOf(state, reservation.spec_id).empty() &&
         ((reservation.spec && reservation.spec->instances == 1) ||
          std::ranges::all_of(
              offer.reserved().at(reservation.id),
              [](const auto& each) { return each.disk().has_persistence(); }));
}

OpenOffer WithResources(const OpenOffer& offer, const ResourceList& resources) {
  const auto copy = std::make_shared<mesos::v1::Offer>(*offer.offer());
  *copy->mutable_resources() = resources;
  return OpenOffer(copy, /*seed=*/0);
}

}  // namespace

Rejections Resizer::Check(const std::string& id, const Matcher& matcher,
                          const MatchContext& match, const OpenOffer& offer) {
  Reservation& reservation = context_.state.reservations.at(id);
  const VolumeIds* ids = reservation.volume_ids.get();
  const Rejections moved = Rejections().set(
      static_cast<size_t>(Rejection::kNoCorrespondingReservationFound),
      MayHaveMoved(context_.state, reservation, offer));
  if (!MayNeedResize(reservation, *matcher.spec())) {
    const Rejections reasons = matcher.CheckReserved(offer, id, match, ids);
    const io::Instant now = context_.clock.Now();
    if (!IsIncomplete(reasons) ||
        now - incomplete_.try_emplace(id, now).first->second <
            kIncompleteForGood ||
        Mutated(NamedBug("marathon.reservation_not_resized"))) {
      return reasons | moved;
    }
    reservation.resized = true;
    context_.journal.Save(reservation);
  }
  if (moved.any()) return moved;
  OpenOffer trial = offer;
  ResourceList resized;
  Operations unused;
  const Rejections lacking =
      BuildResize(*matcher.spec(), reservation, {}, trial, &resized, &unused);
  if (lacking.none())
    return matcher.CheckReserved(WithResources(offer, resized), id, match, ids);
  AwaitRoom(reservation, lacking);
  return lacking;
}

Allocation Resizer::Take(const std::string& id, const Matcher& matcher,
                         const LaunchSettings& settings, OpenOffer& offer,
                         Operations* operations) {
  deadlines_.erase(id);
  incomplete_.erase(id);
  Reservation& reservation = context_.state.reservations.at(id);
  const VolumeIds* ids = reservation.volume_ids.get();
  const RunSpec& spec = *matcher.spec();
  if (!MayNeedResize(reservation, spec))
    return matcher.TakeReserved(offer, id, ids);
  const int before = operations->size();
  ResourceList resized;
  CHECK(BuildResize(spec, reservation, settings, offer, &resized, operations)
            .none());
  reservation.shape = ReservationShape(spec);
  reservation.resized = operations->size() > before;
  LOG_IF(INFO, reservation.resized) << "resizing the reservation of " << id;
  context_.journal.Save(reservation);
  return matcher.TakeReserved(WithResources(offer, resized), id, ids);
}

void Resizer::AwaitRoom(const Reservation& reservation, Rejections reasons) {
  const Workload& workload = context_.state.WorkloadFor(reservation.spec_id);
  if (!workload.verifying || deadlines_.contains(reservation.id) ||
      IsIncomplete(reasons)) {
    return;
  }
  std::vector<std::string> names;
  for (size_t i = 0; i < kRejections; ++i) {
    if (reasons[i])
      names.emplace_back(RejectionName(static_cast<Rejection>(i)));
  }
  const std::string text =
      absl::StrCat("its volumes are on ", reservation.agent->name(),
                   ", which has no room for the new definition (",
                   absl::StrJoin(names, ", "),
                   "); ask for less, or move other apps off that agent");
  deadlines_[reservation.id] = context_.clock.RunAfter(
      kWaitForRoom, [this, text, id = reservation.id, app = workload.id,
                     deployment = workload.deployment_id] {
        Workload* waiting = context_.state.FindWorkload(app);
        if (waiting && waiting->deployment_id == deployment && waiting->queue) {
          RejectForLackOfRoom(context_, *waiting, text);
        }
        deadlines_.erase(deadlines_.find(id));
      });
}

}  // namespace quorate::marathon
