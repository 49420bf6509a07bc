// Streams the output of a session's container to the client that launched it,
// and to clients that attach later. The slowest client sets the pace.

#ifndef QUORATE_CORE_AGENT_NESTED_SESSION_H_
#define QUORATE_CORE_AGENT_NESTED_SESSION_H_

#include <cstdint>
#include <functional>
#include <map>
#include <memory>

#include "core/agent/launch_steps/console.h"
#include "core/agent/nested/output_stream.h"

namespace quorate::agent {

class Session {
 public:
  struct Callbacks {
    // The client that launched the container has left.
    std::function<void()> on_abandoned;
    // The container has ended and its output was sent. May destroy the session.
    std::function<void()> on_finished;
  };

  // The container of `console` has started. `responder` is of its launch.
  Session(io::Clock& clock, std::shared_ptr<Console> console,
          OutputFormat format, http::Responder responder, Callbacks callbacks);

  // The client gets the output from now on.
  void Attach(OutputFormat format, http::Responder responder);
  size_t clients() const { return clients_.size(); }

  void OnExited();

 private:
  void OnOutput(io::Stdio::Stream stream, absl::string_view bytes);
  void UpdatePause();
  void FinishIfDone();
  void Finish();

  io::Clock& clock_;
  const std::shared_ptr<Console> console_;
  const Callbacks callbacks_;
  // By order of arrival; 0 is the client that launched the container.
  std::map<uint64_t, std::unique_ptr<OutputStream>> clients_;
  uint64_t next_client_ = 0;
  bool exited_ = false;
  bool output_ended_ = false;
  io::Timer linger_;
};

}  // namespace quorate::agent

#endif  // QUORATE_CORE_AGENT_NESTED_SESSION_H_
