// The paths of a project's files, and the names that its parts get in a
// cluster.

#ifndef QUORATE_CORE_DEFINITIONS_COMPOSE_NAMES_H_
#define QUORATE_CORE_DEFINITIONS_COMPOSE_NAMES_H_

#include <string>
#include <utility>

#include "absl/strings/string_view.h"

namespace quorate::cli::compose {

// Resolves `path` against the absolute `directory`, without following links.
std::string AbsolutePath(const std::string& directory, const std::string& path);
// The way from one absolute path to another, such as "../data".
std::string RelativePath(const std::string& directory, const std::string& path);
std::string DirectoryOf(const std::string& path);
std::string BaseName(const std::string& path);

// A segment of a Marathon id: "My_App" becomes "my-app". It may be empty.
std::string IdSegment(absl::string_view name);
std::string AppId(const std::string& project, const std::string& service);

// A part of the name of a volume or a network. Different names stay different.
// Data is stored under the results, so they must never change.
std::string UniqueSegment(const std::string& name);

// The path of what Docker knows as `name`. It calls the volume or the network
// "data" of the project "shop" shop_data, which is /shop/data here.
std::string ClusterPath(const std::string& project, const std::string& name);

bool IsOneOf(absl::string_view word,
             std::initializer_list<absl::string_view> words);
// The text before and after the first `separator`.
std::pair<std::string, std::string> Cut(absl::string_view text,
                                        absl::string_view separator);

}  // namespace quorate::cli::compose

#endif  // QUORATE_CORE_DEFINITIONS_COMPOSE_NAMES_H_
