// Reads LevelDB's write-ahead log without LevelDB, whose own repair does not
// verify the log's records.
//
// The format is documented: blocks of 32 KiB hold fragments, each with a
// checksum; a batch is one fragment or several, and holds insertions.

#ifndef QUORATE_CORE_LOG_STORAGE_LEVELDB_LOG_H_
#define QUORATE_CORE_LOG_STORAGE_LEVELDB_LOG_H_

#include <functional>

#include "absl/strings/string_view.h"

namespace quorate::log {

using OnPut =
    std::function<void(absl::string_view key, absl::string_view value)>;

// Calls `on_put` for each insertion in the intact batches of `log`, in order.
// Damaged data is skipped up to the end of its block.
void ForEachPut(absl::string_view log, const OnPut& on_put);

}  // namespace quorate::log

#endif  // QUORATE_CORE_LOG_STORAGE_LEVELDB_LOG_H_
