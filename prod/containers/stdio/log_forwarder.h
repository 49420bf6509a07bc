// Sends the lines of a container's output to syslog or journald.
//
// A thread does the sending, so a log daemon that is slow, dead or hard to
// resolve never holds up the caller. Lines wait in a bounded queue while the
// thread reconnects, and are dropped when the queue is full.

#ifndef QUORATE_PROD_CONTAINERS_STDIO_LOG_FORWARDER_H_
#define QUORATE_PROD_CONTAINERS_STDIO_LOG_FORWARDER_H_

#include <array>
#include <chrono>
#include <cstddef>
#include <memory>
#include <string>

#include "absl/strings/string_view.h"
#include "prod/containers/stdio/log_daemon.h"

namespace quorate::prod {

class LogForwarder {
 public:
  static constexpr size_t kMaxQueuedBytes = 4 << 20;
  // A longer line becomes several messages, as in Docker. Syslog has a lower
  // limit.
  static constexpr size_t kMaxLineBytes = 16 << 10;
  static constexpr std::chrono::seconds kFlushTimeout{2};

  explicit LogForwarder(LogDaemon daemon);
  // Drops the queue. The thread ends when its current system call returns.
  ~LogForwarder();

  // Takes output of the error stream or of the standard output. Never blocks.
  void Add(bool error_stream, absl::string_view bytes);

  // Sends unfinished lines, and waits up to kFlushTimeout for the queue.
  void Flush();

  // A sentence on the lines that were dropped since the last call, or empty.
  // Until Flush, there is at most one a minute.
  std::string TakeLossReport();

 private:
  struct Queue;

  static void SendAll(const std::shared_ptr<Queue>& queue);
  void EndLine(bool error_stream);

  const std::shared_ptr<Queue> queue_;
  std::array<std::string, 2> lines_;  // The unfinished line of each stream.
  std::chrono::steady_clock::time_point next_report_;
};

}  // namespace quorate::prod

#endif  // QUORATE_PROD_CONTAINERS_STDIO_LOG_FORWARDER_H_
