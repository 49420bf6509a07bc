#include "prod/containers/stdio/log_forwarder.h"

#include <sys/socket.h>

#include <condition_variable>
#include <cstdint>
#include <deque>
#include <mutex>
#include <thread>
#include <utility>

#include "absl/strings/str_cat.h"
#include "io/status_macros.h"

namespace quorate::prod {
namespace {

constexpr std::chrono::milliseconds kReconnectInterval{500};
constexpr std::chrono::minutes kReportInterval{1};
// rsyslog takes what follows 8,096 bytes for a new message with its own header.
// This leaves room for the host name and the tag.
constexpr size_t kMaxSyslogLineBytes = 7000;

// Connects first if `socket` is closed, and closes it after an error.
absl::Status SendMessage(const LogDaemon& daemon, UniqueFd& socket,
                         absl::string_view message) {
  if (socket && PeerHasClosed(socket)) socket.reset();
  if (!socket) {
    ASSIGN_OR_RETURN(socket, Connect(daemon));
  }
  while (!message.empty()) {
    const ssize_t n = Retry([&] {
      return send(socket.get(), message.data(), message.size(), MSG_NOSIGNAL);
    });
    if (n < 0) {
      const absl::Status failed = ErrnoStatus(errno, daemon.location);
      socket.reset();
      return failed;
    }
    message.remove_prefix(static_cast<size_t>(n));
  }
  return absl::OkStatus();
}

}  // namespace

struct LogForwarder::Queue {
  LogDaemon daemon;  // Does not change.
  std::mutex mutex;
  std::condition_variable changed;
  // The first is being sent, and only the thread removes it.
  std::deque<std::string> messages;
  size_t bytes = 0;
  uint64_t dropped = 0;
  absl::Status status;  // Of the latest attempt.
  bool stopped = false;
};

LogForwarder::LogForwarder(LogDaemon daemon)
    : queue_(std::make_shared<Queue>()) {
  queue_->daemon = std::move(daemon);
  std::thread(SendAll, queue_).detach();
}

LogForwarder::~LogForwarder() {
  const std::lock_guard lock(queue_->mutex);
  queue_->stopped = true;
  queue_->changed.notify_all();
}

void LogForwarder::SendAll(const std::shared_ptr<Queue>& queue) {
  UniqueFd socket;
  std::unique_lock lock(queue->mutex);
  for (;;) {
    queue->changed.wait(
        lock, [&] { return queue->stopped || !queue->messages.empty(); });
    if (queue->stopped) return;
    const std::string& message = queue->messages.front();
    lock.unlock();
    const absl::Status sent = SendMessage(queue->daemon, socket, message);
    lock.lock();
    queue->status = sent;
    if (!sent.ok()) {
      queue->changed.wait_for(lock, kReconnectInterval,
                              [&] { return queue->stopped; });
      continue;
    }
    queue->bytes -= message.size();
    queue->messages.pop_front();
    if (queue->messages.empty()) queue->changed.notify_all();
  }
}

void LogForwarder::Add(bool error_stream, absl::string_view bytes) {
  std::string& line = lines_[error_stream];
  const size_t limit =
      queue_->daemon.journal ? kMaxLineBytes : kMaxSyslogLineBytes;
  for (const char byte : bytes) {
    if (byte == '\n' || line.size() == limit) EndLine(error_stream);
    if (byte != '\n') line.push_back(byte);
  }
}

void LogForwarder::EndLine(bool error_stream) {
  const std::string line = std::exchange(lines_[error_stream], {});
  if (line.empty()) return;
  std::string message = FormatLogMessage(queue_->daemon, error_stream, line);
  const std::lock_guard lock(queue_->mutex);
  if (queue_->bytes + message.size() > kMaxQueuedBytes) {
    ++queue_->dropped;
    return;
  }
  queue_->bytes += message.size();
  queue_->messages.push_back(std::move(message));
  if (queue_->messages.size() == 1) queue_->changed.notify_all();
}

void LogForwarder::Flush() {
  EndLine(false);
  EndLine(true);
  std::unique_lock lock(queue_->mutex);
  queue_->changed.wait_for(lock, kFlushTimeout,
                           [this] { return queue_->messages.empty(); });
  queue_->dropped += queue_->messages.size();
  queue_->stopped = true;
  next_report_ = {};
}

std::string LogForwarder::TakeLossReport() {
  const auto now = std::chrono::steady_clock::now();
  const std::lock_guard lock(queue_->mutex);
  if (queue_->dropped == 0 || now < next_report_) return "";
  next_report_ = now + kReportInterval;
  return absl::StrCat(
      std::exchange(queue_->dropped, 0), " lines were not sent to ",
      queue_->daemon.journal ? "journald" : "syslog", ": ",
      queue_->status.ok() ? "it does not keep up" : queue_->status.message());
}

}  // namespace quorate::prod
