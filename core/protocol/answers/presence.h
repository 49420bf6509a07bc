// Which keys an answer has, by the options of options.proto.

#ifndef QUORATE_CORE_PROTOCOL_ANSWERS_PRESENCE_H_
#define QUORATE_CORE_PROTOCOL_ANSWERS_PRESENCE_H_

namespace google::protobuf {
class FieldDescriptor;
class Message;
class Reflection;
}  // namespace google::protobuf

namespace quorate::answers {

// Whether a server writes that field of `message`. `get` is its reflection,
// which is too slow to look up for each field.
bool IsWritten(const google::protobuf::Message& message,
               const google::protobuf::Reflection& get,
               const google::protobuf::FieldDescriptor& field);

// Whether a client fails without the field, given the others of `message`.
bool IsNeeded(const google::protobuf::Message& message,
              const google::protobuf::FieldDescriptor& field);

// Whether the items of a repeated field are the members of a JSON object.
bool HasEntries(const google::protobuf::FieldDescriptor& field);

}  // namespace quorate::answers

#endif  // QUORATE_CORE_PROTOCOL_ANSWERS_PRESENCE_H_
