// The ids that name directories below an agent's work directory.

#ifndef QUORATE_CORE_PROTOCOL_WORK_DIR_IDS_H_
#define QUORATE_CORE_PROTOCOL_WORK_DIR_IDS_H_

#include "absl/status/status.h"
#include "absl/strings/string_view.h"

namespace quorate::agent {

// Checks that `id` can be a file name: it is not empty, has at most 255 bytes,
// is neither "." nor "..", and has no '/', '\' or control character.
absl::Status ValidateId(absl::string_view id);

}  // namespace quorate::agent

#endif  // QUORATE_CORE_PROTOCOL_WORK_DIR_IDS_H_
