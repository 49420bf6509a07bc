// Tells a shortage of file descriptors from a full disk. Both are
// ResourceExhausted, but the former must not end in kExitDiskFailure, which an
// operator answers by replacing the disk.

#ifndef QUORATE_IO_DESCRIPTOR_SHORTAGE_H_
#define QUORATE_IO_DESCRIPTOR_SHORTAGE_H_

#include "absl/status/status.h"
#include "absl/strings/cord.h"

namespace quorate::io {

inline constexpr char kDescriptorShortagePayload[] = "descriptor-shortage";

inline absl::Status DescriptorShortageError(absl::string_view message) {
  absl::Status error = absl::ResourceExhaustedError(message);
  error.SetPayload(kDescriptorShortagePayload, absl::Cord());
  return error;
}

inline bool IsDescriptorShortage(const absl::Status& status) {
  return status.GetPayload(kDescriptorShortagePayload).has_value();
}

}  // namespace quorate::io

#endif  // QUORATE_IO_DESCRIPTOR_SHORTAGE_H_
