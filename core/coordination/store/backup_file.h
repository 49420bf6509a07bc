// A framework's state as one file, whichever store it came from: a line
// "quorate-framework-backup <format>", a Batch with every key, and the CRC-32C
// of both as 8 hexadecimal digits.

#ifndef QUORATE_CORE_COORDINATION_STORE_BACKUP_FILE_H_
#define QUORATE_CORE_COORDINATION_STORE_BACKUP_FILE_H_

#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "core/coordination/store/store.h"

namespace quorate::store {

std::string EncodeBackup(absl::string_view framework, const State& state);

// InvalidArgument if `bytes` are not a backup, DataLoss if they are damaged or
// incomplete, FailedPrecondition for another framework or format version.
absl::StatusOr<State> DecodeBackup(absl::string_view framework,
                                   absl::string_view bytes);

}  // namespace quorate::store

#endif  // QUORATE_CORE_COORDINATION_STORE_BACKUP_FILE_H_
