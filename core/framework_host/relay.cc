#include "core/framework_host/relay.h"

#include <cstdint>
#include <utility>

#include "absl/strings/numbers.h"

namespace quorate::framework_host {
namespace {

constexpr io::Duration kConnectTimeout = std::chrono::seconds(2);

}  // namespace

Relay::Relay(io::Environment& environment, const io::Endpoint& leader,
             io::Duration timeout, http::Request request,
             http::Responder& responder,
             std::function<void(const absl::Status&)> on_end)
    : network_(environment.network()),
      responder_(responder),
      on_end_(std::move(on_end)),
      client_(
          environment.clock(), *this, leader,
          {.connect_timeout = kConnectTimeout, .response_timeout = timeout}) {
  // These describe the client's connection, or a body that is decoded by now.
  // The HTTP library replaces Connection and the framing fields itself.
  for (const char* name : {"Content-Encoding", "Expect", "Proxy-Authorization",
                           "TE", "Trailer", "Upgrade"}) {
    request.headers.Remove(name);
  }
  client_.SendForStream(
      std::move(request),
      {.on_head = [this](const http::Response& head) { OnHead(head); },
       .on_data =
           [this](absl::string_view bytes) {
             if (stream_ && !stream_->Write(bytes)) client_.PauseStream();
           },
       .on_closed =
           [this](const absl::Status& status) {
             if (stream_ && status.ok()) stream_->Close();
             End(status);
           }});
}

absl::StatusOr<std::unique_ptr<io::Acceptor>> Relay::Listen(
    const io::Endpoint& at, OnAccepted on_accepted) {
  return network_.Listen(at, std::move(on_accepted));
}

std::unique_ptr<io::Connector> Relay::Connect(const io::Endpoint& to,
                                              io::Duration timeout,
                                              OnConnected on_connected) {
  return network_.Connect(
      to, timeout,
      [this, on_connected = std::move(on_connected)](auto connection) {
        connected_ = connection.ok();
        on_connected(std::move(connection));
      });
}

void Relay::OnHead(const http::Response& head) {
  answered_ = true;
  if (head.status == 204 || head.status == 304) return responder_.Send(head);
  std::optional<uint64_t> length;
  uint64_t announced = 0;
  if (absl::SimpleAtoi(head.headers.Get("Content-Length").value_or(""),
                       &announced)) {
    length = announced;
  }
  stream_ = responder_.StartStream(head.status, head.headers, length);
  stream_->OnWritable([this] { client_.ResumeStream(); });
  stream_->OnClosed([this] { End(absl::CancelledError("the client left")); });
}

void Relay::End(const absl::Status& status) {
  if (on_end_) std::exchange(on_end_, nullptr)(status);
}

}  // namespace quorate::framework_host
