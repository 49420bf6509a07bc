#include "core/chronos/http/notifier.h"

#include <glog/logging.h>

#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/base/http/url.h"

namespace quorate::chronos {
namespace {

constexpr io::Duration kResponseTimeout = std::chrono::seconds(10);
constexpr size_t kMaxResponseBytes = 1 << 20;

}  // namespace

absl::StatusOr<Webhook> ParseWebhook(absl::string_view url) {
  if (absl::StartsWith(url, "https://")) {
    return absl::InvalidArgumentError(
        "https is not supported; post to a local proxy that adds TLS");
  }
  const std::optional<http::Url> parsed = http::ParseUrl(url);
  if (!parsed || parsed->scheme != "http") {
    return absl::InvalidArgumentError(
        "expected http://[user:password@]host[:port][/path]");
  }
  Webhook webhook{parsed->host, parsed->EffectivePort(80), parsed->target};
  if (parsed->user_info) {
    webhook.authorization =
        absl::StrCat("Basic ", absl::Base64Escape(*parsed->user_info));
  }
  return webhook;
}

Notifier::Notifier(io::Clock& clock, io::Network& network, Webhook webhook)
    : clock_(clock), network_(network), webhook_(std::move(webhook)) {}

void Notifier::Clear() {
  lookup_.reset();
  connection_.reset();
  timer_.Cancel();
  queue_.clear();
  queued_bytes_ = 0;
  attempts_ = 0;
}

void Notifier::Post(std::string body) {
  Post(std::move(body), [] {});
}

void Notifier::Post(std::string body, std::function<void()> done) {
  if (queued_bytes_ + body.size() > kMaxQueuedBytes) {
    ++dropped_;
    LOG(WARNING) << "dropping a notification: " << queue_.size()
                 << " are waiting for " << webhook_.host;
    return done();
  }
  queued_bytes_ += body.size();
  queue_.push_back({std::move(body), std::move(done)});
  if (queue_.size() == 1) Resolve();
}

void Notifier::Resolve() {
  lookup_ = http::ResolveEndpoint(
      network_, webhook_.host, webhook_.port, attempts_,
      [this](const absl::StatusOr<io::Endpoint>& server) {
        server.ok() ? Send(*server) : OnOutcome(server.status());
      });
}

void Notifier::Send(const io::Endpoint& server) {
  http::Request request{.method = "POST",
                        .target = webhook_.target,
                        .headers = {{"Content-Type", "application/json"}},
                        .body = queue_.front().body};
  request.headers.Set("Host", absl::StrCat(webhook_.host, ":", webhook_.port));
  if (!webhook_.authorization.empty()) {
    request.headers.Set("Authorization", webhook_.authorization);
  }
  connection_ = std::make_unique<http::ClientConnection>(
      clock_, network_, server,
      http::ClientOptions{.response_timeout = kResponseTimeout,
                          .max_body_bytes = kMaxResponseBytes});
  connection_->Send(
      std::move(request), [this](absl::StatusOr<http::Response> response) {
        if (!response.ok()) return OnOutcome(response.status());
        OnOutcome(response->status / 100 == 2
                      ? absl::OkStatus()
                      : absl::UnavailableError(
                            absl::StrCat("HTTP status ", response->status)));
      });
}

void Notifier::OnOutcome(const absl::Status& outcome) {
  connection_.reset();
  if (!outcome.ok() && ++attempts_ < kMaxAttempts) {
    timer_ = clock_.RunAfter(backoff_.Next(), [this] { Resolve(); });
    return;
  }
  if (!outcome.ok()) {
    ++dropped_;
    LOG(WARNING) << "dropping a notification after " << kMaxAttempts
                 << " attempts to post it to " << webhook_.host << ": "
                 << outcome.message();
  }
  attempts_ = 0;
  backoff_.Reset();
  queued_bytes_ -= queue_.front().body.size();
  queue_.front().done();
  queue_.pop_front();
  if (!queue_.empty()) timer_ = clock_.RunAfter({}, [this] { Resolve(); });
}

}  // namespace quorate::chronos
