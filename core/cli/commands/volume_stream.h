// The command's side of an import or an export of a named volume. Marathon runs
// a task beside the volume, and the data passes through a session in that task.

#ifndef QUORATE_CORE_CLI_COMMANDS_VOLUME_STREAM_H_
#define QUORATE_CORE_CLI_COMMANDS_VOLUME_STREAM_H_

#include <functional>
#include <optional>
#include <string>

#include "core/cli/commands/session.h"
#include "core/cli/workloads/task_selection.h"
#include "core/protocol/answers/volumes.pb.h"

namespace quorate::cli::commands {

// Each method fails the session if the transfer fails.
class VolumeStream {
 public:
  struct Request {
    std::string kind = "import";  // Or "export".
    std::string volume;
    std::optional<std::string> to;
    bool replace = false;
    bool stop = false;
    bool live = false;
  };

  // Starts the transfer.
  VolumeStream(Session& session, const Request& request);

  TaskSummary AwaitTask();
  answers::Transfer AwaitEnd();
  [[noreturn]] void Cancel(absl::string_view reason);

 private:
  void Poll();

  Session& session_;
  const std::string path_;
  answers::Transfer transfer_;
  io::Instant heard_;
};

// Fills a volume from a directory of the user, or fails the session.
using ImportDirectory = std::function<void(const VolumeStream::Request&,
                                           const std::string& directory)>;

}  // namespace quorate::cli::commands

#endif  // QUORATE_CORE_CLI_COMMANDS_VOLUME_STREAM_H_
