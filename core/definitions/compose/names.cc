#include "core/definitions/compose/names.h"

#include <algorithm>
#include <string>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "absl/strings/string_view.h"
#include "absl/strings/strip.h"
#include "core/base/crypto/secret.h"
#include "core/definitions/spec/id.h"

namespace quorate::cli::compose {

std::string AbsolutePath(const std::string& directory,
                         const std::string& path) {
  return marathon::ResolveId(path, directory);
}

std::string RelativePath(const std::string& directory,
                         const std::string& path) {
  std::string up;
  std::string common = directory;
  for (; !marathon::IsWithin(path, common); common = DirectoryOf(common))
    up += "../";
  absl::StrAppend(&up, absl::StripPrefix(path.substr(common.size()), "/"));
  return up.empty() ? "." : up;
}

std::string DirectoryOf(const std::string& path) {
  return std::string(marathon::ParentId(path));
}

std::string BaseName(const std::string& path) {
  return path.substr(path.rfind('/') + 1);
}

std::string IdSegment(absl::string_view name) {
  std::string id;
  for (const char c : name) {
    if (absl::ascii_isalnum(c)) {
      id += absl::ascii_tolower(c);
    } else if (!id.empty()) {
      id += '-';
    }
  }
  while (id.ends_with('-')) id.pop_back();
  return id;
}

std::string AppId(const std::string& project, const std::string& service) {
  const std::string id = IdSegment(service);
  // These are parts of Marathon's URLs.
  const bool is_taken = IsOneOf(id, {"restart", "tasks", "versions"});
  return absl::StrCat("/", IdSegment(project), "/", id,
                      is_taken ? "-service" : "");
}

std::string UniqueSegment(const std::string& name) {
  constexpr size_t kMaxBytes = 50;
  const std::string id = IdSegment(name).substr(0, kMaxBytes);
  if (!id.empty() && id == absl::StrReplaceAll(name, {{"_", "-"}})) return name;
  return absl::StrCat(
      id, id.empty() ? "" : "-",
      absl::BytesToHexString(crypto::Sha256(name).substr(0, 4)));
}

std::string ClusterPath(const std::string& project, const std::string& name) {
  if (name.starts_with('/')) return name;
  const size_t end =
      name.starts_with(project + "_") ? project.size() : name.find('_');
  const std::string group = IdSegment(name.substr(0, end));
  if (end == name.npos || group.empty()) return "/" + UniqueSegment(name);
  return absl::StrCat("/", group, "/", UniqueSegment(name.substr(end + 1)));
}

bool IsOneOf(absl::string_view word,
             std::initializer_list<absl::string_view> words) {
  return std::ranges::count(words, word) > 0;
}

std::pair<std::string, std::string> Cut(absl::string_view text,
                                        absl::string_view separator) {
  return absl::StrSplit(text, absl::MaxSplits(absl::ByString(separator), 1));
}

}  // namespace quorate::cli::compose
