// Tells a refused connection from one that could not reach its host.

#ifndef QUORATE_IO_CONNECTION_REFUSAL_H_
#define QUORATE_IO_CONNECTION_REFUSAL_H_

#include "absl/status/status.h"
#include "absl/strings/cord.h"
#include "absl/strings/string_view.h"

namespace quorate::io {

inline constexpr char kConnectionRefusedPayload[] = "connection-refused";

// Nothing listens at the port, or a firewall claims so.
inline absl::Status ConnectionRefusedError(absl::string_view message) {
  absl::Status error = absl::UnavailableError(message);
  error.SetPayload(kConnectionRefusedPayload, absl::Cord());
  return error;
}

inline bool IsConnectionRefused(const absl::Status& status) {
  return status.GetPayload(kConnectionRefusedPayload).has_value();
}

}  // namespace quorate::io

#endif  // QUORATE_IO_CONNECTION_REFUSAL_H_
