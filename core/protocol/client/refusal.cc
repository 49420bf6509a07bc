#include "core/protocol/client/refusal.h"

#include "absl/strings/cord.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"

namespace quorate::client {

void RefusedField::Read(const Field& in) {
  in.Optional("path", path);
  in.Optional("errors", errors);
}

void LockingDeployment::Read(const Field& in) { in.Optional("id", id); }

void Refusal::Read(const Field& in) {
  in.Optional("message", message);
  in.Optional("deployments", deployments);
  json::Value details;
  in.Optional("details", details);
  details.is_string() ? in.Optional("details", detail)
                      : in.Optional("details", fields);
}

constexpr char kCauseUrl[] = "quorate/http-status";
constexpr char kCodesHeader[] = "Quorate-Codes";  // See codes.h.
constexpr char kNoConnection[] = "no connection";
constexpr char kLockUrl[] = "quorate/lock";

absl::Status WithLock(absl::Status error, const std::string& deployment_id) {
  error.SetPayload(kLockUrl, absl::Cord(deployment_id));
  return error;
}

std::string LockOf(const absl::Status& error) {
  return std::string(error.GetPayload(kLockUrl).value_or(absl::Cord()));
}

absl::Status WithCause(absl::Status error,
                       const absl::StatusOr<http::Response>& response) {
  if (response.ok()) {
    const std::string status = absl::StrCat(response->status);
    error.SetPayload(kCauseUrl, absl::Cord(status));
    if (const auto codes = response->headers.Get(kCodesHeader))
      error.SetPayload(kCodesHeader, absl::Cord(*codes));
  } else if (absl::IsUnavailable(response.status())) {
    error.SetPayload(kCauseUrl, absl::Cord(kNoConnection));
  }
  return error;
}

int HttpStatusOf(const absl::Status& error) {
  const auto cause = error.GetPayload(kCauseUrl);
  int status = 0;
  return cause && absl::SimpleAtoi(std::string(*cause), &status) ? status : 0;
}

bool IsDenied(const absl::Status& error) {
  return HttpStatusOf(error) == 401 || HttpStatusOf(error) == 403;
}

bool NobodyListens(const absl::Status& error) {
  const auto cause = error.GetPayload(kCauseUrl);
  return cause && *cause == kNoConnection;
}

}  // namespace quorate::client
