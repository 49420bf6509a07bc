// An instance with a volume can start only on that volume's agent, and so not
// at all while its disk is full.

#include <string>

#include "absl/strings/str_cat.h"
#include "core/definitions/spec/named_mounts.h"
#include "core/marathon/api/admission/checks.h"
#include "core/marathon/engine/volumes/volume_survey.h"

namespace quorate::marathon {

void CheckFullDisks(Review& review) {
  for (const auto& [id, entry] : review.change.specs) {
    const Workload* workload = review.state.FindWorkload(id);
    if (workload == nullptr || !entry.Restarts() ||
        entry.after->instances == 0 || !HasLocalData(*entry.after))
      continue;
    for (const auto& [instance_id, instance] : workload->instances.all()) {
      // The last measurement of a silent host is not what keeps it down.
      if (!review.volume_survey.HasFullDisk(instance.agent->id) ||
          review.state.agents.IsSilent(instance.agent->id))
        continue;
      const std::string text =
          absl::StrCat("The disk of ", instance.agent->name(),
                       " is full, so its instance there could not start again; "
                       "free some space, or run 'mesos volume move'");
      // The original Marathon has persistent volumes, and accepts the change.
      if (review.intent.force.value_or(!review.intent.project) ||
          NamedVolumesOf(*entry.after).empty()) {
        review.Warn(id, text);
      } else {
        review.Refuse(absl::FailedPreconditionError(
            absl::StrCat(id, ": ", text, ". --force goes on anyway")));
      }
      break;
    }
  }
}

}  // namespace quorate::marathon
