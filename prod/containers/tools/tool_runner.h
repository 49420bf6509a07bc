// Runs helper programs such as skopeo to completion and collects their output.

#ifndef QUORATE_PROD_CONTAINERS_TOOLS_TOOL_RUNNER_H_
#define QUORATE_PROD_CONTAINERS_TOOLS_TOOL_RUNNER_H_

#include <sys/types.h>

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "io/job.h"
#include "prod/event_loop.h"

namespace quorate::prod {

struct ToolCall {
  std::vector<std::string> arguments;  // The first is the program's path.
  // "NAME=VALUE". The tool also gets the caller's PATH and HOME, and its
  // settings for proxies and certificates.
  std::vector<std::string> environment;
  // The standard input, which is also readable as /dev/stdin. Unlike the
  // arguments, other users cannot see it.
  std::string input;
  std::string directory = "/";
  // Called twice a second with the bytes that the tool has written to any
  // descriptor. It must not destroy the job. May be null.
  using OnWritten = std::function<void(const absl::StatusOr<uint64_t>&)>;
  OnWritten on_written;
  // Called as often with the end of standard error. If it returns an error, the
  // tool is killed, and that is the result's status. May be null.
  std::function<absl::Status(absl::string_view)> check_errors = {};
  // Gets both streams as they are written, and the rest before the job is done.
  // Their order is kept only within a stream. It must not destroy the job. May
  // be null.
  std::function<void(absl::string_view)> on_output = {};
  // Gets the tool's process id during Run. May be null.
  std::function<void(pid_t)> on_start = {};
};

struct ToolResult {
  absl::Status
      status;  // An error, with the end of `errors`, unless it exits with 0.
  std::string output;  // The last megabyte of each stream.
  std::string errors;
  int signal = 0;  // The one that has killed the tool, if any.
};

// `name` itself if it has a slash; otherwise the first match in `directories`,
// or in PATH and the system directories if there are none. NotFound unless the
// file is executable.
absl::StatusOr<std::string> FindTool(const std::string& name,
                                     std::vector<std::string> directories = {});

// The message of the last line that a Go program has logged with logrus, or
// else `status` unchanged.
absl::Status WithLoggedMessage(const absl::Status& status,
                               absl::string_view log);

class ToolRunner {
 public:
  using Done = std::function<void(const ToolResult&)>;

  explicit ToolRunner(EventLoop* loop) : loop_(loop) {}

  // The tool leads a process group, which is killed if the job is destroyed
  // early. The tool is killed if this process dies.
  std::unique_ptr<io::Job> Run(const ToolCall& call, Done done);
  // A job that only reports `status`.
  std::unique_ptr<io::Job> Report(absl::Status status, io::Job::Done done);

 private:
  class ToolJob;
  struct Killed {
    UniqueFd process;
    std::unique_ptr<FdWatch> watch;
  };

  // Waiting for a process in a slow system call would block the event loop.
  void ReapLater(pid_t pid, UniqueFd process);

  EventLoop* const loop_;
  std::map<pid_t, Killed> killed_;
};

}  // namespace quorate::prod

#endif  // QUORATE_PROD_CONTAINERS_TOOLS_TOOL_RUNNER_H_
