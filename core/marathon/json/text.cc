#include "core/marathon/json/text.h"

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/strip.h"

namespace quorate::marathon {

absl::StatusOr<json::Value> ParseDocument(absl::string_view text) {
  absl::ConsumePrefix(&text, "\xEF\xBB\xBF");
  if (absl::StartsWith(text, "\xFF\xFE") ||
      absl::StartsWith(text, "\xFE\xFF")) {
    return absl::InvalidArgumentError(
        "the text is in UTF-16; save it as UTF-8");
  }
  if (absl::StripAsciiWhitespace(text).empty()) {
    return absl::InvalidArgumentError("the text is empty");
  }
  return json::Parse(text);
}

}  // namespace quorate::marathon
