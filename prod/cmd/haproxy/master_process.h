// The main process of HAProxy or Unbound. It outlives the program that started
// it, so that a crash or an upgrade of that program drops no connection.

#ifndef QUORATE_PROD_CMD_HAPROXY_MASTER_PROCESS_H_
#define QUORATE_PROD_CMD_HAPROXY_MASTER_PROCESS_H_

#include <sys/types.h>

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "io/disk.h"
#include "prod/event_loop.h"
#include "prod/platform/runtime/posix.h"

namespace quorate::prod {

// Destroying this object leaves the process running. `on_exit` may destroy the
// object.
class MasterProcess {
 public:
  // Starts `arguments` in a new session, with this process's standard error,
  // and records it in `pid_file`.
  static absl::StatusOr<std::unique_ptr<MasterProcess>> Spawn(
      EventLoop* loop, io::Disk& disk, const std::string& pid_file,
      const std::string& directory, std::vector<std::string> arguments,
      std::function<void()> on_exit);

  // NotFound unless the process in `pid_file` still runs.
  static absl::StatusOr<std::unique_ptr<MasterProcess>> Adopt(
      EventLoop* loop, io::Disk& disk, const std::string& pid_file,
      std::function<void()> on_exit);

  MasterProcess(EventLoop* loop, pid_t pid, UniqueFd process,
                std::function<void()> on_exit);

  pid_t pid() const { return pid_; }
  void Signal(int signal) const;

 private:
  const pid_t pid_;
  const UniqueFd process_;
  std::unique_ptr<FdWatch> watch_;
};

}  // namespace quorate::prod

#endif  // QUORATE_PROD_CMD_HAPROXY_MASTER_PROCESS_H_
