// Bounds the memory that parsing a protobuf takes. Two bytes on the wire can
// become a message of hundreds, so a limit on the input's size is not enough.
//
//   RETURN_IF_ERROR(CheckDecodedSize(body, *call.GetDescriptor(), limit));
//   call.ParseFromString(body);

#ifndef QUORATE_CORE_BASE_BUDGET_DECODED_SIZE_H_
#define QUORATE_CORE_BASE_BUDGET_DECODED_SIZE_H_

#include <cstddef>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"

namespace google::protobuf {
class Descriptor;
}

namespace quorate {

// For a client's call. It is enough for about 50,000 ordinary tasks.
inline constexpr size_t kMaxDecodedCallBytes = 256 << 20;
// For a message of an agent or a replica, which may hold many calls' tasks.
inline constexpr size_t kMaxDecodedPeerBytes = 1 << 30;

// InvalidArgument if the values in `bytes`, without the contents of strings,
// would take more than about `limit`, or if a malformed input cannot be
// measured. OK does not mean that the input is well formed.
absl::Status CheckDecodedSize(absl::string_view bytes,
                              const google::protobuf::Descriptor& type,
                              size_t limit);

}  // namespace quorate

#endif  // QUORATE_CORE_BASE_BUDGET_DECODED_SIZE_H_
