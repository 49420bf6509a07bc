#include "core/marathon/volumes/movable_volume.h"

#include "absl/strings/str_cat.h"
#include "core/definitions/spec/names.h"
#include "core/marathon/engine/volumes/named_volumes.h"
#include "core/marathon/planning/constraints.h"

namespace quorate::marathon {

std::vector<VolumeSeries> SeriesOf(const State& state,
                                   const std::string& volume) {
  std::vector<VolumeSeries> all;
  for (const auto& list :
       {state.ReservationsOf(volume), state.RetainedOf(volume)}) {
    for (const Reservation* each : list) {
      if (!each->spec || each->away()) continue;
      all.push_back({each->series(), each->id, each->agent, each->created_at,
                     each->has_data, each->retained()});
    }
  }
  if (const VolumeCopy* copy = state.FindVolume(volume)) {
    all.push_back({volume, copy->id, copy->agent, copy->created_at,
                   copy->created && !AwaitsImport(*copy)});
  }
  return all;
}

KeptCopy FindKeptCopy(const State& state, const std::string& volume,
                      const std::string& copy) {
  if (const auto it = state.reservations.find(copy);
      it != state.reservations.end()) {
    const Reservation& kept = it->second;
    if (kept.spec_id != volume || !kept.retained() ||
        kept.copy == Reservation::Copy::kCurrent)
      return {};
    return {kept.series(), kept.copy == Reservation::Copy::kReplaced,
            kept.spec && !kept.away() ? kept.agent : nullptr};
  }
  const auto it = state.volume_copies.find(copy);
  if (it == state.volume_copies.end() || it->second.name != volume ||
      it->second.goal != VolumeCopy::Goal::kSpare)
    return {};
  return {volume, WasCurrent(it->second), it->second.agent};
}

absl::Status CheckConstraintsOn(const Agent& agent, const RunSpec& user) {
  for (const Constraint& each : user.constraints) {
    Spread nobody;
    nobody.try_emplace(each.field);
    if (Constraints({each}).Allow(agent, nobody)) continue;
    return absl::OutOfRangeError(absl::StrCat(
        "the constraint '", each.field, " ",
        kConstraintOpNames[static_cast<int>(each.op)],
        each.value ? " " + *each.value : "", "' of ", user.id, " excludes it"));
  }
  return absl::OkStatus();
}

}  // namespace quorate::marathon
