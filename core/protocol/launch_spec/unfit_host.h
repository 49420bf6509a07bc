// How an agent tells a framework that a launch has failed because of its host,
// and may succeed on another one.

#ifndef QUORATE_CORE_PROTOCOL_LAUNCH_SPEC_UNFIT_HOST_H_
#define QUORATE_CORE_PROTOCOL_LAUNCH_SPEC_UNFIT_HOST_H_

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"

namespace quorate::launch_spec {

// A status with REASON_CONTAINER_LAUNCH_FAILED has this label, with the value
// "true" or "false". Within the agent, an error has a payload of this name.
inline constexpr char kUnfitHostLabel[] = "QUORATE_UNFIT_HOST";

inline absl::Status UnfitHostError(absl::string_view cause) {
  absl::Status error = absl::FailedPreconditionError(
      absl::StrCat("this host cannot run it, because ", cause));
  error.SetPayload(kUnfitHostLabel, absl::Cord());
  return error;
}

}  // namespace quorate::launch_spec

#endif  // QUORATE_CORE_PROTOCOL_LAUNCH_SPEC_UNFIT_HOST_H_
