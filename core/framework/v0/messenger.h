// One server's end of the libprocess transport: it admits the messages that
// arrive, and delivers the last messages to peers that are no longer served.

#ifndef QUORATE_CORE_FRAMEWORK_V0_MESSENGER_H_
#define QUORATE_CORE_FRAMEWORK_V0_MESSENGER_H_

#include <cstddef>
#include <deque>
#include <memory>
#include <optional>

#include "absl/strings/string_view.h"
#include "core/base/http/server.h"
#include "core/framework/v0/link.h"
#include "core/framework/v0/message.h"
#include "core/framework/v0/options.h"
#include "core/framework/v0/upid.h"
#include "io/environment.h"

namespace quorate::v0 {

class Messenger {
 public:
  // The limit on what all peers together have left unread.
  static constexpr size_t kMaxUnreadBytes = 256 << 20;

  // `self` is the server's actor. `environment` outlives the object.
  Messenger(io::Environment& environment, const Options& options, Upid self);

  // These require IsMessage. Without Options::enabled, the first refuses every
  // message before its body is read, and logs the remedy once. The second
  // answers the request, and returns the message unless it was refused.
  std::optional<http::Response> CheckHead(const http::Request& head);
  std::optional<Message> Admit(http::Request request,
                               http::Responder responder);

  // A link that counts against kMaxUnreadBytes.
  std::unique_ptr<Link> Open(const Upid& from, const Upid& to,
                             Link::Callbacks callbacks = {});
  // Gives the link some time to deliver what it has queued, and then closes it.
  // `link` may be null.
  void Close(std::unique_ptr<Link> link);
  // Sends one message on a link of its own.
  void SendOnce(const Upid& to, const google::protobuf::MessageLite& message);

  // The protocol has no way to refuse a message, so the reason is logged. Any
  // peer can cause these warnings, so their rate is limited.
  void Drop(const Message& message, absl::string_view reason);
  void Warn(absl::string_view text);

  io::Environment& environment() { return environment_; }
  bool allows_reconnect() const { return allows_reconnect_; }
  const Upid& self() const { return self_; }
  const CallbackPolicy& policy() const { return policy_; }

 private:
  struct ClosingLink {
    std::unique_ptr<Link> link;
    io::Timer timer;
  };

  io::Environment& environment_;
  const bool enabled_;
  const bool allows_reconnect_;
  const Upid self_;
  const CallbackPolicy policy_;
  const std::shared_ptr<MemoryBudget> unread_ =
      std::make_shared<MemoryBudget>(kMaxUnreadBytes);
  std::deque<ClosingLink> closing_;  // Oldest first.
  bool has_logged_remedy_ = false;
  io::Instant warnings_since_;
  size_t warnings_ = 0;
};

}  // namespace quorate::v0

#endif  // QUORATE_CORE_FRAMEWORK_V0_MESSENGER_H_
