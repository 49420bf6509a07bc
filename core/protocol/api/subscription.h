// One subscription to an event stream of the v1 APIs: a POST whose answer is
// RecordIO.
//
//   subscription_ = std::make_unique<Subscription>(
//       environment, master, "/api/v1/scheduler", api::MediaType::kJson, body,
//       Subscription::Callbacks{...});

#ifndef QUORATE_CORE_PROTOCOL_API_SUBSCRIPTION_H_
#define QUORATE_CORE_PROTOCOL_API_SUBSCRIPTION_H_

#include <functional>
#include <memory>
#include <string>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "core/base/http/client.h"
#include "core/base/http/recordio.h"
#include "core/protocol/api/media.h"
#include "io/environment.h"

namespace quorate::scheduler {

class Subscription {
 public:
  // The callbacks run from the event loop. Each may destroy the subscription.
  struct Callbacks {
    // Status 200: records follow.
    std::function<void(const http::Response& head)> on_open;
    // `record` is valid only during the call.
    std::function<void(absl::string_view record)> on_record;
    // Any other status, with the beginning of its text. The last callback.
    std::function<void(const http::Response& answer)> on_refused;
    // No answer, the end of the stream, or not RecordIO. The last callback.
    std::function<void(const absl::Status& reason)> on_closed;
  };

  // `environment` outlives the subscription. `body` is of type `media`, as the
  // events will be. `authorization` is the value of that header, or empty.
  Subscription(io::Environment& environment, const io::Endpoint& server,
               absl::string_view path, api::MediaType media, std::string body,
               Callbacks callbacks, absl::string_view authorization = "");
  // Subscribes with a result of ApiRequest, to which headers may have been
  // added.
  Subscription(io::Environment& environment, const io::Endpoint& server,
               http::Request request, Callbacks callbacks);

  // From now on no callback runs; the connection stays open, so that the server
  // still regards the client as subscribed.
  void Mute() { muted_ = true; }

 private:
  void OnHead(const http::Response& head);
  void OnData(absl::string_view bytes);
  void OnClosed(const absl::Status& reason);
  void Close(const absl::Status& reason);

  Callbacks callbacks_;
  // The response's head, and its body unless the status is 200.
  http::Response answer_;
  bool answered_ = false;
  bool done_ = false;  // The last callback has run.
  bool muted_ = false;
  // Shared with OnData, while a callback may destroy this object.
  const std::shared_ptr<http::RecordDecoder> decoder_ =
      std::make_shared<http::RecordDecoder>();
  // Shows, after a callback, whether the callback destroyed this object.
  std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
  http::ClientConnection connection_;
};

// Builds a request that carries a message of one of the v1 APIs.
http::Request ApiRequest(absl::string_view path, api::MediaType media,
                         std::string body,
                         absl::string_view authorization = "");

}  // namespace quorate::scheduler

#endif  // QUORATE_CORE_PROTOCOL_API_SUBSCRIPTION_H_
