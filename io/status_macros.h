// Propagation of errors from functions that return absl::Status.
//
//   absl::Status Save(io::File& file, absl::string_view bytes) {
//     RETURN_IF_ERROR(file.Append(bytes));
//     return file.Sync();
//   }

#ifndef QUORATE_IO_STATUS_MACROS_H_
#define QUORATE_IO_STATUS_MACROS_H_

#include "absl/status/status.h"

// Evaluates an absl::Status expression once and returns it unless it is OK. The
// enclosing function returns absl::Status or absl::StatusOr. A lambda must
// declare that return type if its other returns have another one.
#define RETURN_IF_ERROR(...)                                               \
  do {                                                                     \
    if (absl::Status quorate_error = (__VA_ARGS__); !quorate_error.ok()) { \
      return quorate_error;                                                \
    }                                                                      \
  } while (false)

#endif  // QUORATE_IO_STATUS_MACROS_H_
