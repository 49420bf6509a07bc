// Tells apart the ways in which a request fails.

#ifndef QUORATE_CORE_PROTOCOL_CLIENT_REFUSAL_H_
#define QUORATE_CORE_PROTOCOL_CLIENT_REFUSAL_H_

#include <optional>
#include <string>
#include <vector>

#include "core/base/http/client.h"
#include "core/protocol/client/decode.h"

namespace quorate::client {

struct RefusedField {
  std::string path;
  std::vector<std::string> errors;

  void Read(const Field& in);
};

struct LockingDeployment {
  std::string id;

  void Read(const Field& in);
};

// The body of an error of Marathon or Chronos. A proxy may send anything else,
// so no key is required.
struct Refusal {
  std::optional<std::string> message;
  std::vector<LockingDeployment> deployments;
  std::string detail;
  std::vector<RefusedField> fields;

  void Read(const Field& in);
};

// Returns `error` with a record of the `response` that has caused it, which the
// functions below read.
absl::Status WithCause(absl::Status error,
                       const absl::StatusOr<http::Response>& response);

// Records a deployment that is in the way of the request.
absl::Status WithLock(absl::Status error, const std::string& deployment_id);
// That deployment, or "".
std::string LockOf(const absl::Status& error);

// Zero if there was no response.
int HttpStatusOf(const absl::Status& error);

// True for 401 and 403.
bool IsDenied(const absl::Status& error);

// True if the connection was refused or closed. A server that is slow or has no
// leader does exist.
bool NobodyListens(const absl::Status& error);

}  // namespace quorate::client

#endif  // QUORATE_CORE_PROTOCOL_CLIENT_REFUSAL_H_
