#include "core/chronos/http/notifier.h"

#include <glog/logging.h>

#include <algorithm>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"

namespace quorate::chronos {
namespace {

constexpr io::Duration kFirstBackoff = std::chrono::seconds(1);
constexpr io::Duration kResponseTimeout = std::chrono::seconds(10);
constexpr size_t kMaxResponseBytes = 1 << 20;

bool IsHostCharacter(char c) {
  return absl::ascii_isalnum(c) || c == '.' || c == '-' || c == '_';
}

}  // namespace

absl::StatusOr<Webhook> ParseWebhook(absl::string_view url) {
  if (absl::StartsWith(url, "https://")) {
    return absl::InvalidArgumentError(
        "https is not supported; post to a local proxy that adds TLS");
  }
  const absl::Status malformed = absl::InvalidArgumentError(
      "expected http://[user:password@]host[:port][/path]");
  if (!absl::ConsumePrefix(&url, "http://") ||
      !std::all_of(url.begin(), url.end(), absl::ascii_isgraph)) {
    return malformed;
  }
  url = url.substr(0, url.find('#'));
  absl::string_view authority = url.substr(0, url.find_first_of("/?"));
  Webhook webhook;
  webhook.target =
      absl::StrCat("/", absl::StripPrefix(url.substr(authority.size()), "/"));
  if (const size_t at = authority.rfind('@'); at != absl::string_view::npos) {
    const auto decoded =
        http::ParseTarget(absl::StrCat("/", authority.substr(0, at)));
    if (!decoded.ok()) return malformed;
    webhook.authorization =
        absl::StrCat("Basic ", absl::Base64Escape(decoded->path.substr(1)));
    authority.remove_prefix(at + 1);
  }
  webhook.host = std::string(authority.substr(0, authority.find(':')));
  int port = webhook.port;
  if (webhook.host.empty() ||
      !std::all_of(webhook.host.begin(), webhook.host.end(), IsHostCharacter) ||
      (authority != webhook.host &&
       !absl::SimpleAtoi(authority.substr(webhook.host.size() + 1), &port)) ||
      port < 1 || port > 65535) {
    return malformed;
  }
  webhook.port = static_cast<uint16_t>(port);
  return webhook;
}

Notifier::Notifier(io::Clock& clock, io::Network& network, Webhook webhook)
    : clock_(clock), network_(network), webhook_(std::move(webhook)) {}

void Notifier::Post(std::string body) {
  if (queued_bytes_ + body.size() > kMaxQueuedBytes) {
    ++dropped_;
    LOG(WARNING) << "dropping a notification: " << queue_.size()
                 << " are waiting for " << webhook_.host;
    return;
  }
  queued_bytes_ += body.size();
  queue_.push_back(std::move(body));
  if (queue_.size() == 1) Resolve();
}

void Notifier::Resolve() {
  if (io::ParseEndpoint(absl::StrCat(webhook_.host, ":", webhook_.port)).ok()) {
    return Send(webhook_.host);
  }
  lookup_ = network_.Resolve(
      webhook_.host,
      [this](const absl::StatusOr<std::vector<std::string>>& ips) {
        if (!ips.ok()) return OnOutcome(ips.status());
        Send((*ips)[attempts_ % ips->size()]);
      });
  if (!lookup_) OnOutcome(absl::NotFoundError("there is no name service"));
}

void Notifier::Send(const std::string& ip) {
  http::Request request{.method = "POST",
                        .target = webhook_.target,
                        .headers = {{"Content-Type", "application/json"}},
                        .body = queue_.front()};
  request.headers.Set("Host", absl::StrCat(webhook_.host, ":", webhook_.port));
  if (!webhook_.authorization.empty()) {
    request.headers.Set("Authorization", webhook_.authorization);
  }
  connection_ = std::make_unique<http::ClientConnection>(
      clock_, network_, io::Endpoint{ip, webhook_.port},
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
    timer_ = clock_.RunAfter(kFirstBackoff * (1 << (attempts_ - 1)),
                             [this] { Resolve(); });
    return;
  }
  if (!outcome.ok()) {
    ++dropped_;
    LOG(WARNING) << "dropping a notification after " << kMaxAttempts
                 << " attempts to post it to " << webhook_.host << ": "
                 << outcome.message();
  }
  attempts_ = 0;
  queued_bytes_ -= queue_.front().size();
  queue_.pop_front();
  if (!queue_.empty()) timer_ = clock_.RunAfter({}, [this] { Resolve(); });
}

}  // namespace quorate::chronos
