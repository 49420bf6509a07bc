// io::Fetcher that runs mesos-fetcher for each file, which keeps libcurl,
// libarchive and the data that they parse out of the agent's process.

#ifndef QUORATE_PROD_CONTAINERS_FETCHER_PROCESS_FETCHER_H_
#define QUORATE_PROD_CONTAINERS_FETCHER_PROCESS_FETCHER_H_

#include <memory>
#include <string>

#include "io/fetcher.h"
#include "prod/event_loop.h"

namespace quorate::prod {

// `launcher_dir` holds mesos-fetcher.
std::unique_ptr<io::Fetcher> NewProcessFetcher(EventLoop* loop,
                                               const std::string& launcher_dir);

}  // namespace quorate::prod

#endif  // QUORATE_PROD_CONTAINERS_FETCHER_PROCESS_FETCHER_H_
