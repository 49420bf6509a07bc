#include "sim/cluster/frameworks/api_client.h"

#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"

namespace quorate::sim {

ApiClient::ApiClient(World& world, Network& network, int number)
    : world_(world),
      host_(world, network, absl::StrCat("client", number),
            absl::StrCat("10.0.21.", number + 1)),
      process_(host_.Start(host_.name(), [](io::Environment&) {
        return std::make_unique<Program>();
      })) {}

ApiClient::~ApiClient() {
  connections_.clear();
  host_.TurnOff();
}

http::ClientConnection& ApiClient::Open(uint64_t id,
                                        const io::Endpoint& server) {
  connections_[id] = std::make_unique<http::ClientConnection>(
      process_.clock(), process_.network(), server,
      http::ClientOptions{.response_timeout = kTimeout});
  return *connections_[id];
}

http::Request ApiClient::NewRequest(const std::string& target) const {
  http::Request request{.target = target};
  if (!authorization_.empty()) {
    request.headers.Set("Authorization", authorization_);
  }
  return request;
}

void ApiClient::Send(const io::Endpoint& server, const std::string& method,
                     const std::string& target, const std::string& body,
                     OnResponse done) {
  http::Request request = NewRequest(target);
  request.method = method;
  request.body = body;
  if (!body.empty()) request.headers.Set("Content-Type", "application/json");
  const uint64_t id = next_id_++;
  Open(id, server)
      .Send(std::move(request),
            [this, id, done = std::move(done)](
                const absl::StatusOr<http::Response>& response) {
              const auto connection = connections_.extract(id);
              if (response.ok()) return done(*response);
              done({.status = 0,
                    .headers = {},
                    .body = response.status().ToString()});
            });
}

http::Response ApiClient::Call(const io::Endpoint& server,
                               const std::string& method,
                               const std::string& target,
                               const std::string& body) {
  const auto result = std::make_shared<std::optional<http::Response>>();
  Send(server, method, target, body,
       [result](const http::Response& response) { *result = response; });
  world_.RunUntil([&] { return result->has_value(); }, 2 * kTimeout);
  return result->value_or(
      http::Response{.status = 0, .headers = {}, .body = "the run has failed"});
}

std::shared_ptr<const ApiClient::Stream> ApiClient::Subscribe(
    const io::Endpoint& server, const std::string& target) {
  http::Request request = NewRequest(target);
  request.headers.Set("Accept", "text/event-stream");
  const auto stream = std::make_shared<Stream>();
  const uint64_t id = next_id_++;
  Open(id, server)
      .SendForStream(
          std::move(request),
          {.on_head =
               [stream](const auto& head) { stream->status = head.status; },
           .on_data =
               [stream](absl::string_view bytes) {
                 absl::StrAppend(&stream->received, bytes);
               },
           .on_closed =
               [this, id, stream](const absl::Status&) {
                 stream->ended = true;
                 connections_.erase(id);
               }});
  return stream;
}

}  // namespace quorate::sim
