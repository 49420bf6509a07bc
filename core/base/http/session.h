// The server's side of one connection. It owns the connection, decides when to
// read from it, and joins three parts, none of which knows the session:
//
//   RequestReader  turns bytes into requests, and adds them to the pipeline
//   Pipeline       sends the responses in order
//   PhaseTimer     limits the time that the peer may take

#ifndef QUORATE_CORE_BASE_HTTP_SESSION_H_
#define QUORATE_CORE_BASE_HTTP_SESSION_H_

#include <functional>
#include <memory>
#include <string>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "core/base/http/phase_timer.h"
#include "core/base/http/pipeline.h"
#include "core/base/http/request_reader.h"
#include "core/base/http/server_context.h"
#include "io/clock.h"
#include "io/network.h"

namespace quorate::http {

class Session final : public io::Connection::Listener,
                      public std::enable_shared_from_this<Session>,
                      private Pipeline::Owner,
                      private PhaseTimer::Owner {
 public:
  // Calls `on_finished` from the event loop when the connection is gone.
  Session(std::shared_ptr<ServerContext> context,
          std::unique_ptr<io::Connection> connection,
          std::function<void()> on_finished);

  void Start(absl::string_view first_bytes);
  // The server goes away: cuts the connection, without callbacks.
  void Stop();

  // The server uses these to choose the connections to shed.
  const std::string& peer_ip() const { return reader_.peer().ip; }
  bool is_idle() const;
  io::Instant idle_since() const { return limits_.idle_since(); }
  bool is_streaming() const { return pipeline_.is_streaming(); }
  bool is_unused() const { return reader_.requests() == 0; }
  bool is_held() const { return reader_.is_held(); }
  bool carries_calls() const { return pipeline_.carries_calls(); }

  void OnData(absl::string_view bytes) override;
  void OnEnd() override;
  void OnWritable() override;
  void OnClosed(const absl::Status& reason) override;

 private:
  using Phase = PhaseTimer::Phase;

  void OnAdvanced() override;
  void CloseWrite() override;
  void Cut() override;
  size_t Progress(Phase phase) const override;
  void OnTimeout(Phase phase) override;

  void Read(absl::string_view input);
  void ReadLater();
  void ReadPaused();
  void Disconnect();
  void Finish();
  Phase CurrentPhase() const;
  void UpdatePhase();

  const std::shared_ptr<ServerContext> context_;
  const std::function<void()> on_finished_;
  std::unique_ptr<io::Connection> connection_;  // Null when cut.
  Pipeline pipeline_;
  RequestReader reader_;
  PhaseTimer limits_;
  bool paused_ = false;   // Input waits for room, or for the next turn.
  bool reading_ = false;  // Inside Read.
  io::Timer next_turn_;   // Resumes reading, or calls Finish.
};

}  // namespace quorate::http

#endif  // QUORATE_CORE_BASE_HTTP_SESSION_H_
