#include "io/local_host.h"

#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "io/status_macros.h"

namespace quorate::io {

std::optional<std::string> LocalHost::Variable(const std::string& name) {
  const std::map<std::string, std::string> all = Variables();
  const auto found = all.find(name);
  return found == all.end() ? std::nullopt : std::optional(found->second);
}

absl::StatusOr<std::string> LocalHost::AbsolutePath(const std::string& path) {
  std::string whole = path;
  if (!path.starts_with('/')) {
    ASSIGN_OR_RETURN(whole, WorkingDirectory());
    whole += "/" + path;
  }
  std::vector<absl::string_view> names;
  for (const absl::string_view name : absl::StrSplit(whole, '/')) {
    if (name == "..") {
      if (!names.empty()) names.pop_back();
    } else if (!name.empty() && name != ".") {
      names.push_back(name);
    }
  }
  return "/" + absl::StrJoin(names, "/");
}

}  // namespace quorate::io
