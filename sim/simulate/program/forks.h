// Runs jobs in child processes. Each begins with a copy of this process, so a
// simulated cluster is built once for all the events that are tried on it.

#ifndef QUORATE_SIM_SIMULATE_PROGRAM_FORKS_H_
#define QUORATE_SIM_SIMULATE_PROGRAM_FORKS_H_

#include <cstddef>
#include <functional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"

namespace quorate::whatif {

// Returns job(0) to job(count - 1), or the first error. At most `parallel` jobs
// run at once. `on_done` is called in this process after each.
absl::StatusOr<std::vector<std::string>> RunInForks(
    size_t count, size_t parallel,
    const std::function<absl::StatusOr<std::string>(size_t index)>& job,
    const std::function<void()>& on_done);

}  // namespace quorate::whatif

#endif  // QUORATE_SIM_SIMULATE_PROGRAM_FORKS_H_
