// Releases translate some keys of a Compose file differently. An unchanged
// service keeps the containers that it has, whichever release sends it, and
// gets the sender's translation at its next change.
//
// A release that changes the containers of an unchanged file must give its
// translation a new name, and describe the difference in translations.cc.

#ifndef QUORATE_CORE_MARATHON_ADMISSION_TRANSLATIONS_H_
#define QUORATE_CORE_MARATHON_ADMISSION_TRANSLATIONS_H_

#include <optional>
#include <string>

#include "core/marathon/engine/projects/project.h"

namespace quorate::marathon {

struct SentService {
  RunSpec spec;
  std::string translation;  // Empty unless `mesos deploy` has sent it.
  std::optional<bool> built;
  RunSpecPtr deployed;       // Null for a new service.
  ServiceOrigin origin;      // That of `deployed`.
  std::string sources = {};  // As in ServiceOrigin.

  // `spec` without the differences from `deployed` that their translations
  // explain. No value if there are none.
  std::optional<RunSpec> InDeployedTranslation() const;
  // What to record once `change` has been accepted.
  ServiceOrigin OriginAfter(const Change& change) const;
};

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_MARATHON_ADMISSION_TRANSLATIONS_H_
