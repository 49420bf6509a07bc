// ATTACH_CONTAINER_OUTPUT for a container whose output goes to its sandbox:
// streams what is appended to stdout and stderr from now on.

#ifndef QUORATE_CORE_AGENT_NESTED_LOG_FOLLOWER_H_
#define QUORATE_CORE_AGENT_NESTED_LOG_FOLLOWER_H_

#include <array>
#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "core/agent/nested/output_stream.h"
#include "core/base/files/files.h"

namespace quorate::agent {

class LogFollower {
 public:
  static constexpr io::Duration kPollInterval = std::chrono::milliseconds(25);

  struct Callbacks {
    std::function<bool()> container_ended;
    // The response has ended. May destroy the follower.
    std::function<void()> on_finished;
  };

  // `sandbox` is attached to `files`, which outlives the follower.
  LogFollower(io::Clock& clock, files::Files& files, std::string sandbox,
              OutputFormat format, http::Responder responder,
              Callbacks callbacks);

 private:
  void StartRound();
  void Read(size_t file);
  void OnRead(size_t file, const absl::StatusOr<files::Content>& content);
  void EndRound();

  io::Clock& clock_;
  files::Files& files_;
  const std::string sandbox_;
  const OutputFormat format_;
  const Callbacks callbacks_;
  // Answered after the first round, which finds the ends of the files.
  http::Responder responder_;
  std::unique_ptr<OutputStream> output_;
  std::array<std::optional<uint64_t>, 2> offsets_;
  bool last_round_ = false;  // The container had ended when the round began.
  bool progressed_ = false;  // In this round.
  io::Timer timer_;
  // Callbacks of `files_` may outlive the follower.
  const std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
};

}  // namespace quorate::agent

#endif  // QUORATE_CORE_AGENT_NESTED_LOG_FOLLOWER_H_
