// A libprocess message: an HTTP request whose body is one protobuf. It is
// always answered with 202; a reply is a new message in the other direction.
//
//   POST /master/mesos.internal.KillTaskMessage HTTP/1.1
//   Libprocess-From: scheduler(1)@10.0.0.7:41234

#ifndef QUORATE_CORE_FRAMEWORK_V0_MESSAGE_H_
#define QUORATE_CORE_FRAMEWORK_V0_MESSAGE_H_

#include <cstddef>
#include <memory>
#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "core/base/http/message.h"
#include "core/framework/v0/upid.h"
#include "google/protobuf/message_lite.h"

namespace quorate::v0 {

inline constexpr size_t kMaxMessageBytes = 16 << 20;

struct Message {
  Sender sender;
  std::string receiver;  // An actor's id.
  std::string name;      // The full name of the body's type.
  std::string body;
  // See http::Request::connection_open.
  std::shared_ptr<const bool> connection_open;

  template <typename Proto>
  bool Is() const {
    return name == Proto::default_instance().GetTypeName();
  }
  // Returns InvalidArgument if the body is malformed or incomplete.
  absl::Status ParseBody(google::protobuf::MessageLite* proto) const;
};

// Whether the request claims to be a message. It looks only at the head.
bool IsMessage(const http::Request& request);

// Requires IsMessage. Returns ResourceExhausted for a body above
// kMaxMessageBytes, PermissionDenied for a sender that must not be served, or
// InvalidArgument.
absl::StatusOr<Message> ParseMessage(http::Request request,
                                     const CallbackPolicy& policy);

// Returns the bytes of the HTTP request.
std::string EncodeMessage(const Upid& from, const Upid& to,
                          absl::string_view name, absl::string_view body);

}  // namespace quorate::v0

#endif  // QUORATE_CORE_FRAMEWORK_V0_MESSAGE_H_
