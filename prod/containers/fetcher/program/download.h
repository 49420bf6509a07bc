// Transfers one file, with libcurl or from the local file system. Blocks.

#ifndef QUORATE_PROD_CONTAINERS_FETCHER_PROGRAM_DOWNLOAD_H_
#define QUORATE_PROD_CONTAINERS_FETCHER_PROGRAM_DOWNLOAD_H_

#include <cstdint>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "io/fetcher.h"
#include "prod/platform/runtime/posix.h"

namespace quorate::prod {

// Appends the content of `source` to `out`.
absl::Status Download(const io::FetchSource& source, int out);

// Appends the rest of `in` to `out`.
absl::Status CopyFile(int in, int out, uint64_t max_bytes);

absl::Status TooLargeError(uint64_t max_bytes);

}  // namespace quorate::prod

#endif  // QUORATE_PROD_CONTAINERS_FETCHER_PROGRAM_DOWNLOAD_H_
