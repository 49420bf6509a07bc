// The messages between a ForkServer (fork_server.h) and its process.
//
// The process has a SOCK_SEQPACKET socket as its standard input. A request is a
// ForkRequest with descriptors: those of the plan, then a file with the encoded
// plan, and then the cgroup's directory if there is one. The answer is an int:
// the child's pid, or a negated errno.

#ifndef QUORATE_PROD_PLATFORM_PROCESS_FORK_REQUEST_H_
#define QUORATE_PROD_PLATFORM_PROCESS_FORK_REQUEST_H_

#include <cstddef>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "prod/platform/process/fork_plan.h"

namespace quorate::prod {

// Raise the number with each change of the messages or of the plan's encoding:
// an upgrade replaces the program while the old agent still runs.
inline constexpr char kForkServerOption[] = "--fork-server=1";

inline constexpr size_t kMaxForkDescriptors = 32;

struct ForkRequest {
  bool private_pids = false;
  // The child starts in the cgroup of the first of Command::cgroup_files.
  bool has_cgroup = false;
};

// Encodes what RunChild reads, and adds the plan's descriptors to `fds`.
std::string EncodePlan(const ForkPlan& plan, std::vector<int>* fds);

// Returns false if `bytes` and `fds` did not come from EncodePlan.
bool DecodePlan(absl::string_view bytes, const std::vector<int>& fds,
                ForkPlan* plan);

}  // namespace quorate::prod

#endif  // QUORATE_PROD_PLATFORM_PROCESS_FORK_REQUEST_H_
