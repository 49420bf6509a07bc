#include "core/protocol/exec/operator_call.h"

#include "absl/strings/str_cat.h"

namespace quorate::exec {

http::Request OperatorRequest(const google::protobuf::Message& call) {
  return {.method = "POST",
          .target = "/api/v1",
          .headers = {{"Content-Type", "application/x-protobuf"},
                      {"Accept", "application/x-protobuf"}},
          .body = api::SerializeBody(api::MediaType::kProtobuf, call)};
}

absl::Status ParseReply(const std::string& server,
                        const absl::StatusOr<http::Response>& response,
                        google::protobuf::Message* reply) {
  if (!response.ok()) {
    return absl::UnavailableError(
        absl::StrCat(server, ": ", response.status().message()));
  }
  if (response->status != 200) {
    const std::string text = absl::StrCat(
        server, " answered ", response->status, " ", response->body);
    if (response->status == 404) return absl::NotFoundError(text);
    return response->status == 503 ? absl::UnavailableError(text)
                                   : absl::UnknownError(text);
  }
  const absl::Status parsed =
      api::ParseBody(api::MediaType::kProtobuf, response->body, reply);
  if (parsed.ok()) return parsed;
  return absl::UnknownError(
      absl::StrCat(server, " sent a malformed response: ", parsed.message()));
}

}  // namespace quorate::exec
