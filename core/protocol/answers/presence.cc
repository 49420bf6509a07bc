#include "core/protocol/answers/presence.h"

#include <glog/logging.h>
#include <google/protobuf/descriptor.h>
#include <google/protobuf/message.h>

#include <string>

#include "core/protocol/answers/options.pb.h"

namespace quorate::answers {
namespace {

using google::protobuf::FieldDescriptor;
using google::protobuf::Message;
using google::protobuf::Reflection;

bool IsEmpty(const Message& message, const Reflection& get,
             const FieldDescriptor& field) {
  if (field.is_repeated()) return get.FieldSize(message, &field) == 0;
  std::string scratch;
  switch (field.cpp_type()) {
    case FieldDescriptor::CPPTYPE_BOOL:
      return !get.GetBool(message, &field);
    case FieldDescriptor::CPPTYPE_INT64:
      return get.GetInt64(message, &field) == 0;
    case FieldDescriptor::CPPTYPE_STRING:
      return get.GetStringReference(message, &field, &scratch).empty();
    default:
      return !get.HasField(message, &field);
  }
}

// `condition` is "FIELD" or "FIELD=TEXT".
bool Holds(const Message& message, const std::string& condition) {
  const Reflection& get = *message.GetReflection();
  const size_t equals = condition.find('=');
  const FieldDescriptor* field =
      message.GetDescriptor()->FindFieldByName(condition.substr(0, equals));
  CHECK(field != nullptr) << condition;
  if (equals == std::string::npos) return !IsEmpty(message, get, *field);
  return get.GetString(message, field) == condition.substr(equals + 1);
}

}  // namespace

bool IsWritten(const Message& message, const Reflection& get,
               const FieldDescriptor& field) {
  if (field.is_required() || field.has_default_value()) return true;
  if (!field.is_repeated() && !get.HasField(message, &field)) return false;
  const google::protobuf::FieldOptions& options = field.options();
  if (options.GetExtension(omit_empty)) return !IsEmpty(message, get, field);
  if (options.HasExtension(when))
    return Holds(message, options.GetExtension(when));
  return !options.GetExtension(hidden) && !options.GetExtension(original);
}

bool IsNeeded(const Message& message, const FieldDescriptor& field) {
  const google::protobuf::FieldOptions& options = field.options();
  if (options.HasExtension(needed_if))
    return Holds(message, options.GetExtension(needed_if));
  return field.is_required() ||
         (options.GetExtension(needed) &&
          IsWritten(message, *message.GetReflection(), field));
}

bool HasEntries(const FieldDescriptor& field) {
  return field.message_type() != nullptr &&
         field.message_type()->options().GetExtension(entry);
}

}  // namespace quorate::answers
