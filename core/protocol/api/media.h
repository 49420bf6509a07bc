// Content negotiation of the v1 APIs: messages come and go as JSON or as
// binary protobuf.
//
//   api::Negotiation input =
//       api::NegotiateContentType(request.headers.Get("Content-Type"));
//   if (!input.type) return refuse(input.http_status, input.error);
//   absl::Status status = api::ParseBody(*input.type, request.body, &call);
//   if (!status.ok()) return refuse(400, status.message());

#ifndef QUORATE_CORE_PROTOCOL_API_MEDIA_H_
#define QUORATE_CORE_PROTOCOL_API_MEDIA_H_

#include <optional>
#include <string>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"

namespace google::protobuf {
class Message;
}

namespace quorate::api {

enum class MediaType {
  kJson,      // application/json
  kProtobuf,  // application/x-protobuf
  kRecordIo,  // application/recordio: a stream of records
};

// Returns a name like "application/json".
absl::string_view MediaTypeName(MediaType type);

// The media type that a header requests, or the error response to send.
struct Negotiation {
  std::optional<MediaType> type;
  // If `type` is absent, the status (400, 406 or 415) and text of the response.
  int http_status = 200;
  std::string error;
};

// Whether streams of messages are accepted too, as in the agent's operator API.
enum class Streams { kRefused, kAllowed };

// Determines the request's type from its Content-Type. Letter case and
// parameters ("; charset=utf-8") are ignored.
Negotiation NegotiateContentType(const std::optional<std::string>& content_type,
                                 Streams streams = Streams::kRefused);

// Determines the response's type, never kRecordIo, from the request's Accept
// fields joined by commas. It is JSON if that is acceptable or there is no
// preference. The only weight that matters is q=0, which excludes a type.
Negotiation NegotiateAccept(const std::optional<std::string>& accept);

// Replaces `message`, which is unspecified after an error. InvalidArgument with
// the text of a 400 answer, which names the type of the message. `type` is not
// kRecordIo.
absl::Status ParseBody(MediaType type, absl::string_view body,
                       google::protobuf::Message* message);

// Serializes deterministically: equal messages give equal bytes in every run.
// `type` must not be kRecordIo.
std::string SerializeBody(MediaType type,
                          const google::protobuf::Message& message);

}  // namespace quorate::api

#endif  // QUORATE_CORE_PROTOCOL_API_MEDIA_H_
