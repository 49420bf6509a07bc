#include "core/agent/provisioning/json_text.h"

#include <algorithm>

namespace quorate::agent {

void CopyJson(const json::Value& value, json::JsonWriter& writer) {
  if (value.is_object()) {
    writer.StartObject();
    CopyMembers(value, {}, writer);
    writer.EndObject();
  } else if (value.is_array()) {
    writer.StartArray();
    for (const json::Value& item : value.items()) CopyJson(item, writer);
    writer.EndArray();
  } else if (value.is_string()) {
    writer.String(value.AsString());
  } else if (value.is_bool()) {
    writer.Bool(value.AsBool());
  } else if (value.is_null()) {
    writer.Null();
  } else if (value.AsInt(0) == value.AsInt(1)) {  // Neither is the fallback.
    writer.Int(value.AsInt());
  } else if (value.AsUint(0) == value.AsUint(1)) {
    writer.Uint(value.AsUint());
  } else {
    writer.Double(value.AsDouble());
  }
}

void CopyMembers(const json::Value& object,
                 std::initializer_list<absl::string_view> except,
                 json::JsonWriter& writer) {
  for (const auto& [key, member] : object.members()) {
    if (std::ranges::find(except, absl::string_view(key)) != except.end())
      continue;
    CopyJson(member, writer.Key(key));
  }
}

}  // namespace quorate::agent
