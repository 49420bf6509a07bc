// Conversions between the text of a request and a JSON tree.

#ifndef QUORATE_CORE_DEFINITIONS_JSON_TEXT_H_
#define QUORATE_CORE_DEFINITIONS_JSON_TEXT_H_

#include <cstddef>
#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "core/base/json/copy.h"
#include "core/base/json/value.h"

namespace quorate::marathon {

// Like json::Parse, but skips the byte order mark that Windows editors write,
// and names the cause if the text is empty or in UTF-16.
absl::StatusOr<json::Value> ParseDocument(absl::string_view text);

// The first `max_bytes` of `text`, followed by "..." if there are more. UTF-8
// sequences stay whole.
std::string Abbreviate(absl::string_view text, size_t max_bytes);

using json::ToText;

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_DEFINITIONS_JSON_TEXT_H_
