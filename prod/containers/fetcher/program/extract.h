// Extracts fetched archives. The calls block.

#ifndef QUORATE_PROD_CONTAINERS_FETCHER_PROGRAM_EXTRACT_H_
#define QUORATE_PROD_CONTAINERS_FETCHER_PROGRAM_EXTRACT_H_

#include <cstdint>

#include "absl/status/status.h"

namespace quorate::prod {

// Extracts a tar or zip archive into the current directory. Refuses device
// files and entries that would leave the directory, by ".." or through a link.
// Owners and set-id bits are not restored.
absl::Status ExtractArchive(int in, uint64_t max_bytes);

// Appends the decompressed content of `in` to `out`.
absl::Status Decompress(int in, int out, uint64_t max_bytes);

}  // namespace quorate::prod

#endif  // QUORATE_PROD_CONTAINERS_FETCHER_PROGRAM_EXTRACT_H_
