#include "core/base/json/copy.h"

#include <algorithm>

namespace quorate::json {

void CopyJson(const Value& value, JsonWriter& writer) {
  if (value.is_object()) {
    writer.StartObject();
    CopyMembers(value, {}, writer);
    writer.EndObject();
  } else if (value.is_array()) {
    writer.StartArray();
    for (const Value& item : value.items()) CopyJson(item, writer);
    writer.EndArray();
  } else if (value.is_string()) {
    writer.String(value.AsString());
  } else if (value.is_bool()) {
    writer.Bool(value.AsBool());
  } else if (value.is_null()) {
    writer.Null();
  } else if (value.is_int()) {
    writer.Int(value.AsInt());
  } else if (value.is_uint()) {
    writer.Uint(value.AsUint());
  } else {
    writer.Double(value.AsDouble());
  }
}

void CopyMembers(const Value& object,
                 std::initializer_list<absl::string_view> except,
                 JsonWriter& writer) {
  for (const auto& [key, member] : object.members()) {
    if (std::ranges::find(except, absl::string_view(key)) != except.end())
      continue;
    CopyJson(member, writer.Key(key));
  }
}

std::string ToText(const Value& value) {
  std::string text;
  JsonWriter writer(&text);
  CopyJson(value, writer);
  return text;
}

}  // namespace quorate::json
