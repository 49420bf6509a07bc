#include "core/base/json/large_json.h"

#include <cstddef>
#include <string>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "io/status_macros.h"

namespace quorate::json {
namespace {

// Splits what lies between `brackets` at the commas of the outermost level.
absl::Status SplitAtCommas(absl::string_view text, absl::string_view brackets,
                           const OnItem& on_part) {
  const absl::Status malformed = absl::InvalidArgumentError(
      absl::StrCat("the answer is not complete JSON of the form ", brackets));
  text = absl::StripAsciiWhitespace(text);
  if (!absl::ConsumePrefix(&text, brackets.substr(0, 1)) ||
      !absl::ConsumeSuffix(&text, brackets.substr(1))) {
    return malformed;
  }
  if (absl::StripAsciiWhitespace(text).empty()) return absl::OkStatus();
  size_t start = 0;
  ptrdiff_t depth = 0;
  bool in_string = false;
  for (size_t i = 0; i < text.size(); ++i) {
    const char c = text[i];
    if (c == '"') {
      in_string = !in_string;
    } else if (in_string) {
      if (c == '\\') ++i;
    } else if (c == '{' || c == '[') {
      ++depth;
    } else if (c == '}' || c == ']') {
      if (--depth < 0) return malformed;
    } else if (c == ',' && depth == 0) {
      RETURN_IF_ERROR(on_part(text.substr(start, i - start)));
      start = i + 1;
    }
  }
  return in_string || depth > 0 ? malformed : on_part(text.substr(start));
}

}  // namespace

absl::Status ReadItems(absl::string_view array, const OnItem& on_item) {
  if (absl::StripAsciiWhitespace(array) == "null") return absl::OkStatus();
  return SplitAtCommas(array, "[]", on_item);
}

absl::StatusOr<Value> ReadObject(
    absl::string_view object,
    const std::map<absl::string_view, OnItem>& lists) {
  return ReadObject(object, lists, "");
}

absl::StatusOr<Value> ReadObject(
    absl::string_view object, const std::map<absl::string_view, OnItem>& lists,
    absl::string_view required) {
  bool is_complete = required.empty();
  std::string rest;
  RETURN_IF_ERROR(SplitAtCommas(object, "{}", [&](absl::string_view member) {
    const size_t colon = member.find(':');
    absl::string_view key = absl::StripAsciiWhitespace(member.substr(0, colon));
    const bool is_key = colon != member.npos &&
                        absl::ConsumePrefix(&key, "\"") &&
                        absl::ConsumeSuffix(&key, "\"");
    is_complete |=
        is_key && key == required &&
        absl::StripAsciiWhitespace(member.substr(colon + 1)) != "null";
    const auto list = is_key ? lists.find(key) : lists.end();
    if (list == lists.end()) {
      absl::StrAppend(&rest, rest.empty() ? "" : ",", member);
    } else if (list->second != nullptr) {
      return ReadItems(member.substr(colon + 1), list->second);
    }
    return absl::OkStatus();
  }));
  if (!is_complete) {
    return absl::InvalidArgumentError(
        absl::StrCat("the answer has no list of ", required));
  }
  return Parse(absl::StrCat("{", rest, "}"));
}

}  // namespace quorate::json
