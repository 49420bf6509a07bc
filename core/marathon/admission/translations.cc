#include "core/marathon/admission/translations.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "core/marathon/admission/checks.h"
#include "core/marathon/engine/projects/projects.h"

namespace quorate::marathon {

ServiceOrigin SentService::OriginAfter(const Change& change) const {
  ServiceOrigin next = {.translation = translation,
                        .built = built,
                        .features = FeaturesOf(spec, spec.instances),
                        .sources = sources.empty() ? origin.sources : sources};
  if (!deployed || !deployed->app()->container || !spec.app()->container)
    return next;
  if (!built &&
      deployed->app()->container->image == spec.app()->container->image)
    next.built = origin.built;
  const auto entry = change.specs.find(spec.id);
  if (origin.translation.empty() ||
      (entry != change.specs.end() && entry->second.Restarts()))
    return next;
  next.translation = origin.translation;
  return next;
}

void CheckFeaturesOfClient(Review& review) {
  if (!review.intent.client_predates_3_3) return;
  for (const auto& [before, after] : review.defined) {
    if (ProjectOf(before).empty() || !after->app()) continue;
    const auto shows = [](const RunSpec& spec, const std::string& feature) {
      return std::ranges::count(FeaturesOf(spec, /*instances=*/1), feature) > 0;
    };
    const ServiceOrigin origin =
        review.engine.projects().Get(ProjectOf(before)).OriginOf(*before);
    for (const std::string& feature : origin.features) {
      if (!shows(*before, feature) || shows(*after, feature)) continue;
      review.Refuse(absl::FailedPreconditionError(absl::StrCat(
          before->id, " uses ", feature,
          ", which this mesos command would ignore; upgrade the command to "
          "3.3 or later")));
    }
  }
}

}  // namespace quorate::marathon
