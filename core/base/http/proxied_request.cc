#include "core/base/http/proxied_request.h"

#include <utility>

#include "absl/strings/numbers.h"

namespace quorate::http {
namespace {

std::optional<uint64_t> BodyLengthOf(const Response& head) {
  if (head.status == 204 || head.status == 304) return 0;
  uint64_t length = 0;
  const auto field = head.headers.Get("Content-Length");
  if (!field || !absl::SimpleAtoi(*field, &length)) return std::nullopt;
  return length;
}

}  // namespace

ProxiedRequest::ProxiedRequest(io::Clock& clock, io::Network& network,
                               const io::Endpoint& upstream,
                               ClientOptions options, Request request,
                               Responder& responder, Callbacks callbacks)
    : clock_(clock),
      responder_(responder),
      callbacks_(std::move(callbacks)),
      upstream_(clock, network, upstream, options) {
  upstream_.SendForStream(
      std::move(request),
      {.on_head = [this](const Response& head) { OnHead(head); },
       .on_data = [this](absl::string_view bytes) { OnData(bytes); },
       .on_closed = [this](const absl::Status& status) { OnClosed(status); }});
}

void ProxiedRequest::OnHead(const Response& head) {
  const std::optional<uint64_t> length = BodyLengthOf(head);
  absl::StatusOr<Plan> plan = callbacks_.on_head(head, length);
  if (!plan.ok()) return End(plan.status());
  body_timeout_ = plan->body_timeout;
  RestartTimer();
  if (plan->collect) {
    collected_ = {.status = head.status, .headers = std::move(plan->headers)};
    return;
  }
  answered_ = true;
  stream_ =
      responder_.StartStream(head.status, std::move(plan->headers), length);
  stream_->OnClosed([this] { End(absl::CancelledError("the client left")); });
  stream_->OnWritable([this] {
    paused_ = false;
    upstream_.ResumeStream();
    RestartTimer();
  });
}

void ProxiedRequest::OnData(absl::string_view bytes) {
  if (stream_ == nullptr) {
    if (!ended()) collected_.body.append(bytes.data(), bytes.size());
    return;
  }
  if (!stream_->Write(bytes)) {
    paused_ = true;
    upstream_.PauseStream();
  }
  RestartTimer();
}

void ProxiedRequest::OnClosed(const absl::Status& status) {
  if (status.ok() && stream_ != nullptr) {
    stream_->Close();
  } else if (status.ok() && !ended()) {
    answered_ = true;
    responder_.Send(std::move(collected_));
  }
  End(status);
}

void ProxiedRequest::RestartTimer() {
  timer_.Cancel();
  if (!body_timeout_ || paused_) return;
  timer_ = clock_.RunAfter(*body_timeout_, [this] {
    End(absl::DeadlineExceededError("it does not answer in time"));
  });
}

void ProxiedRequest::End(const absl::Status& status) {
  if (!ended()) std::exchange(callbacks_.on_end, nullptr)(status);
}

}  // namespace quorate::http
