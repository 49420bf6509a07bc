// The work of mesos-fetcher.

#ifndef QUORATE_PROD_CONTAINERS_FETCHER_PROGRAM_FETCH_H_
#define QUORATE_PROD_CONTAINERS_FETCHER_PROGRAM_FETCH_H_

#include "absl/status/status.h"
#include "prod/containers/fetcher/request.h"

namespace quorate::prod {

// Opens the cache file and the sandbox, switches the whole process to the
// request's user for good, and only then touches the source.
absl::Status CarryOut(const FetchRequest& request);

}  // namespace quorate::prod

#endif  // QUORATE_PROD_CONTAINERS_FETCHER_PROGRAM_FETCH_H_
