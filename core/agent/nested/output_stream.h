// A response that carries a container's output as RecordIO of ProcessIO.

#ifndef QUORATE_CORE_AGENT_NESTED_OUTPUT_STREAM_H_
#define QUORATE_CORE_AGENT_NESTED_OUTPUT_STREAM_H_

#include <chrono>
#include <functional>
#include <memory>

#include "absl/status/statusor.h"
#include "core/base/http/server.h"
#include "core/protocol/api/media.h"
#include "io/clock.h"
#include "io/stdio.h"

namespace quorate::agent {

struct OutputFormat {
  api::MediaType message = api::MediaType::kJson;
  // The client asked for application/recordio. If not, it gets the same bytes
  // under the content type of the messages.
  bool recordio = false;
};

// From Accept and Message-Accept. The error is the text of a 406 response.
absl::StatusOr<OutputFormat> NegotiateOutput(const http::Headers& headers);

// Destruction without Close cuts the connection.
class OutputStream {
 public:
  static constexpr io::Duration kHeartbeatInterval = std::chrono::seconds(30);

  struct Callbacks {
    std::function<void()> on_writable;  // full() may have become false.
    std::function<void()> on_closed;    // The client left. May destroy this.
  };

  // Answers 200.
  OutputStream(io::Clock& clock, OutputFormat format, http::Responder responder,
               Callbacks callbacks);

  void Write(io::Stdio::Stream stream, absl::string_view bytes);
  // The client is behind, and the source should wait for on_writable.
  bool full() const { return full_; }
  void Close();

 private:
  void ScheduleHeartbeat();

  io::Clock& clock_;
  const api::MediaType media_;
  std::unique_ptr<http::Stream> stream_;
  bool full_ = false;
  io::Timer heartbeat_;
};

}  // namespace quorate::agent

#endif  // QUORATE_CORE_AGENT_NESTED_OUTPUT_STREAM_H_
