#include "core/framework/v0/message.h"

#include <google/protobuf/message.h>

#include <optional>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/base/budget/decoded_size.h"
#include "io/status_macros.h"

namespace quorate::v0 {
namespace {

constexpr absl::string_view kUserAgentPrefix = "libprocess/";

// Old drivers name themselves only in User-Agent.
std::optional<std::string> ClaimedUpid(const http::Headers& headers) {
  if (auto from = headers.Get("Libprocess-From")) return from;
  const std::string agent = headers.Get("User-Agent").value_or("");
  if (!absl::StartsWith(agent, kUserAgentPrefix)) return std::nullopt;
  return agent.substr(kUserAgentPrefix.size());
}

}  // namespace

absl::Status Message::ParseBody(google::protobuf::MessageLite* proto) const {
  if (const auto* full = dynamic_cast<google::protobuf::Message*>(proto)) {
    RETURN_IF_ERROR(
        CheckDecodedSize(body, *full->GetDescriptor(), kMaxDecodedCallBytes));
  }
  // ParseFromString would log each failure.
  if (proto->ParsePartialFromString(body) && proto->IsInitialized()) {
    return absl::OkStatus();
  }
  return absl::InvalidArgumentError(
      "its body is malformed or lacks a required field");
}

bool IsMessage(const http::Request& request) {
  if (request.method != "POST") return false;
  const absl::string_view path = request.path;
  const size_t slash = path.find('/', 1);
  return slash != path.npos &&
         absl::StartsWith(path.substr(slash), "/mesos.") &&
         ClaimedUpid(request.headers).has_value();
}

absl::StatusOr<Message> ParseMessage(http::Request request,
                                     const CallbackPolicy& policy) {
  if (request.body.size() > kMaxMessageBytes) {
    return absl::ResourceExhaustedError(
        absl::StrCat("a message may have at most ", kMaxMessageBytes >> 20,
                     " MiB; send fewer tasks or less data in each"));
  }
  if (request.headers.Has("Origin")) {
    return absl::PermissionDeniedError("web pages may not send v0 messages");
  }
  if (request.tls) {
    return absl::InvalidArgumentError(
        "v0 drivers are served only in plain text; start the driver without "
        "LIBPROCESS_SSL_ENABLED");
  }
  ASSIGN_OR_RETURN(Sender sender, policy.Identify(*ClaimedUpid(request.headers),
                                                  request.peer.ip));
  const size_t slash = request.path.find('/', 1);
  return Message{.sender = std::move(sender),
                 .receiver = request.path.substr(1, slash - 1),
                 .name = request.path.substr(slash + 1),
                 .body = std::move(request.body),
                 .connection_open = std::move(request.connection_open)};
}

// With this User-Agent, some drivers do not answer. mesos-go closes the
// connection unless "Keep-Alive" is spelled exactly so. pymesos reads only a
// body of one chunk, as Mesos sends it.
std::string EncodeMessage(const Upid& from, const Upid& to,
                          absl::string_view name, absl::string_view body) {
  std::string request = absl::StrCat(
      "POST /", to.id, "/", name, " HTTP/1.1\r\n",
      "User-Agent: ", kUserAgentPrefix, from.ToString(),
      "\r\nLibprocess-From: ", from.ToString(),
      "\r\nConnection: Keep-Alive\r\nHost: ", to.address.ToString(), "\r\n");
  if (!body.empty()) {
    absl::StrAppend(&request, "Transfer-Encoding: chunked\r\n\r\n",
                    absl::Hex(body.size()), "\r\n", body, "\r\n0\r\n");
  }
  request += "\r\n";
  return request;
}

}  // namespace quorate::v0
