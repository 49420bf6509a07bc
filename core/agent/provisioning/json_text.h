// Copies parts of a parsed JSON document into a new one.

#ifndef QUORATE_CORE_AGENT_PROVISIONING_JSON_TEXT_H_
#define QUORATE_CORE_AGENT_PROVISIONING_JSON_TEXT_H_

#include <initializer_list>

#include "absl/strings/string_view.h"
#include "core/json/value.h"
#include "core/json/writer.h"

namespace quorate::agent {

void CopyJson(const json::Value& value, json::JsonWriter& writer);

// Adds the members of `object`, without `except`, to an object being written.
void CopyMembers(const json::Value& object,
                 std::initializer_list<absl::string_view> except,
                 json::JsonWriter& writer);

template <typename Strings>
void WriteStrings(const Strings& strings, json::JsonWriter& writer) {
  writer.StartArray();
  for (const auto& text : strings) writer.String(text);
  writer.EndArray();
}

}  // namespace quorate::agent

#endif  // QUORATE_CORE_AGENT_PROVISIONING_JSON_TEXT_H_
