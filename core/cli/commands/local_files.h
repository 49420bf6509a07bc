// Reads the local files and directories that apps name in `files`.

#ifndef QUORATE_CORE_CLI_COMMANDS_LOCAL_FILES_H_
#define QUORATE_CORE_CLI_COMMANDS_LOCAL_FILES_H_

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "core/cli/commands/session.h"
#include "core/cli/deploy/definitions.h"

namespace quorate::cli::commands {

// Applies PackFiles to each definition, and returns the uploads. A
// relative source is in the directory of its definition's file. Exits after an
// error.
std::shared_ptr<const std::map<std::string, std::string>> PackLocalFiles(
    Session& session, std::vector<Definition>& definitions);

// Removes those of `paths` that `definitions` upload, except their own files.
void RemoveUploadedPaths(const UserFiles& files,
                         std::vector<Definition> definitions,
                         std::vector<std::string>& paths);

}  // namespace quorate::cli::commands

#endif  // QUORATE_CORE_CLI_COMMANDS_LOCAL_FILES_H_
