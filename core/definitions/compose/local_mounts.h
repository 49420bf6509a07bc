// What a project says and the user's files show about a mounted local path.

#ifndef QUORATE_CORE_DEFINITIONS_COMPOSE_LOCAL_MOUNTS_H_
#define QUORATE_CORE_DEFINITIONS_COMPOSE_LOCAL_MOUNTS_H_

#include <map>
#include <string>

#include "core/definitions/compose/app.h"

namespace quorate::cli::compose {

inline constexpr char kImportKey[] = "x-import";

// By path, whether it is to be a volume or an upload. --import and kImportKey
// decide that for all mounts of the path.
std::map<std::string, bool> DecidedImports(const Context& context);

// The owner and the mode that let a process use an upload as it could use a
// bind mount. They are empty where they do not matter, so that the checkouts of
// all users give the same definition.
Mount::FileAccess AccessOfUpload(const Context& context, const Field& service,
                                 const Field& mount, bool is_writable_file);

// The shared path of the cluster in which `path` lies, or "".
std::string SharedPathAround(const Context& context, const std::string& path);
bool WritesToSharedPath(const Context& context, const Mount& mount);

}  // namespace quorate::cli::compose

#endif  // QUORATE_CORE_DEFINITIONS_COMPOSE_LOCAL_MOUNTS_H_
