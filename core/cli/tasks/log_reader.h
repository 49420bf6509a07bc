// Reads a task's stdout and stderr from its agent: `mesos logs`. The rotated
// files of a stream are included.

#ifndef QUORATE_CORE_CLI_TASKS_LOG_READER_H_
#define QUORATE_CORE_CLI_TASKS_LOG_READER_H_

#include <array>
#include <chrono>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <utility>

#include "core/cli/tasks/task_lookup.h"
#include "core/protocol/api/agent.pb.h"
#include "io/stdio.h"

namespace quorate::cli {

class LogReader {
 public:
  static constexpr io::Duration kPollInterval = std::chrono::milliseconds(250);
  // How long following waits for an agent that restarts.
  static constexpr io::Duration kAgentTimeout = std::chrono::minutes(1);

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

  // Marathon or Chronos, which relays the files of its own tasks.
  struct Relay {
    io::Endpoint server;
    std::string task_id;
    std::string agent_id;
    // HOST or HOST/AGENT_ID, for a task that the framework has forgotten.
    std::string host = {};
  };
  LogReader(io::Environment& environment, const Relay& relay, Options options,
            Callbacks callbacks);

  // Makes a reader that follows through a relay read what is left, and end.
  void OnTaskEnded() { task_ended_ = true; }
  // Replaces Options::authorization, for example with a newer ticket.
  void set_authorization(std::string value) {
    options_.authorization = std::move(value);
  }

 private:
  using Reply = mesos::v1::agent::Response;

  // A part of a stream. Positions count from its first byte ever written.
  struct Piece {
    uint64_t offset = 0;
    std::string data;
    // The offset of the oldest output that the agent has kept.
    uint64_t begin = 0;
    uint64_t end = 0;
  };
  // Both get null for a 404.
  using OnResponse = std::function<void(const http::Response*)>;
  using OnPiece = std::function<void(const Piece*)>;

  struct File {
    io::Stdio::Stream stream;
    std::string path;
    std::optional<uint64_t> offset;  // Absent: the oldest output.
  };

  void Start(const std::string& directory);
  void OnAgentState(const absl::StatusOr<http::Response>& response);
  void Ask(const http::Request& request, const OnResponse& on_response);
  // The offset -1 is the stream's end.
  void Read(int64_t offset, uint64_t length, const OnPiece& on_piece);

  // The steps, in order. Each works on `files_[current_]`.
  void FindTail();
  void SeekBack(uint64_t begin, uint64_t end, uint64_t lines);
  void OnTailFound();
  void Copy();
  void OnCopied();
  void CheckTask();

  io::Clock& clock_;
  const FoundTask task_;
  Options options_;
  const Callbacks callbacks_;
  const std::string agent_name_;
  http::ClientConnection agent_;
  std::array<File, 2> files_;
  size_t current_ = 0;
  // For a relay: the last parameter of each request.
  const std::optional<std::string> relay_query_;
  bool task_ended_ = false;
  bool last_round_;
  uint64_t rounds_ = 0;
  int rejections_ = 0;  // Answers with status 401 since the last good one.
  io::Instant last_reply_;
  io::Timer timer_;
};

}  // namespace quorate::cli

#endif  // QUORATE_CORE_CLI_TASKS_LOG_READER_H_
