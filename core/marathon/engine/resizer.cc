#include "core/marathon/engine/resizer.h"

#include <glog/logging.h>

#include <memory>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/base/mutation.h"
#include "core/marathon/spec/residency.h"

namespace quorate::marathon {

Resizer::Taken Resizer::Take(const std::string& id, const Matcher& matcher,
                             const MatchContext& match,
                             const LaunchSettings& settings, OpenOffer& offer,
                             Operations* operations) {
  Reservation& reservation = context_.state.reservations.at(id);
  const RunSpec& spec = *matcher.spec();
  const auto take_from = [&](const OpenOffer& fitting) -> Taken {
    const VolumeIds* ids = reservation.volume_ids.get();
    const Rejections reasons = matcher.CheckReserved(fitting, id, match, ids);
    if (reasons.any()) return {reasons};
    deadlines_.erase(id);
    return {.allocation = matcher.TakeReserved(fitting, id, ids)};
  };
  // An offer may have only a part of a reservation that needs no change.
  if ((!reservation.resized && reservation.shape == ReservationShape(spec)) ||
      Mutated(NamedBug("marathon.reservation_not_resized"))) {
    return take_from(offer);
  }
  const auto outcome = std::make_shared<mesos::v1::Offer>(*offer.offer());
  outcome->clear_resources();
  OpenOffer trial = offer;
  Operations needed;
  const Rejections lacking = BuildResize(spec, reservation, settings, trial,
                                         outcome->mutable_resources(), &needed);
  if (lacking.any()) {
    AwaitRoom(reservation, lacking);
    return {lacking};
  }
  Taken taken = take_from(OpenOffer(outcome, /*seed=*/0));
  if (taken.reasons.any()) return taken;
  LOG_IF(INFO, !needed.empty()) << "resizing the reservation of " << id;
  // The trial has succeeded, so the same is now taken from the real offer.
  ResourceList same;
  CHECK(BuildResize(spec, reservation, settings, offer, &same, operations)
            .none());
  reservation.shape = ReservationShape(spec);
  reservation.resized = !needed.empty();
  context_.journal.Save(reservation);
  return taken;
}

void Resizer::AwaitRoom(const Reservation& reservation, Rejections reasons) {
  const Workload& workload = context_.state.WorkloadFor(reservation.spec_id);
  if (!workload.verifying || deadlines_.contains(reservation.id) ||
      reasons[static_cast<size_t>(
          Rejection::kNoCorrespondingReservationFound)]) {
    return;
  }
  std::vector<std::string> names;
  for (size_t i = 0; i < kRejections; ++i) {
    if (reasons[i])
      names.emplace_back(RejectionName(static_cast<Rejection>(i)));
  }
  const std::string text =
      absl::StrCat("its volumes are on ", reservation.agent->hostname,
                   ", which has no room for the new definition (",
                   absl::StrJoin(names, ", "),
                   "); ask for less, or move other apps off that agent");
  deadlines_[reservation.id] = context_.clock.RunAfter(
      kWaitForRoom, [this, text, id = reservation.id, app = workload.id,
                     deployment = workload.deployment_id] {
        Workload* waiting = context_.state.FindWorkload(app);
        if (waiting && waiting->deployment_id == deployment && waiting->queue) {
          waiting->rejection = text;
          context_.Touch(*waiting);
        }
        deadlines_.erase(deadlines_.find(id));
      });
}

}  // namespace quorate::marathon
