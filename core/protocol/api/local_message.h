// A message that is needed only while a function runs. Its parts are in an
// arena on the stack, so only long strings are allocated on the heap.
//
//   api::LocalMessage<Call> call;
//   call->set_type(Call::REVIVE);
//   Send(*call);
//
// Moving something out of it, or into it, makes a copy.

#ifndef QUORATE_CORE_PROTOCOL_API_LOCAL_MESSAGE_H_
#define QUORATE_CORE_PROTOCOL_API_LOCAL_MESSAGE_H_

#include <google/protobuf/arena.h>

#include <cstddef>

namespace quorate::api {

template <typename Message>
class LocalMessage {
 public:
  LocalMessage()
      : arena_(block_, sizeof(block_)),
        message_(google::protobuf::Arena::CreateMessage<Message>(&arena_)) {}
  LocalMessage(const LocalMessage&) = delete;
  LocalMessage& operator=(const LocalMessage&) = delete;

  Message* get() { return message_; }
  Message* operator->() { return message_; }
  Message& operator*() { return *message_; }

 private:
  // This suffices for most messages; larger ones continue on the heap.
  alignas(std::max_align_t) char block_[4096];
  google::protobuf::Arena arena_;
  Message* const message_;
};

// Lets a LocalMessage that is only serialized refer to a submessage that is
// owned elsewhere, instead of copying it.
//
//   event->mutable_launch()->unsafe_arena_set_allocated_task(
//       api::Borrow(task.info));
template <typename Message>
Message* Borrow(const Message& part) {
  return const_cast<Message*>(&part);
}
template <typename Message>
Message* Borrow(const Message&& part) = delete;

// A message that is parsed into repeatedly. It keeps its memory, so parsing a
// message that resembles earlier ones allocates nothing.
//
//   Event& event = event_.Next(record.size());
//   const absl::Status parsed = api::ParseBody(type, record, &event);
template <typename Message>
class ReusedMessage {
 public:
  // Returns the message to parse `bytes` bytes into. It still holds the
  // previous content, which parsing replaces.
  Message& Next(size_t bytes) {
    // Protobuf retains the largest allocation of each field. Their sum is
    // proportional to the bytes that were parsed.
    if (read_bytes_ > kMaxReadBytes) {
      message_ = Message();
      read_bytes_ = 0;
    }
    read_bytes_ += bytes;
    return message_;
  }

 private:
  static constexpr size_t kMaxReadBytes = 1 << 20;

  Message message_;
  size_t read_bytes_ = 0;  // The bytes parsed since the memory was last freed.
};

}  // namespace quorate::api

#endif  // QUORATE_CORE_PROTOCOL_API_LOCAL_MESSAGE_H_
