// Reads the local files and directories that apps name in `files`.

#ifndef QUORATE_PROD_CMD_MESOS_LOCAL_FILES_H_
#define QUORATE_PROD_CMD_MESOS_LOCAL_FILES_H_

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "core/cli/definitions/definitions.h"
#include "prod/cmd/mesos/session.h"

namespace quorate::prod {

// Applies cli::PackFiles to each definition, and returns the uploads. A
// relative source is in the directory of its definition's file. Exits after an
// error.
std::shared_ptr<const std::map<std::string, std::string>> PackLocalFiles(
    Session& session, std::vector<cli::Definition>& definitions);

// Removes those of `paths` that `definitions` upload, except their own files.
void RemoveUploadedPaths(std::vector<cli::Definition> definitions,
                         std::vector<std::string>& paths);

}  // namespace quorate::prod

#endif  // QUORATE_PROD_CMD_MESOS_LOCAL_FILES_H_
