#include "core/protocol/client/decode.h"

#include <glog/logging.h>
#include <google/protobuf/descriptor.h>
#include <google/protobuf/message.h>

#include <cstddef>

#include "absl/strings/str_cat.h"
#include "core/base/json/copy.h"
#include "core/base/text/text.h"
#include "core/protocol/answers/options.pb.h"
#include "core/protocol/answers/presence.h"

namespace quorate::client {

void Field::Read(std::string& out) const {
  if (!value_.is_string()) return Fail("is not a string");
  out = std::string(value_.AsString());
}

void Field::Read(bool& out) const {
  if (!value_.is_bool()) return Fail("is not true or false");
  out = value_.AsBool();
}

void Field::Read(int64_t& out) const {
  if (!value_.is_int()) return Fail("is not a whole number");
  out = value_.AsInt();
}

void Field::Read(uint64_t& out) const {
  if (!value_.is_uint()) return Fail("is not a whole number of at least 0");
  out = value_.AsUint();
}

void Field::Read(double& out) const {
  if (!value_.is_number()) return Fail("is not a number");
  out = value_.AsDouble();
}

void Field::Read(json::Value& out) const { out = value_; }

void Field::ReadMessage(Message& out) const {
  if (!value_.is_object()) return Fail("is not an object");
  const google::protobuf::Descriptor& type = *out.GetDescriptor();
  std::vector<const FieldDescriptor*> absent;
  for (int i = 0; i < type.field_count(); ++i) {
    const FieldDescriptor* field = type.field(i);
    const Field member(*this, value_[field->json_name()], field->json_name());
    if (field->options().GetExtension(answers::flatten)) {
      ReadValue(out, field);
    } else if (field->options().GetExtension(answers::original)) {
      out.GetReflection()->SetString(&out, field, json::ToText(value_));
    } else if (member.value_.is_null()) {
      absent.push_back(field);
    } else if (field->is_repeated()) {
      member.ReadList(out, field);
    } else {
      member.ReadValue(out, field);
    }
  }
  // Whether a key is needed may depend on a later one.
  for (const FieldDescriptor* field : absent) {
    if (answers::IsNeeded(out, *field))
      Field(*this, value_, field->json_name()).Fail("is missing");
  }
}

void Field::ReadList(Message& out, const FieldDescriptor* field) const {
  if (!answers::HasEntries(*field)) {
    if (!value_.is_array()) Fail("is not an array");
    for (const json::Value& item : value_.items())
      Field(*this, item, "").ReadValue(out, field);
    return;
  }
  if (!value_.is_object()) Fail("is not an object");
  const google::protobuf::Descriptor& type = *field->message_type();
  for (const auto& [key, member] : value_.members()) {
    Message& entry = *out.GetReflection()->AddMessage(&out, field);
    entry.GetReflection()->SetString(&entry, type.field(0), key);
    Field(*this, member, key).ReadValue(entry, type.field(1));
  }
}

void Field::ReadValue(Message& out, const FieldDescriptor* field) const {
  using google::protobuf::Reflection;
  const Reflection& reflection = *out.GetReflection();
  const auto read = [&](auto value, auto set, auto add) {
    Read(value);
    (reflection.*(field->is_repeated() ? add : set))(&out, field,
                                                     std::move(value));
  };
  switch (field->cpp_type()) {
    case FieldDescriptor::CPPTYPE_BOOL:
      return read(false, &Reflection::SetBool, &Reflection::AddBool);
    case FieldDescriptor::CPPTYPE_INT64:
      return read(int64_t{0}, &Reflection::SetInt64, &Reflection::AddInt64);
    case FieldDescriptor::CPPTYPE_UINT64:
      return read(uint64_t{0}, &Reflection::SetUInt64, &Reflection::AddUInt64);
    case FieldDescriptor::CPPTYPE_DOUBLE:
      return read(0.0, &Reflection::SetDouble, &Reflection::AddDouble);
    case FieldDescriptor::CPPTYPE_STRING:
      if (field->options().GetExtension(answers::raw_json))
        return reflection.AddString(&out, field, json::ToText(value_));
      return read(std::string(), &Reflection::SetString,
                  &Reflection::AddString);
    case FieldDescriptor::CPPTYPE_MESSAGE:
      return ReadMessage(field->is_repeated()
                             ? *reflection.AddMessage(&out, field)
                             : *reflection.MutableMessage(&out, field));
    default:
      LOG(FATAL) << field->full_name() << " has a type that answers do not use";
  }
}

const json::Value& Field::Find(absl::string_view path) const {
  const json::Value* found = &value_;
  for (size_t dot; (dot = path.find('.')) != path.npos;
       path.remove_prefix(dot + 1)) {
    found = &(*found)[path.substr(0, dot)];
  }
  return (*found)[path];
}

std::string Field::Path() const {
  constexpr size_t kMaxKeyBytes = 100;
  if (parent_ == nullptr) return "";
  const std::string above = parent_->Path();
  if (key_.empty() && parent_->value_.is_array()) {
    return absl::StrCat(above, "[", &value_ - parent_->value_.items().data(),
                        "]");
  }
  return absl::StrCat(above, above.empty() ? "" : ".",
                      text::Escaped(key_.substr(0, kMaxKeyBytes)));
}

void Field::Fail(absl::string_view problem) const {
  if (!error_.empty()) return;
  error_ = parent_ == nullptr ? absl::StrCat("it ", problem)
                              : absl::StrCat("'", Path(), "' ", problem);
}

absl::string_view SubjectOfMessage(const google::protobuf::Message& message) {
  return message.GetDescriptor()->options().GetExtension(answers::subject);
}

absl::Status NotUnderstood(absl::string_view subject,
                           absl::string_view problem) {
  return absl::InternalError(
      absl::StrCat(subject, " is not understood: ", problem,
                   "; check the server's address and version"));
}

}  // namespace quorate::client
