#include "core/protocol/api/subscription.h"

#include <algorithm>
#include <utility>

namespace quorate::scheduler {
namespace {

// Limits how much of the body of an error response is kept.
constexpr size_t kMaxRefusalBytes = 4096;

}  // namespace

http::Request ApiRequest(absl::string_view path, api::MediaType media,
                         std::string body, absl::string_view authorization) {
  http::Request request;
  request.method = "POST";
  request.target = std::string(path);
  request.headers.Set("Content-Type", api::MediaTypeName(media));
  request.headers.Set("Accept", api::MediaTypeName(media));
  if (!authorization.empty()) {
    request.headers.Set("Authorization", authorization);
  }
  request.body = std::move(body);
  return request;
}

Subscription::Subscription(io::Environment& environment,
                           const io::Endpoint& server, absl::string_view path,
                           api::MediaType media, std::string body,
                           Callbacks callbacks, absl::string_view authorization)
    : Subscription(environment, server,
                   ApiRequest(path, media, std::move(body), authorization),
                   std::move(callbacks)) {}

Subscription::Subscription(io::Environment& environment,
                           const io::Endpoint& server, http::Request request,
                           Callbacks callbacks)
    : callbacks_(std::move(callbacks)),
      connection_(environment.clock(), environment.network(), server, {}) {
  connection_.SendForStream(
      std::move(request),
      {.on_head = [this](const http::Response& head) { OnHead(head); },
       .on_data = [this](absl::string_view bytes) { OnData(bytes); },
       .on_closed = [this](const absl::Status& reason) { OnClosed(reason); }});
}

void Subscription::OnHead(const http::Response& head) {
  answer_ = head;
  answer_.body.clear();
  answered_ = true;
  if (answer_.status == 200 && !muted_) callbacks_.on_open(answer_);
}

void Subscription::OnData(absl::string_view bytes) {
  if (done_ || muted_) return;
  if (answer_.status != 200) {
    const size_t room = kMaxRefusalBytes - answer_.body.size();
    answer_.body.append(bytes.data(), std::min(room, bytes.size()));
    return;
  }
  const auto listening = [this, alive = std::weak_ptr<bool>(alive_)] {
    return !alive.expired() && !muted_;
  };
  const std::shared_ptr<http::RecordDecoder> decoder = decoder_;
  const absl::Status decoded =
      decoder->Feed(bytes, [this, &listening](absl::string_view record) {
        if (listening()) callbacks_.on_record(record);
      });
  if (!decoded.ok() && listening()) Close(decoded);
}

void Subscription::OnClosed(const absl::Status& reason) {
  if (done_ || muted_) return;
  if (answered_ && answer_.status != 200) {
    done_ = true;
    return callbacks_.on_refused(http::Response(answer_));
  }
  Close(reason.ok() ? absl::UnavailableError("the server ended the stream")
                    : reason);
}

void Subscription::Close(const absl::Status& reason) {
  done_ = true;
  callbacks_.on_closed(reason);
}

}  // namespace quorate::scheduler
