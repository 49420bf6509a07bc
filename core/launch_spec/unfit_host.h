// How an agent tells a framework that a launch has failed because of its host,
// and may succeed on another one.

#ifndef QUORATE_CORE_LAUNCH_SPEC_UNFIT_HOST_H_
#define QUORATE_CORE_LAUNCH_SPEC_UNFIT_HOST_H_

#include "absl/status/status.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"

namespace quorate::launch_spec {

inline constexpr char kUnfitHost[] = "this host cannot run it, because ";

inline absl::Status UnfitHostError(absl::string_view cause) {
  return absl::FailedPreconditionError(absl::StrCat(kUnfitHost, cause));
}

// Takes the message of a task that has failed before its start.
inline bool BlamesHost(absl::string_view message) {
  return absl::StrContains(message, kUnfitHost);
}

}  // namespace quorate::launch_spec

#endif  // QUORATE_CORE_LAUNCH_SPEC_UNFIT_HOST_H_
