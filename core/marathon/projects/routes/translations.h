// Records which translation of a Compose file has made the containers of a
// service.

#ifndef QUORATE_CORE_MARATHON_PROJECTS_ROUTES_TRANSLATIONS_H_
#define QUORATE_CORE_MARATHON_PROJECTS_ROUTES_TRANSLATIONS_H_

#include <optional>
#include <string>

#include "core/marathon/projects/records/project.h"

namespace quorate::marathon {

struct SentService {
  RunSpec spec;
  std::string translation;  // Empty unless `mesos deploy` has sent it.
  std::optional<bool> built;
  RunSpecPtr deployed;       // Null for a new service.
  ServiceOrigin origin;      // That of `deployed`.
  std::string sources = {};  // As in ServiceOrigin.

  // What to record once `change` has been accepted.
  ServiceOrigin OriginAfter(const Change& change) const;
};

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_MARATHON_PROJECTS_ROUTES_TRANSLATIONS_H_
