// Decides which request deploys the content of a file.

#ifndef QUORATE_CORE_CLI_DEPLOY_DEFINITION_FILE_H_
#define QUORATE_CORE_CLI_DEPLOY_DEFINITION_FILE_H_

#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"

namespace quorate::cli {

struct DefinitionFile {
  // The target of a PUT that creates or replaces the definitions. It ends in
  // '?' or '&', ready for further parameters.
  std::string target;
  std::string body;
  // The apps, the pod or the group that the file defines.
  std::vector<std::string> ids;
  // Another method makes this a change such as a restart or a deletion.
  std::string method = "PUT";
  // The id is written as "/", and did not become that through a variable.
  bool names_root = false;
  // Set if the body copies stored state, and so could undo a later change. It
  // is the value for ifVersion, or empty if that state has none.
  std::optional<std::string> copied_version = {};
};

// `text` holds an app, an array of apps, a pod (it has `containers`), a group
// (it has `apps`, `pods` or `groups`), or an answer of GET /v2/apps/<id>.
// InvalidArgument if it is not JSON or lacks an id.
absl::StatusOr<DefinitionFile> ReadDefinitionFile(absl::string_view text);

}  // namespace quorate::cli

#endif  // QUORATE_CORE_CLI_DEPLOY_DEFINITION_FILE_H_
