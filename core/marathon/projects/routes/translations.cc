#include "core/marathon/projects/routes/translations.h"

#include "core/definitions/catalog/change.h"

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

}  // namespace quorate::marathon
