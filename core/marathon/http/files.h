// The routes for uploaded files, and the rule that a definition names only
// files that Marathon has.

#ifndef QUORATE_CORE_MARATHON_HTTP_FILES_H_
#define QUORATE_CORE_MARATHON_HTTP_FILES_H_

#include "absl/status/status.h"
#include "core/marathon/http/call.h"
#include "core/marathon/json/object.h"

namespace quorate::marathon {

// A dry run passes, because it precedes the uploads.
absl::Status CheckFilesAreUploaded(const Call& call, const Change& change);

// Adds "missingFiles" to the answer to a dry run, if any are missing.
void WriteMissingFiles(const Call& call, const Change& change,
                       ObjectWriter& out);

namespace handlers {

http::Response PostFiles(const Call& call);
http::Response GetFiles(const Call& call);

}  // namespace handlers
}  // namespace quorate::marathon

#endif  // QUORATE_CORE_MARATHON_HTTP_FILES_H_
