// Rewrites the short forms of one file as the long ones, and makes its paths
// absolute, so that files can be merged and the translation sees one form.
// Values of the wrong type are left for the translation to report.

#ifndef QUORATE_CORE_DEFINITIONS_COMPOSE_LONG_SYNTAX_H_
#define QUORATE_CORE_DEFINITIONS_COMPOSE_LONG_SYNTAX_H_

#include <string>

#include "core/definitions/compose/node.h"

namespace quorate::cli::compose {

inline constexpr size_t kMaxPorts = 256;  // For one service.

// A bind mount has this member if its source was written as a relative path. It
// holds the first character, which is '~' for the home directory.
inline constexpr char kRelativeMark[] = "x-relative";

struct PathBase {
  std::string directory;
  std::string home;

  std::string Resolve(const std::string& path) const;
};

void ToLongSyntax(const PathBase& base, Node& file, Report& report);

// Turns text into a list of that text, or into a mapping with `key`.
void WrapInList(Node& node);
void WrapInMap(const std::string& key, Node& node);

}  // namespace quorate::cli::compose

#endif  // QUORATE_CORE_DEFINITIONS_COMPOSE_LONG_SYNTAX_H_
