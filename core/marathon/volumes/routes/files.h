// The routes for uploaded files.

#ifndef QUORATE_CORE_MARATHON_VOLUMES_ROUTES_FILES_H_
#define QUORATE_CORE_MARATHON_VOLUMES_ROUTES_FILES_H_

#include "core/definitions/json/object.h"
#include "core/marathon/http/call.h"

namespace quorate::marathon {

// Adds "missingFiles" to the answer to a dry run, if any are missing.
void WriteMissingFiles(const Call& call, const Change& change,
                       ObjectWriter& out);

namespace handlers {

http::Response PostFiles(const Call& call);
http::Response GetFiles(const Call& call);

}  // namespace handlers
}  // namespace quorate::marathon

#endif  // QUORATE_CORE_MARATHON_VOLUMES_ROUTES_FILES_H_
