#include "sim/swarms/components/registry_operations.h"

#include <glog/logging.h>
#include <google/protobuf/descriptor.h>
#include <google/protobuf/message.h>

#include <cstdint>
#include <string>

namespace quorate::sim {
namespace {

using google::protobuf::FieldDescriptor;
using google::protobuf::Message;

constexpr uint64_t kDistinctValues = 4;

void DrawFields(io::Random& random, Message& message);

// Sets the field, or appends to it if it is repeated.
void DrawField(io::Random& random, Message& message,
               const FieldDescriptor* field) {
  const auto& access = *message.GetReflection();
  const auto value = static_cast<int>(random.Below(kDistinctValues));
  const bool add = field->is_repeated();
  switch (field->cpp_type()) {
    case FieldDescriptor::CPPTYPE_MESSAGE:
      return DrawFields(random, add ? *access.AddMessage(&message, field)
                                    : *access.MutableMessage(&message, field));
    case FieldDescriptor::CPPTYPE_STRING: {
      const std::string text(1, static_cast<char>('a' + value));
      return add ? access.AddString(&message, field, text)
                 : access.SetString(&message, field, text);
    }
    case FieldDescriptor::CPPTYPE_INT64:
      return access.SetInt64(&message, field, value);
    case FieldDescriptor::CPPTYPE_UINT32:
      return access.SetUInt32(&message, field, value);
    case FieldDescriptor::CPPTYPE_DOUBLE:
      return access.SetDouble(&message, field, value);
    case FieldDescriptor::CPPTYPE_BOOL:
      return access.SetBool(&message, field, value % 2 == 0);
    case FieldDescriptor::CPPTYPE_ENUM:
      return access.SetEnum(&message, field, field->enum_type()->value(0));
    default:
      LOG(FATAL) << "no value can be drawn for " << field->full_name();
  }
}

// The registry treats the large messages of the API as opaque, apart from their
// ids.
uint64_t DrawCount(io::Random& random, const FieldDescriptor* field) {
  if (field->is_required() || field->name() == "id") return 1;
  const std::string& package = field->file()->package();
  if (package == "mesos.v1") return 0;
  return random.Below(field->is_repeated() ? 3 : 2);
}

void DrawFields(io::Random& random, Message& message) {
  const google::protobuf::Descriptor& type = *message.GetDescriptor();
  for (int i = 0; i < type.field_count(); ++i) {
    const uint64_t count = DrawCount(random, type.field(i));
    for (uint64_t n = 0; n < count; ++n) {
      DrawField(random, message, type.field(i));
    }
  }
}

}  // namespace

registry::Operation DrawRegistryOperation(io::Random& random) {
  const google::protobuf::Descriptor& type = *registry::Operation::descriptor();
  registry::Operation operation;
  // Only the registrar itself introduces a master.
  do {
    const auto kind = static_cast<int>(random.Below(type.field_count()));
    DrawField(random, operation, type.field(kind));
  } while (operation.has_update_master());
  return operation;
}

}  // namespace quorate::sim
