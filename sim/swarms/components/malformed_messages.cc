#include "sim/swarms/components/malformed_messages.h"

#include <google/protobuf/descriptor.h>
#include <google/protobuf/message.h>

#include <algorithm>
#include <utility>
#include <vector>

#include "core/log/paxos/messages.h"

namespace quorate::sim {
namespace {

using google::protobuf::FieldDescriptor;
using google::protobuf::Message;
using PlacedField = std::pair<Message*, const FieldDescriptor*>;

// The state machines only compare these fields, so any value is safe.
bool HasNoRange(const FieldDescriptor& field) {
  constexpr absl::string_view kNames[] = {
      "cluster_id", "incarnation", "boot_nonce", "sequence",
      "join_token", "damaged",     "forks"};
  constexpr absl::string_view kFullNames[] = {
      "quorate.log.LogMessage.admin_reply", "quorate.log.PreVoteReply.round",
      "quorate.log.PromiseReply.from_position", "quorate.log.SlotProto.hash",
      "quorate.log.SlotProto.base"};
  return std::ranges::count(kNames, absl::string_view(field.name())) +
             std::ranges::count(kFullNames,
                                absl::string_view(field.full_name())) >
         0;
}

void ListRangedFields(Message& message, std::vector<PlacedField>& found) {
  const auto& access = *message.GetReflection();
  std::vector<const FieldDescriptor*> fields;
  access.ListFields(message, &fields);
  for (const FieldDescriptor* field : fields) {
    if (HasNoRange(*field)) continue;
    if (field->cpp_type() == FieldDescriptor::CPPTYPE_MESSAGE) {
      ListRangedFields(field->is_repeated()
                           ? *access.MutableRepeatedMessage(&message, field, 0)
                           : *access.MutableMessage(&message, field),
                       found);
    } else if (field->cpp_type() == FieldDescriptor::CPPTYPE_UINT64 ||
               field->cpp_type() == FieldDescriptor::CPPTYPE_STRING) {
      found.emplace_back(&message, field);
    }
  }
}

void Spoil(Message& message, const FieldDescriptor* field) {
  const auto& access = *message.GetReflection();
  const std::string too_long(log::kMaxReasonBytes + 1, 'x');
  if (field->cpp_type() == FieldDescriptor::CPPTYPE_UINT64) {
    access.SetUInt64(&message, field, log::kMaxNumber);
  } else if (!field->is_repeated()) {
    access.SetString(&message, field, too_long);
  } else if (field->name() == "payload" &&
             static_cast<log::EntryProto&>(message).type() == log::APPEND) {
    access.ClearField(&message, field);
  } else {
    access.AddString(&message, field, too_long);
  }
}

// Makes the reply report a vote, because few real ones do, and lists the
// optional fields that a candidate then relies on.
template <typename Reply>
void ListNeededFields(Reply& reply, io::Random& random,
                      std::vector<PlacedField>& found) {
  if (reply.result() != log::OK) return;
  const auto need = [&found](Message& message, const char* name) {
    if (const auto* field = message.GetDescriptor()->FindFieldByName(name))
      found.emplace_back(&message, field);
  };
  for (const char* name : {"slot", "end", "from_position"}) need(reply, name);
  log::SlotProto& slot = *reply.mutable_slot();
  slot.Clear();
  slot.set_state(log::SlotProto::FAULTY);
  *slot.mutable_ballot() = reply.ballot();
  need(slot, "ballot");
  if (random.Below(2) == 0) return;
  slot.set_state(log::SlotProto::ACCEPTED);
  slot.mutable_entry()->set_type(log::NOOP);
  need(slot, "entry");
}

}  // namespace

std::string UncheckedField(log::LogMessage message, io::Random& random) {
  std::vector<PlacedField> fields;
  if (message.has_promise_reply() && random.Below(2) == 0)
    ListNeededFields(*message.mutable_promise_reply(), random, fields);
  if (message.has_slot_reply() && random.Below(2) == 0)
    ListNeededFields(*message.mutable_slot_reply(), random, fields);
  const bool omits = !fields.empty();
  if (!omits) ListRangedFields(message, fields);
  const auto [owner, field] = fields[random.Below(fields.size())];
  omits ? owner->GetReflection()->ClearField(owner, field)
        : Spoil(*owner, field);
  log::LogMessage parsed;
  return log::ParseMessage(message.SerializeAsString(), &parsed)
             ? field->full_name()
             : "";
}

}  // namespace quorate::sim
