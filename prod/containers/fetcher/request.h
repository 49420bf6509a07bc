// What the agent passes to mesos-fetcher on its standard input.

#ifndef QUORATE_PROD_CONTAINERS_FETCHER_REQUEST_H_
#define QUORATE_PROD_CONTAINERS_FETCHER_REQUEST_H_

#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "io/fetcher.h"

namespace quorate::prod {

struct FetchRequest {
  io::FetchSource source;
  std::string cache_file;
  // Without a sandbox, the source is downloaded to `cache_file`.
  io::FetchTarget target;
};

// The fields, separated by NUL bytes, which none of them can contain.
std::string EncodeFetchRequest(const FetchRequest& request);
absl::StatusOr<FetchRequest> DecodeFetchRequest(absl::string_view bytes);

}  // namespace quorate::prod

#endif  // QUORATE_PROD_CONTAINERS_FETCHER_REQUEST_H_
