#include "core/framework/host/framework.h"

#include <string>
#include <utility>

#include "core/base/json/writer.h"

namespace quorate::framework_host {

std::optional<TaskLocation> Leader::FindTask(const std::string&) const {
  return std::nullopt;
}

http::Response Framework::Error(int status, absl::string_view message) const {
  std::string body;
  json::JsonWriter writer(&body);
  writer.StartObject().Key("message").String(message).EndObject();
  http::Response response = http::Response::Json(std::move(body));
  response.status = status;
  return response;
}

}  // namespace quorate::framework_host
