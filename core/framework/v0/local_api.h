// A client of the v1 scheduler or executor API that runs in the server's own
// process. It hands its requests to the API's handler, so they pass the same
// validation and authorization as those from the network.

#ifndef QUORATE_CORE_FRAMEWORK_V0_LOCAL_API_H_
#define QUORATE_CORE_FRAMEWORK_V0_LOCAL_API_H_

#include <functional>
#include <memory>
#include <string>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "core/base/http/recordio.h"
#include "core/base/http/server.h"
#include "core/framework/v0/link.h"
#include "core/framework/v0/upid.h"
#include "io/clock.h"

namespace quorate::v0 {

// Returns the request that `sender` would have sent to `path` as a v1 client.
http::Request MakeApiRequest(absl::string_view path, const Sender& sender,
                             const google::protobuf::MessageLite& call);

// Returns a responder for a call other than SUBSCRIBE. `on_refused` may run
// inside the handler or at any later time. It gets the server's text, as
// Unavailable if the call may be repeated and as InvalidArgument otherwise.
http::Responder OnRefusal(std::function<void(const absl::Status&)> on_refused);

// Receives the answer to a SUBSCRIBE call. To the server, destroying it is the
// loss of the subscriber's connection.
class Subscription {
 public:
  struct Callbacks {
    // Receives a serialized event. It runs inside the server's code, so it must
    // neither call the API nor destroy the subscription.
    std::function<void(absl::string_view event)> on_event;
    // Runs once, from the event loop, and may destroy the subscription. The
    // status is OK if the server ended the stream, Aborted if it cut it, and
    // otherwise a refusal as for OnRefusal.
    std::function<void(const absl::Status&)> on_end;
  };

  // The server sees the back-pressure of `link`, which outlives this object.
  Subscription(io::Clock& clock, Link& link, Callbacks callbacks);
  ~Subscription();

  // Returns the responder to pass to the handler. Call it once.
  http::Responder TakeResponder();

  bool is_open() const;
  const std::string& stream_id() const { return stream_id_; }

 private:
  struct Ends;
  class Sink;
  class Stream;

  void Feed(absl::string_view bytes);
  void End(const absl::Status& status);

  io::Clock& clock_;
  Link& link_;
  const Callbacks callbacks_;
  const std::shared_ptr<Ends> ends_;
  http::RecordDecoder decoder_{Link::kMaxQueuedBytes};
  std::string stream_id_;
  io::Timer end_timer_;
};

}  // namespace quorate::v0

#endif  // QUORATE_CORE_FRAMEWORK_V0_LOCAL_API_H_
