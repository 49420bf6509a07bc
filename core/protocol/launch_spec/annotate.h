// Adds context to the message of an error.

#ifndef QUORATE_CORE_PROTOCOL_LAUNCH_SPEC_ANNOTATE_H_
#define QUORATE_CORE_PROTOCOL_LAUNCH_SPEC_ANNOTATE_H_

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"

namespace quorate::launch_spec {

// Returns "<context>: <message>" with the code and the payloads of `status`. OK
// stays OK.
inline absl::Status Annotate(absl::string_view context,
                             const absl::Status& status) {
  if (status.ok()) return status;
  absl::Status annotated(status.code(),
                         absl::StrCat(context, ": ", status.message()));
  status.ForEachPayload([&](absl::string_view name, const absl::Cord& payload) {
    annotated.SetPayload(name, payload);
  });
  return annotated;
}

}  // namespace quorate::launch_spec

#endif  // QUORATE_CORE_PROTOCOL_LAUNCH_SPEC_ANNOTATE_H_
