// Reads YAML with libyaml.

#ifndef QUORATE_CORE_CLI_DEFINITIONS_YAML_READER_H_
#define QUORATE_CORE_CLI_DEFINITIONS_YAML_READER_H_

#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "core/cli/definitions/document.h"

namespace quorate::cli {

// Returns the documents that are not empty. Scalars without quotes are open.
// Aliases and merge keys (<<) are expanded, within the limits of a request to
// Marathon: 64 levels, 1,000,000 values and 64 MiB. InvalidArgument, with the
// line, for a syntax error, a repeated key, or a tag outside the core schema.
absl::StatusOr<std::vector<Document>> ReadYaml(absl::string_view text);

}  // namespace quorate::cli

#endif  // QUORATE_CORE_CLI_DEFINITIONS_YAML_READER_H_
