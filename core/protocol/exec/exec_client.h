// Runs a command inside a task's container, for `mesos exec` and for the web
// UI's terminal.

#ifndef QUORATE_CORE_PROTOCOL_EXEC_EXEC_CLIENT_H_
#define QUORATE_CORE_PROTOCOL_EXEC_EXEC_CLIENT_H_

#include <chrono>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "core/base/http/client.h"
#include "core/base/http/recordio.h"
#include "core/protocol/exec/input_upload.h"
#include "io/stdio.h"

namespace quorate::exec {

// Destroying the client kills the command.
class ExecClient {
 public:
  // The agent sends a heartbeat every 30 seconds.
  static constexpr io::Duration kSilenceTimeout = std::chrono::seconds(100);

  struct Options {
    io::Endpoint agent;
    mesos::v1::ContainerID parent;
    std::vector<std::string> arguments;  // The program and its arguments.
    bool interactive = false;  // Otherwise the command's input is empty.
    std::optional<io::WindowSize> terminal;
    std::string term;  // The value of TERM, with a terminal.
    io::Duration timeout = std::chrono::seconds(5);  // For connecting.
    std::string authorization = {};  // The header's value, or empty.
  };
  // None may destroy the client.
  struct Callbacks {
    std::function<void(io::Stdio::Stream, absl::string_view)> on_output;
    // If interactive: Write may be called, at first and after it said false.
    std::function<void()> on_writable;
    // The last callback, with the command's wait(2) status.
    std::function<void(const absl::StatusOr<int>&)> on_done;
  };

  // `environment` outlives the client.
  ExecClient(io::Environment& environment, Options options,
             Callbacks callbacks);

  // Empty `bytes` are end-of-file. False: wait for on_writable.
  bool Write(absl::string_view bytes);
  // While output is paused, the command blocks once the buffers are full.
  void PauseOutput(bool paused);
  void Resize(io::WindowSize size);
  // Shows the agent a newer ticket, without which it would end the command.
  void Prolong(std::string authorization);

 private:
  void OnHead(const http::Response& head);
  void OnData(absl::string_view bytes);
  void OnClosed(const absl::Status& end);
  void OnInputWritable();
  void WatchSilence();
  void Finish(const absl::StatusOr<int>& result);

  io::Environment& environment_;
  Options options_;
  const Callbacks callbacks_;
  const mesos::v1::ContainerID id_;
  const std::string agent_name_;
  std::unique_ptr<http::ClientConnection> connection_;
  std::optional<http::ClientConnection> prolongation_;
  std::unique_ptr<InputUpload> input_;
  http::Response response_;  // With a body only if it is a refusal.
  http::RecordDecoder decoder_;
  io::Timer silence_;
  io::Timer end_of_input_;
  bool paused_ = false;
};

}  // namespace quorate::exec

#endif  // QUORATE_CORE_PROTOCOL_EXEC_EXEC_CLIENT_H_
