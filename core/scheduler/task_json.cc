#include "core/scheduler/task_json.h"

#include <string>

#include "absl/strings/str_cat.h"
#include "core/base/json/copy.h"
#include "core/base/json/value.h"
#include "core/base/json/writer.h"
#include "core/protocol/api/json.h"
#include "core/protocol/api/mesos.pb.h"

namespace quorate::scheduler {
namespace {

using google::protobuf::Descriptor;
using google::protobuf::FieldDescriptor;

absl::Status CopyObject(const json::Value& object, const Descriptor& type,
                        const std::string& path, json::JsonWriter& out);

absl::Status CopyField(const json::Value& value, const FieldDescriptor& field,
                       const std::string& path, json::JsonWriter& out) {
  absl::Status status;
  if (value.is_array()) {
    out.StartArray();
    for (const json::Value& item : value.items()) {
      status.Update(CopyField(item, field, path, out));
    }
    out.EndArray();
    return status;
  }
  if (value.is_object() && field.message_type() != nullptr) {
    return CopyObject(value, *field.message_type(), path + ".", out);
  }
  json::CopyJson(value, out);
  if (value.is_object()) {
    return absl::InvalidArgumentError(
        absl::StrCat("'", path, "' must not be an object"));
  }
  const std::string name(value.AsString());
  if (field.enum_type() != nullptr && value.is_string() &&
      field.enum_type()->FindValueByName(name) == nullptr) {
    return absl::InvalidArgumentError(
        absl::StrCat("'", name, "' is not a value of '", path, "'"));
  }
  return status;
}

absl::Status CopyObject(const json::Value& object, const Descriptor& type,
                        const std::string& path, json::JsonWriter& out) {
  absl::Status status;
  out.StartObject();
  for (const auto& [name, value] : object.members()) {
    const FieldDescriptor* field = type.map_value() != nullptr
                                       ? type.map_value()
                                       : type.FindFieldByName(name);
    if (field == nullptr) {
      status.Update(absl::InvalidArgumentError(
          absl::StrCat("'", path, name, "' is not a field of ", type.name())));
      continue;
    }
    out.Key(name);
    status.Update(CopyField(value, *field, path + name, out));
  }
  if (&type == mesos::v1::TaskInfo::descriptor()) {
    // The last key counts. The launch sets the real id.
    out.Key("agent_id").Raw(R"({"value":""})");
  }
  out.EndObject();
  return status;
}

}  // namespace

absl::Status ParseTaskJson(absl::string_view text,
                           google::protobuf::Message* message) {
  const absl::StatusOr<json::Value> value = json::Parse(text);
  if (!value.ok() || !value->is_object()) {
    return absl::InvalidArgumentError(
        absl::StrCat("expected a JSON object, or file:///PATH of one",
                     value.ok() ? "" : ": ", value.status().message()));
  }
  std::string checked;
  json::JsonWriter writer(&checked);
  absl::Status status =
      CopyObject(*value, *message->GetDescriptor(), "", writer);
  return status.ok() ? api::JsonToMessage(checked, message) : status;
}

}  // namespace quorate::scheduler
