#include "core/cli/migration/reading/service_client.h"

#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "core/base/json/value.h"
#include "core/protocol/client/refusal.h"

namespace quorate::migration {
namespace {

constexpr size_t kMaxAnswerBytes = size_t{2} << 30;
constexpr size_t kMaxExplanationBytes = 1000;

// Marathon and Chronos explain an error in JSON, and a master in plain text.
std::string Explanation(const http::Response& response) {
  const auto body = client::As<client::Refusal>(
      json::Parse(response.body).value_or(json::Value()));
  std::string text = body.message.value_or(
      std::string(absl::StripAsciiWhitespace(response.body)));
  for (const client::RefusedField& detail : body.fields) {
    for (const std::string& error : detail.errors) {
      absl::StrAppend(&text, "; ", detail.path, ": ", error);
    }
  }
  if (text.empty()) text = std::string(http::ReasonPhrase(response.status));
  return absl::StrCat("answered ", response.status, ": ",
                      text.substr(0, kMaxExplanationBytes));
}

absl::StatusCode CodeOf(int status) {
  if (client::MeansUnavailable(status)) return absl::StatusCode::kUnavailable;
  return status == 401   ? absl::StatusCode::kUnauthenticated
         : status == 404 ? absl::StatusCode::kNotFound
         : status == 409 ? absl::StatusCode::kAborted
                         : absl::StatusCode::kInvalidArgument;
}

absl::Status ErrorOfService(const Origin& from,
                            const absl::StatusOr<http::Response>& response) {
  if (!response.ok()) {
    return absl::UnavailableError(absl::StrCat(
        from.Url(), " does not answer: ", response.status().message()));
  }
  if (response->status == 307) {
    return absl::UnavailableError(from.Url() + " redirects to no leader");
  }
  return {CodeOf(response->status),
          absl::StrCat(from.Url(), " ", Explanation(*response))};
}

}  // namespace

ServiceClient::ServiceClient(Transport transport, Service service)
    : channel_(std::move(transport),
               {.origins = std::move(service.origins),
                .authorization = std::move(service.authorization),
                .follows_redirects = true,
                .max_body_bytes = kMaxAnswerBytes}) {}

void ServiceClient::Send(http::Request request, Done done) {
  using Retry = client::Channel::Retry;
  request.headers.Set("Accept", "application/json");
  if (!request.body.empty()) {
    request.headers.Set("Content-Type", "application/json");
  }
  const Retry retry =
      request.method == "GET" ? Retry::kThroughFailover : Retry::kNever;
  channel_.Send(
      std::move(request), retry,
      [done = std::move(done)](const Origin& from,
                               absl::StatusOr<http::Response> response) {
        if (response.ok() && response->status / 100 == 2)
          return done(std::move(response->body));
        done(ErrorOfService(from, response));
      });
}

}  // namespace quorate::migration
