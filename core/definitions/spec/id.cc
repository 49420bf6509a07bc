#include "core/definitions/spec/id.h"

#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"

namespace quorate::marathon {
namespace {

std::vector<absl::string_view> Segments(absl::string_view id) {
  return absl::StrSplit(id, '/', absl::SkipEmpty());
}

}  // namespace

std::string ResolveId(absl::string_view id, absl::string_view base) {
  std::vector<absl::string_view> result;
  if (!absl::StartsWith(id, "/")) result = Segments(base);
  for (absl::string_view segment : Segments(id)) {
    if (segment == "..") {
      if (!result.empty()) result.pop_back();
    } else if (segment != ".") {
      result.push_back(segment);
    }
  }
  return absl::StrCat("/", absl::StrJoin(result, "/"));
}

bool IsDnsLabel(absl::string_view text) {
  if (text.empty() || text.front() == '-' || text.back() == '-') return false;
  for (char c : text) {
    if (!absl::ascii_islower(c) && !absl::ascii_isdigit(c) && c != '-') {
      return false;
    }
  }
  return true;
}

absl::Status ValidateId(absl::string_view id) {
  const std::vector<absl::string_view> segments = Segments(id);
  if (id.size() > kMaxIdBytes || segments.size() > kMaxIdSegments) {
    return absl::InvalidArgumentError(
        absl::StrCat("must have at most ", kMaxIdBytes, " characters and ",
                     kMaxIdSegments, " segments"));
  }
  for (absl::string_view segment : segments) {
    for (absl::string_view label : absl::StrSplit(segment, '.')) {
      if (IsDnsLabel(label)) continue;
      return absl::InvalidArgumentError(absl::StrCat(
          "'", segment,
          "' is not a valid path segment: use lower-case letters, digits, "
          "dashes and dots, with a letter or digit at each end and on both "
          "sides of a dot"));
    }
  }
  return absl::OkStatus();
}

absl::string_view ParentId(absl::string_view id) {
  const size_t slash = id.rfind('/');
  if (slash == 0 || slash == absl::string_view::npos) return kRootId;
  return id.substr(0, slash);
}

bool IsWithin(absl::string_view id, absl::string_view group) {
  if (group == kRootId) return true;
  return absl::StartsWith(id, group) &&
         (id.size() == group.size() || id[group.size()] == '/');
}

absl::string_view TopLevelGroup(absl::string_view id) {
  const size_t slash = id.find('/', 1);
  return slash == absl::string_view::npos ? "" : id.substr(0, slash);
}

std::string UnderscoredId(absl::string_view id) {
  return absl::StrJoin(Segments(id), "_");
}

std::string ReversedId(absl::string_view id) {
  const std::vector<absl::string_view> segments = Segments(id);
  return absl::StrJoin(segments.rbegin(), segments.rend(), ".");
}

}  // namespace quorate::marathon
