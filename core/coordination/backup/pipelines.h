// Makes a failure anywhere in a pipeline fail a user's shell command, so that a
// failed `dump | gzip` is not taken for a good one.

#ifndef QUORATE_CORE_COORDINATION_BACKUP_PIPELINES_H_
#define QUORATE_CORE_COORDINATION_BACKUP_PIPELINES_H_

#include <string>

#include "absl/strings/string_view.h"

namespace quorate::backup {

// Returns a script for any POSIX sh. It uses the shell's own pipefail, or else
// that of bash, or else runs each stage so that it reports its status. That
// last way takes only lists of pipelines. With a pipe in a substitution, a loop
// or the like, the script fails and says why.
std::string WithPipefail(absl::string_view command);

}  // namespace quorate::backup

#endif  // QUORATE_CORE_COORDINATION_BACKUP_PIPELINES_H_
