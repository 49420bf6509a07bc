// The encoding of the files that users write for `mesos`.

#ifndef QUORATE_CORE_DEFINITIONS_COMPOSE_ENCODING_H_
#define QUORATE_CORE_DEFINITIONS_COMPOSE_ENCODING_H_

#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"

namespace quorate::cli {

// Like flags::DecodeText, and also InvalidArgument, with the line, for text in
// an encoding such as Latin-1.
absl::StatusOr<std::string> DecodeUtf8(absl::string_view bytes);

}  // namespace quorate::cli

#endif  // QUORATE_CORE_DEFINITIONS_COMPOSE_ENCODING_H_
