// Reads YAML with libyaml.

#ifndef QUORATE_CORE_BASE_YAML_YAML_READER_H_
#define QUORATE_CORE_BASE_YAML_YAML_READER_H_

#include <map>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "core/base/yaml/document.h"

namespace quorate::cli {

// Returns the documents that are not empty. Scalars without quotes are open.
// Aliases and merge keys (<<) are expanded, within the limits of a request to
// Marathon: 64 levels, 1,000,000 values and 64 MiB. InvalidArgument, with the
// line, for a syntax error, a repeated key, or a tag outside the core schema.
absl::StatusOr<std::vector<Document>> ReadYaml(absl::string_view text);

struct YamlNode {
  enum class Kind { kScalar, kSequence, kMapping };
  Kind kind = Kind::kScalar;
  size_t line = 0;  // The value of a mapping has the line of its key.
  std::string tag;
  std::string text;
  bool is_open = false;  // A scalar whose type follows from its text.
  std::vector<YamlNode> items;
  std::map<std::string, YamlNode> members;

  bool is_null() const;
};

// Like ReadYaml, but keeps the lines, and also accepts `own_tags`.
absl::StatusOr<std::vector<YamlNode>> ReadYamlNodes(
    absl::string_view text, std::vector<std::string> own_tags);

// Adds to an error in `text` that it has no-break spaces for blanks, as text
// that is copied from a web page may.
absl::Status WithInvisibleCause(const absl::Status& error,
                                absl::string_view text);

}  // namespace quorate::cli

#endif  // QUORATE_CORE_BASE_YAML_YAML_READER_H_
