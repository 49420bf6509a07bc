#include "core/migration/reading/service_client.h"

#include <optional>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "core/http/url.h"
#include "core/json/value.h"

namespace quorate::migration {
namespace {

constexpr size_t kMaxRedirects = 5;
constexpr size_t kMaxAnswerBytes = size_t{2} << 30;
constexpr size_t kMaxExplanationBytes = 1000;
constexpr io::Duration kRetryDelay = std::chrono::milliseconds(500);

// Marathon and Chronos explain an error in JSON, and a master in plain text.
std::string Explanation(const http::Response& response) {
  const json::Value body = json::Parse(response.body).value_or(json::Value());
  std::string text(
      body["message"].AsString(absl::StripAsciiWhitespace(response.body)));
  for (const json::Value& detail : body["details"].items()) {
    for (const json::Value& error : detail["errors"].items()) {
      absl::StrAppend(&text, "; ", detail["path"].AsString(), ": ",
                      error.AsString());
    }
  }
  if (text.empty()) text = std::string(http::ReasonPhrase(response.status));
  return absl::StrCat("answered ", response.status, ": ",
                      text.substr(0, kMaxExplanationBytes));
}

absl::StatusCode CodeOf(int status) {
  return status == 401   ? absl::StatusCode::kUnauthenticated
         : status == 404 ? absl::StatusCode::kNotFound
         : status == 409 ? absl::StatusCode::kAborted
                         : absl::StatusCode::kInvalidArgument;
}

}  // namespace

std::string Origin::Url() const {
  return absl::StrCat(tls ? "https://" : "http://", host, ":", port);
}

absl::StatusOr<std::vector<Origin>> ParseOrigins(absl::string_view text,
                                                 const Origin& defaults) {
  std::vector<Origin> origins;
  for (const absl::string_view item :
       absl::StrSplit(text, absl::ByAnyChar(", \n"), absl::SkipEmpty())) {
    const std::optional<http::Url> url = http::ParseUrl(item);
    if (!url || !url->is_origin()) {
      return absl::InvalidArgumentError(
          "expected host:port,... or http://host:port, without a path or "
          "credentials");
    }
    origins.push_back(
        {url->scheme.empty() ? defaults.tls : url->scheme == "https", url->host,
         url->EffectivePort(defaults.port)});
  }
  return origins;
}

ServiceClient::ServiceClient(Transport transport, Service service)
    : transport_(std::move(transport)),
      service_(std::move(service)),
      origin_(service_.origins.at(0)) {}

void ServiceClient::Send(http::Request request, Done done) {
  request_ = std::move(request);
  request_.headers.Set("Accept", "application/json");
  if (!request_.body.empty()) {
    request_.headers.Set("Content-Type", "application/json");
  }
  if (!service_.authorization.empty()) {
    request_.headers.Set("Authorization", service_.authorization);
  }
  done_ = std::move(done);
  deadline_ = transport_.clock->Now() + kPatience;
  failures_ = redirects_ = 0;
  connection_ != nullptr ? Transmit() : Connect();
}

void ServiceClient::Connect() {
  lookup_ = http::ResolveEndpoint(
      transport_.network(origin_.tls), origin_.host, origin_.port, failures_,
      [this](const absl::StatusOr<io::Endpoint>& endpoint) {
        if (!endpoint.ok()) return OnResponse(endpoint.status());
        connection_ = std::make_unique<http::ClientConnection>(
            *transport_.clock, transport_.network(origin_.tls), *endpoint,
            http::ClientOptions{.response_timeout = transport_.timeout,
                                .max_body_bytes = kMaxAnswerBytes});
        Transmit();
      });
}

void ServiceClient::Transmit() {
  connection_->Send(request_, [this](absl::StatusOr<http::Response> response) {
    OnResponse(std::move(response));
  });
}

void ServiceClient::OnResponse(absl::StatusOr<http::Response> response) {
  if (!response.ok()) {
    return OnUnavailable(
        absl::StrCat("does not answer: ", response.status().message()));
  }
  has_answered_ = true;
  const int status = response->status;
  if (status / 100 == 2) return Finish(std::move(response->body));
  if (status >= 502 && status <= 504) {
    return OnUnavailable(Explanation(*response));
  }
  if (status != 307) {
    return Finish(
        absl::Status(CodeOf(status),
                     absl::StrCat(origin_.Url(), " ", Explanation(*response))));
  }
  const std::optional<http::Url> leader =
      http::ParseUrl(response->headers.Get("Location").value_or(""));
  if (!leader || ++redirects_ > kMaxRedirects) {
    return OnUnavailable("redirects to no leader");
  }
  // A redirect never takes the credential from TLS to plain text.
  origin_ = {origin_.tls || leader->scheme == "https", leader->host,
             leader->EffectivePort(origin_.port)};
  connection_.reset();
  timer_ = transport_.clock->RunAfter({}, [this] { Connect(); });
}

void ServiceClient::OnUnavailable(absl::string_view cause) {
  const absl::Status error =
      absl::UnavailableError(absl::StrCat(origin_.Url(), " ", cause));
  const size_t count = service_.origins.size();
  origin_ = service_.origins[next_origin_++ % count];
  redirects_ = 0;
  connection_.reset();
  const bool tried_all = ++failures_ >= count;
  if (request_.method != "GET" ||
      (tried_all && (!has_answered_ || transport_.clock->Now() >= deadline_))) {
    return Finish(error);
  }
  timer_ = transport_.clock->RunAfter(tried_all ? kRetryDelay : io::Duration(),
                                      [this] { Connect(); });
}

void ServiceClient::Finish(absl::StatusOr<std::string> result) {
  timer_ = transport_.clock->RunAfter(
      {}, [this, result = std::move(result)]() mutable {
        std::exchange(done_, nullptr)(std::move(result));
      });
}

}  // namespace quorate::migration
