#include "core/marathon/json/text.h"

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/strip.h"
#include "core/json/writer.h"

namespace quorate::marathon {
namespace {

void Write(const json::Value& value, json::JsonWriter& writer) {
  if (value.is_object()) {
    writer.StartObject();
    for (const auto& [key, member] : value.members()) {
      Write(member, writer.Key(key));
    }
    writer.EndObject();
  } else if (value.is_array()) {
    writer.StartArray();
    for (const json::Value& item : value.items()) Write(item, writer);
    writer.EndArray();
  } else if (value.is_string()) {
    writer.String(value.AsString());
  } else if (value.is_bool()) {
    writer.Bool(value.AsBool());
  } else if (value.is_null()) {
    writer.Null();
  } else if (value.AsInt(0) == value.AsInt(1)) {
    writer.Int(value.AsInt());
  } else {
    writer.Double(value.AsDouble());
  }
}

}  // namespace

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

std::string ToText(const json::Value& value) {
  std::string text;
  json::JsonWriter writer(&text);
  Write(value, writer);
  return text;
}

}  // namespace quorate::marathon
