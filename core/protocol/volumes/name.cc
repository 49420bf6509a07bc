#include "core/protocol/volumes/name.h"

#include <algorithm>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"

namespace quorate::volumes {
namespace {

constexpr size_t kMaxNameBytes = 180;

bool IsSegment(absl::string_view text) {
  return !text.empty() && absl::ascii_isalnum(text.front()) &&
         std::ranges::all_of(text, [](char c) {
           return absl::ascii_isalnum(c) || c == '.' || c == '_' || c == '-';
         });
}

}  // namespace

absl::Status ValidateName(absl::string_view name) {
  bool valid = name.size() <= kMaxNameBytes && absl::ConsumePrefix(&name, "/");
  for (const absl::string_view part : absl::StrSplit(name, '/')) {
    valid = valid && IsSegment(part);
  }
  if (valid) return absl::OkStatus();
  return absl::InvalidArgumentError(absl::StrCat(
      "must be a path such as /shop/pg_data of at most ", kMaxNameBytes,
      " bytes, whose parts begin with a letter or a digit and may also "
      "contain '.', '_' and '-'"));
}

absl::Status ValidateOption(absl::string_view key, absl::string_view value) {
  if (key == kNoCopy && (value == "true" || value == "false"))
    return absl::OkStatus();
  const std::vector<absl::string_view> parts = absl::StrSplit(value, '/');
  if (key == kSubpath && std::ranges::none_of(parts, [](auto part) {
        return part.empty() || part == "." || part == ".." ||
               part.find('\0') != part.npos;
      }))
    return absl::OkStatus();
  return absl::InvalidArgumentError(
      "may only set 'nocopy' to 'true' or 'false' in a named volume, and "
      "'subpath' to a relative path without '.' and '..'");
}

bool IsCopyId(absl::string_view id) {
  return id.size() <= kMaxNameBytes && IsSegment(id);
}

std::string CopiesDirectory(const std::string& work_dir) {
  return work_dir + "/volumes/named";
}

std::string DataDirectory(const std::string& work_dir,
                          const std::string& copy) {
  return absl::StrCat(CopiesDirectory(work_dir), "/", copy, "/data");
}

bool IsDataDirectory(absl::string_view path) {
  return absl::StrContains(path, CopiesDirectory("") + "/") &&
         absl::EndsWith(path, "/data");
}

}  // namespace quorate::volumes
