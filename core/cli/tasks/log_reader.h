// Reads a task's stdout and stderr from its agent: `mesos logs`.

#ifndef QUORATE_CORE_CLI_TASKS_LOG_READER_H_
#define QUORATE_CORE_CLI_TASKS_LOG_READER_H_

#include <array>
#include <chrono>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>

#include "core/api/agent.pb.h"
#include "core/cli/tasks/task_lookup.h"
#include "io/stdio.h"

namespace quorate::cli {

class LogReader {
 public:
  static constexpr io::Duration kPollInterval = std::chrono::milliseconds(250);
  // How long following waits for an agent that restarts.
  static constexpr io::Duration kAgentPatience = std::chrono::minutes(1);

  struct Options {
    bool follow = false;           // Go on until the task has ended.
    std::optional<uint64_t> tail;  // Begin with this many last lines of each.
    io::Duration timeout = std::chrono::seconds(5);  // For each request.
    std::string authorization = {};  // The header's value, or empty.
  };
  struct Callbacks {
    std::function<void(io::Stdio::Stream, absl::string_view)> on_output;
    std::function<void(const absl::Status&)> on_done;  // The last callback.
  };

  // `environment` outlives the reader.
  LogReader(io::Environment& environment, FoundTask task, Options options,
            Callbacks callbacks);

 private:
  using Reply = mesos::v1::agent::Response;
  // Gets null for a 404.
  using OnReply = std::function<void(const Reply*)>;

  struct File {
    io::Stdio::Stream stream;
    std::string path;
    uint64_t offset = 0;
  };

  void OnAgentState(const absl::StatusOr<http::Response>& response);
  void Ask(const mesos::v1::agent::Call& call, const OnReply& on_reply);
  void Read(const std::string& path, uint64_t offset, uint64_t length,
            const OnReply& on_reply);

  // The steps, in order. Each works on `files_[current_]`.
  void FindTail();
  void SeekBack(uint64_t size, uint64_t lines);
  void OnTailFound();
  void Copy();
  void CopyRotated();
  void OnCopied();
  void CheckTask();

  io::Clock& clock_;
  const FoundTask task_;
  const Options options_;
  const Callbacks callbacks_;
  const std::string agent_name_;
  http::ClientConnection agent_;
  std::array<File, 2> files_;
  size_t current_ = 0;
  bool last_round_;
  uint64_t rounds_ = 0;
  io::Instant last_reply_;
  io::Timer timer_;
};

}  // namespace quorate::cli

#endif  // QUORATE_CORE_CLI_TASKS_LOG_READER_H_
