// The key `files` of an app, which `mesos deploy` turns into uploads and into
// volumes that name them by their digests.

#ifndef QUORATE_CORE_CLI_DEPLOY_APP_FILES_H_
#define QUORATE_CORE_CLI_DEPLOY_APP_FILES_H_

#include <functional>
#include <map>
#include <string>

#include "absl/status/statusor.h"
#include "core/cli/deploy/definitions.h"
#include "core/definitions/json/field.h"
#include "core/protocol/volumes/archive.h"

namespace quorate::cli {

// Reads the file or directory that a `source` names.
using ReadSource =
    std::function<absl::StatusOr<volumes::Archive>(const std::string& source)>;

// Replaces `files` in each app of `definition`, and adds the archives to
// `uploads` by their digests. An error names the app and the item.
absl::Status PackFiles(Definition& definition, const ReadSource& read,
                       std::map<std::string, std::string>& uploads);

// Reads `files` only for the trace of `app`.
void TraceFiles(const marathon::Field& app);

}  // namespace quorate::cli

#endif  // QUORATE_CORE_CLI_DEPLOY_APP_FILES_H_
