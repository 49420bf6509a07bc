// Writes parsed JSON values, or parts of them, into a new document.

#ifndef QUORATE_CORE_BASE_JSON_COPY_H_
#define QUORATE_CORE_BASE_JSON_COPY_H_

#include <initializer_list>
#include <string>

#include "absl/strings/string_view.h"
#include "core/base/json/value.h"
#include "core/base/json/writer.h"

namespace quorate::json {

// Writes `value` with sorted keys. A whole number gets no fraction.
void CopyJson(const Value& value, JsonWriter& writer);

// Adds the members of `object`, without `except`, to an object being written.
void CopyMembers(const Value& object,
                 std::initializer_list<absl::string_view> except,
                 JsonWriter& writer);

// Returns the single line that CopyJson writes.
std::string ToText(const Value& value);

// Writes a range of strings as an array.
template <typename Strings>
void WriteStrings(const Strings& strings, JsonWriter& writer) {
  writer.StartArray();
  for (const auto& text : strings) writer.String(text);
  writer.EndArray();
}

}  // namespace quorate::json

#endif  // QUORATE_CORE_BASE_JSON_COPY_H_
