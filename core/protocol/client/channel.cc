#include "core/protocol/client/channel.h"

#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "core/base/build/release.h"
#include "core/base/http/url.h"
#include "core/base/text/text.h"
#include "core/protocol/client/codes.h"
#include "core/protocol/client/quorum.h"

namespace quorate::client {

std::string Origin::Address() const { return absl::StrCat(host, ":", port); }

std::string Origin::Url() const {
  return (tls ? "https://" : "http://") + Address();
}

absl::StatusOr<std::vector<Origin>> ParseOrigins(absl::string_view text,
                                                 const Origin& defaults,
                                                 bool scheme_sets_port) {
  std::vector<Origin> origins;
  for (const absl::string_view item :
       absl::StrSplit(text, absl::ByAnyChar(", \t\r\n"), absl::SkipEmpty())) {
    const std::optional<http::Url> url = http::ParseUrl(item);
    if (!url || !url->is_origin()) {
      return absl::InvalidArgumentError(
          "expected host:port,... or http://host:port, without a path or "
          "credentials");
    }
    origins.push_back(
        {url->scheme.empty() ? defaults.tls : url->scheme == "https", url->host,
         scheme_sets_port ? url->EffectivePort(defaults.port)
                          : url->port.value_or(defaults.port)});
  }
  return origins;
}

Transport TransportOver(io::Clock& clock, io::Network& network,
                        io::Duration timeout) {
  return {&clock, [&network](bool) -> io::Network& { return network; },
          timeout};
}

bool MeansUnavailable(int http_status) {
  return http_status >= 502 && http_status <= 504;
}

bool IsTooOld(const absl::Status& error) {
  return CodesOf(error).contains(kOldServerCode);
}

Channel::Channel(Transport transport, Options options)
    : transport_(std::move(transport)), options_(std::move(options)) {
  if (!options_.origins.empty()) origin_ = options_.origins.front();
}

void Channel::Send(http::Request request, Retry retry, Done done) {
  if (std::exchange(done_, std::move(done)) != nullptr) {
    timer_.Cancel();
    lookup_.reset();
    connection_.reset();
  }
  request_ = std::move(request);
  if (!options_.authorization.empty()) {
    request_.headers.Set("Authorization", options_.authorization);
  }
  retry_ = retry;
  deadline_ = transport_.clock->Now() + kWaitLimit;
  failures_ = redirects_ = 0;
  last_refusal_.reset();
  Attempt();
}

void Channel::Attempt() {
  has_sent_ = false;
  if (connection_ != nullptr &&
      (release_path_.empty() || checked_.contains(origin_.Address())))
    return SendRequest();
  if (connection_ != nullptr) {
    http::Request question = {.target = release_path_};
    if (!options_.authorization.empty())
      question.headers.Set("Authorization", options_.authorization);
    return connection_->Send(std::move(question),
                             std::bind_front(&Channel::OnRelease, this));
  }
  if (options_.locate == nullptr) return Connect();
  options_.locate([this](const absl::StatusOr<Origin>& leader) {
    if (!leader.ok()) return Finish({}, leader.status());
    origin_ = *leader;
    Connect();
  });
}

void Channel::Connect() {
  lookup_ = http::ResolveEndpoint(
      transport_.network(origin_.tls), origin_.host, origin_.port, failures_,
      [this](const absl::StatusOr<io::Endpoint>& endpoint) {
        if (!endpoint.ok()) return OnUnavailable(endpoint.status());
        connection_ = std::make_unique<http::ClientConnection>(
            *transport_.clock, transport_.network(origin_.tls), *endpoint,
            http::ClientOptions{.connect_timeout = options_.connect_timeout,
                                .response_timeout = transport_.timeout,
                                .max_body_bytes = options_.max_body_bytes});
        Attempt();
      });
}

void Channel::OnRelease(absl::StatusOr<http::Response> response) {
  if (!response.ok()) return OnUnavailable(std::move(response));
  const std::string release =
      As<Build>(json::Parse(response->body).value_or(json::Value()))
          .quorate_version.value_or("");
  if (IsReleaseTooOld(release)) {
    const absl::Status error = absl::FailedPreconditionError(absl::StrCat(
        "the server at ", origin_.Address(), " runs Quorate ",
        text::Escaped(release), ", which is too old for this command; 'mesos ",
        "version --daemons' shows the release of each server. ",
        UpgradePathAdvice()));
    return Finish(origin_, WithCodes(error, {kOldServerCode}));
  }
  // After a refused login or an outage, the next request asks again.
  if (response->status != 401 && response->status < 500)
    checked_.insert(origin_.Address());
  SendRequest();
}

void Channel::SendRequest() {
  has_sent_ = true;
  connection_->Send(request_, std::bind_front(&Channel::OnResponse, this));
}

void Channel::OnResponse(absl::StatusOr<http::Response> response) {
  has_answered_ |= response.ok();
  if (response.ok() && FollowRedirect(*response)) return;
  if (response.ok() && RetryWithNewLogin(*response)) return;
  if (!response.ok() || response->status == 307 ||
      MeansUnavailable(response->status)) {
    return OnUnavailable(std::move(response));
  }
  Finish(origin_, std::move(response));
}

bool Channel::FollowRedirect(const http::Response& response) {
  constexpr size_t kMaxRedirects = 5;
  if (response.status != 307 || !options_.follows_redirects) return false;
  const std::optional<http::Url> leader =
      http::ParseUrl(response.headers.Get("Location").value_or(""));
  if (!leader || ++redirects_ > kMaxRedirects) return false;
  // A redirect never takes the credential from TLS to plain text.
  origin_ = {origin_.tls || leader->scheme == "https", leader->host,
             leader->EffectivePort(origin_.port)};
  connection_.reset();
  timer_ = transport_.clock->RunAfter({}, [this] { Connect(); });
  return true;
}

bool Channel::RetryWithNewLogin(const http::Response& response) {
  if (response.status != 401 || reload_ == nullptr) return false;
  const std::string login = reload_();
  if (login.empty() || login == options_.authorization) return false;
  options_.authorization = login;
  request_.headers.Set("Authorization", login);
  connection_.reset();
  timer_ = transport_.clock->RunAfter({}, [this] { Connect(); });
  return true;
}

void Channel::OnUnavailable(absl::StatusOr<http::Response> response) {
  constexpr io::Duration kRetryDelay = std::chrono::milliseconds(500);
  const Origin failed = origin_;
  // A change may go to the next instance if this one has not got a byte of it,
  // or says that it has found no leader for it.
  const bool may_have_acted =
      retry_ == Retry::kNever && has_sent_ && connection_ != nullptr &&
      connection_->has_connected() &&
      !(response.ok() && response->headers.Has("X-Quorate-Not-Executed"));
  if (response.ok() ||
      (!last_refusal_ && absl::IsDeadlineExceeded(response.status())))
    last_refusal_.emplace(failed, response);
  if (!options_.origins.empty()) {
    position_ = (position_ + 1) % options_.origins.size();
    origin_ = options_.origins[position_];
  }
  redirects_ = 0;
  connection_.reset();
  const bool tried_all = ++failures_ >= options_.origins.size();
  const bool waits = retry_ == Retry::kThroughFailover && has_answered_ &&
                     transport_.clock->Now() < deadline_;
  if (may_have_acted) return Finish(failed, std::move(response));
  if (tried_all && !waits) {
    // A slow or leaderless instance says more than one that is down.
    if (last_refusal_)
      return Finish(last_refusal_->first, last_refusal_->second);
    return Finish(failed, std::move(response));
  }
  timer_ = transport_.clock->RunAfter(tried_all ? kRetryDelay : io::Duration(),
                                      [this] { Attempt(); });
}

void Channel::Finish(const Origin& from,
                     absl::StatusOr<http::Response> response) {
  timer_ = transport_.clock->RunAfter(
      {}, [this, from, response = std::move(response)]() mutable {
        std::exchange(done_, nullptr)(Origin(from), std::move(response));
      });
}

}  // namespace quorate::client
