#include "core/coordination/backup/trial.h"

#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"

namespace quorate::backup {

std::string CanonicalLocation(absl::string_view location) {
  absl::ConsumePrefix(&location, "local:");
  std::string backend;  // StrJoin must not get a null view.
  if (const size_t colon = location.find(':'); colon < location.find('/')) {
    backend = std::string(location.substr(0, colon + 1));
    location.remove_prefix(colon + 1);
    absl::ConsumePrefix(&location, "http://");
    absl::ConsumePrefix(&location, "https://");
    if (const size_t at = location.rfind('@'); at != location.npos)
      location.remove_prefix(at + 1);
  }
  std::vector<absl::string_view> parts = {backend};
  for (const absl::string_view part :
       absl::StrSplit(location, absl::ByAnyChar("/:"), absl::SkipEmpty())) {
    if (part == ".." && parts.size() > 1) parts.pop_back();
    if (part != "." && part != "..") parts.push_back(part);
  }
  return absl::StrCat(absl::StrJoin(parts, "/"), "/");
}

absl::Status CheckWritable(const Trial& trial, absl::string_view location) {
  for (const std::string& each : trial.repositories()) {
    if (CanonicalLocation(location).starts_with(each)) {
      return absl::FailedPreconditionError(
          "This cluster is a trial, and only reads the repositories of its "
          "original; give a --repository outside them");
    }
  }
  return absl::OkStatus();
}

}  // namespace quorate::backup
