#include "core/marathon/http/responses.h"

#include <map>
#include <vector>

#include "core/definitions/spec/problem.h"
#include "core/marathon/engine/deployments/preconditions.h"
#include "core/protocol/answers/common.pb.h"
#include "core/protocol/api/json.h"
#include "core/protocol/client/codes.h"

namespace quorate::marathon {
namespace {

int HttpStatusFor(absl::StatusCode code, bool names_fields) {
  switch (code) {
    case absl::StatusCode::kInvalidArgument:
      return names_fields ? 422 : 400;
    case absl::StatusCode::kNotFound:
      return 404;
    case absl::StatusCode::kAlreadyExists:
    case absl::StatusCode::kFailedPrecondition:
    case absl::StatusCode::kAborted:
      return 409;
    case absl::StatusCode::kPermissionDenied:
    case absl::StatusCode::kResourceExhausted:
      return 403;
    default:
      return 500;
  }
}

}  // namespace

http::Response AnswerResponse(const google::protobuf::Message& answer) {
  return http::Response::Json(api::AnswerToJson(answer));
}

http::Response IdResponse(const std::string& id) {
  answers::Acknowledgement answer;
  answer.set_id(id);
  return AnswerResponse(answer);
}

http::Response EmptyResponse(int status) {
  http::Response response;
  response.status = status;
  return response;
}

http::Response MessageResponse(int status, absl::string_view message) {
  http::Response response =
      ObjectResponse([&](ObjectWriter& out) { out.Put("message", message); });
  response.status = status;
  using enum absl::StatusCode;
  static const auto* const kCauses = new std::map<int, absl::StatusCode>{
      {400, kInvalidArgument}, {403, kPermissionDenied},
      {404, kNotFound},        {409, kFailedPrecondition},
      {422, kInvalidArgument}, {503, kUnavailable}};
  if (status >= 400)
    client::SendCodes(
        {kCauses->contains(status) ? kCauses->at(status) : kUnknown, ""},
        response);
  return response;
}

http::Response ErrorResponse(const absl::Status& status) {
  std::map<std::string, std::vector<std::string>> by_path;
  for (const Problem& problem : ProblemsOf(status)) {
    by_path[problem.path].push_back(problem.error);
  }
  http::Response response = ObjectResponse([&](ObjectWriter& out) {
    out.Put("message", status.message());
    out.PutEachIfAny(
        "details", by_path, [](const auto& entry, ObjectWriter& item) {
          item.Put("path", entry.first).Put("errors", entry.second);
        });
    out.PutEachIfAny(
        "deployments", LockingDeployments(status),
        [](const std::string& id, ObjectWriter& item) { item.Put("id", id); });
  });
  response.status = HttpStatusFor(status.code(), !by_path.empty());
  client::SendCodes(status, response);
  return response;
}

}  // namespace quorate::marathon
