// Writes what `mesos logs` has read. Each stream keeps its descriptor.

#ifndef QUORATE_CORE_CLI_COMMANDS_INSTANCES_LOGS_OUTPUT_H_
#define QUORATE_CORE_CLI_COMMANDS_INSTANCES_LOGS_OUTPUT_H_

#include <cstdint>
#include <optional>
#include <string>

#include "core/cli/commands/session.h"
#include "core/cli/workloads/line_splitter.h"
#include "io/stdio.h"

namespace quorate::cli::commands {

class LogsOutput {
 public:
  // The output of one task.
  struct Origin {
    std::string task_id;
    std::string host;
    std::string prefix;  // Of each line; may be empty.
    struct {
      LineSplitter lines;
      bool is_open = false;            // Its last line has no end yet.
      std::optional<int64_t> time_ms;  // Of that line.
      bool was_shown = false;  // That line has been written as far as it goes.
      int idle_rounds = 0;
    } streams[2] = {};
  };

  LogsOutput(Session& session, bool timestamps)
      : session_(session),
        timestamps_(timestamps),
        zone_(session.shell().TimeZone()) {}

  // These three only collect text.
  void Add(Origin& origin, io::Stdio::Stream stream,
           std::optional<int64_t> time_ms, absl::string_view bytes);
  void EndLastLines(Origin& origin);
  // Ends each line that has not grown during several calls, since it may say
  // what its program waits for. With --json, a line stays one object.
  void EndIdleLines(Origin& origin);
  void Flush();

 private:
  void AddLine(const Origin& origin, bool is_error,
               std::optional<int64_t> time_ms, const std::string& line);
  std::string& BufferOf(bool is_error);

  Session& session_;
  const bool timestamps_;
  const absl::TimeZone zone_;
  std::string buffer_;
  bool buffer_is_error_ = false;
};

}  // namespace quorate::cli::commands

#endif  // QUORATE_CORE_CLI_COMMANDS_INSTANCES_LOGS_OUTPUT_H_
