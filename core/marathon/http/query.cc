#include "core/marathon/http/query.h"

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "core/base/http/message.h"
#include "io/status_macros.h"

namespace quorate::marathon {
namespace {

absl::Status CheckParameter(const std::string& name, const std::string& value) {
  const std::string letters = absl::StrReplaceAll(name, {{"-", ""}, {"_", ""}});
  if (name != "dryRun" && absl::EqualsIgnoreCase(letters, "dryRun")) {
    return absl::InvalidArgumentError(
        absl::StrCat("Unknown parameter '", name, "'; use dryRun=true"));
  }
  for (const char* flag : {"force", "dryRun", "keep", "keepInstances",
                           "onlyFiles", "partialUpdate", "replaceVolumes",
                           "scale", "strict", "verify", "wipe"}) {
    if (name == flag && !absl::EqualsIgnoreCase(value, "true") &&
        !absl::EqualsIgnoreCase(value, "false")) {
      return absl::InvalidArgumentError(
          absl::StrCat("The parameter '", name,
                       "' must be true or false, not '", value, "'"));
    }
  }
  return absl::OkStatus();
}

}  // namespace

absl::StatusOr<Query> Query::Parse(absl::string_view target) {
  Query query;
  const size_t mark = target.find('?');
  if (mark == absl::string_view::npos) return query;
  for (absl::string_view part : absl::StrSplit(target.substr(mark + 1), '&')) {
    ASSIGN_OR_RETURN(const http::Target decoded,
                     http::ParseTarget(absl::StrCat("/?", part)));
    for (const auto& [name, value] : decoded.query) {
      RETURN_IF_ERROR(CheckParameter(name, value));
      query.parameters_.emplace_back(absl::StripSuffix(name, "[]"), value);
    }
  }
  return query;
}

std::vector<std::string> Query::All(absl::string_view name) const {
  std::vector<std::string> values;
  for (const auto& [key, value] : parameters_) {
    if (key == name) values.push_back(value);
  }
  return values;
}

std::optional<std::string> Query::Last(absl::string_view name) const {
  const std::vector<std::string> values = All(name);
  if (values.empty()) return std::nullopt;
  return values.back();
}

bool Query::Flag(absl::string_view name, bool fallback) const {
  const std::optional<std::string> value = Last(name);
  return value ? absl::EqualsIgnoreCase(*value, "true") : fallback;
}

}  // namespace quorate::marathon
