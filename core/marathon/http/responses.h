// The JSON responses of the API, and its errors.

#ifndef QUORATE_CORE_MARATHON_HTTP_RESPONSES_H_
#define QUORATE_CORE_MARATHON_HTTP_RESPONSES_H_

#include <string>
#include <utility>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "core/base/http/message.h"
#include "core/definitions/json/object.h"

namespace google::protobuf {
class Message;
}

namespace quorate::marathon {

// 200 with one object, filled by `write(object)`.
template <typename WriteMembers>
http::Response ObjectResponse(WriteMembers write) {
  return http::Response::Json(ObjectText(write));
}

// 200 with an array of objects, each filled by `write(item, object)`.
template <typename Range, typename WriteItem>
http::Response ArrayResponse(const Range& items, WriteItem write) {
  std::string text;
  json::JsonWriter writer(&text);
  writer.StartArray();
  for (const auto& item : items) {
    ObjectWriter object(writer);
    write(item, object);
  }
  writer.EndArray();
  return http::Response::Json(std::move(text));
}

// 200 with a message of core/protocol/answers.
http::Response AnswerResponse(const google::protobuf::Message& answer);

// 200 with {"id": id}.
http::Response IdResponse(const std::string& id);

http::Response EmptyResponse(int status);

// {"message": message}
http::Response MessageResponse(int status, absl::string_view message);

// Maps the errors of edits and of the engine to Marathon's statuses and bodies.
http::Response ErrorResponse(const absl::Status& status);

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_MARATHON_HTTP_RESPONSES_H_
