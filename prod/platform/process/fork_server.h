// A small process that forks containers on behalf of a large one.
//
// A fork copies the caller's page tables, and makes each of its pages fault
// again. The server is mesos-containerizer, so its forks are cheap, and become
// supervisors without an exec. They are children of this process, and owe
// nothing to the server afterwards. It starts on first use, and ends with this
// object or this process.

#ifndef QUORATE_PROD_PLATFORM_PROCESS_FORK_SERVER_H_
#define QUORATE_PROD_PLATFORM_PROCESS_FORK_SERVER_H_

#include <sys/types.h>

#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "prod/platform/process/process.h"
#include "prod/platform/runtime/posix.h"

namespace quorate::prod {

struct ForkPlan;

class ForkServer {
 public:
  ~ForkServer() { Stop(); }

  // Returns the pid of a child that runs the plan, which has a supervisor.
  // Aborted means that the server has failed, and that the next call starts
  // another. A child may then hold the plan's pipes, which must be closed.
  absl::StatusOr<pid_t> Fork(const ForkPlan& plan);

 private:
  absl::Status Start(const std::string& program);
  void Stop();

  pid_t pid_ = 0;
  UniqueFd socket_;  // Open while there is a server.
};

// Like Fork (process.h), to which it falls back if the command has no
// supervisor or a new server fails too.
absl::StatusOr<Child> ForkThrough(ForkServer& server, const Command& command);

}  // namespace quorate::prod

#endif  // QUORATE_PROD_PLATFORM_PROCESS_FORK_SERVER_H_
