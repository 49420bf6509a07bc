#include "prod/containers/stdio/log_relay.h"

#include <fcntl.h>
#include <poll.h>
#include <unistd.h>

#include <array>

#include "absl/strings/str_cat.h"
#include "prod/containers/stdio/log_forwarder.h"
#include "prod/platform/runtime/posix.h"

namespace quorate::prod {
namespace {

constexpr size_t kReadBytes = 64 << 10;

// Reads a descriptor in two steps. A pipe keeps its bytes until the second.
class PeekingReader {
 public:
  PeekingReader() {
    int ends[2];
    if (pipe2(ends, O_CLOEXEC) != 0) return;
    copy_out_.reset(ends[0]);
    copy_in_.reset(ends[1]);
  }

  // Returns as read(2) does.
  ssize_t Peek(int fd) {
    const ssize_t n = tee(fd, copy_in_.get(), kReadBytes, SPLICE_F_NONBLOCK);
    if (n < 0 && errno == EAGAIN) return n;
    // A terminal cannot be copied, so it is read at once.
    peeked_ = n > 0;
    return read(peeked_ ? copy_out_.get() : fd, buffer_, kReadBytes);
  }
  const char* data() const { return buffer_; }
  void Consume(int fd, size_t size) {
    if (peeked_) (void)!Retry([&] { return read(fd, buffer_, size); });
  }

 private:
  UniqueFd copy_in_;
  UniqueFd copy_out_;
  bool peeked_ = false;
  char buffer_[kReadBytes];  // Not initialized: a quiet task touches one page.
};

}  // namespace

void RelayLogs(int out, int err, const std::string& directory,
               const Rotation& rotation, LogForwarder* forwarder) {
  std::array<pollfd, 2> inputs = {
      {{.fd = out, .events = POLLIN}, {.fd = err, .events = POLLIN}}};
  std::array<LogFile, 2> logs = {LogFile(directory + "/stdout", rotation),
                                 LogFile(directory + "/stderr", rotation)};
  // A silent task has empty files.
  for (const LogFile& log : logs) log.Create();
  const auto report_losses = [&] {
    const std::string report = forwarder->TakeLossReport();
    if (report.empty()) return;
    logs[1].Append(absl::StrCat("\n[", report, "]\n"));
  };
  PeekingReader reader;
  while (inputs[0].fd >= 0 || inputs[1].fd >= 0) {
    if (poll(inputs.data(), inputs.size(), -1) < 0) continue;
    for (size_t i = 0; i < inputs.size(); ++i) {
      if (inputs[i].revents == 0) continue;
      const ssize_t n = reader.Peek(inputs[i].fd);
      if (n < 0 && (errno == EAGAIN || errno == EINTR)) continue;
      if (n <= 0) {
        inputs[i].fd = -1;
        continue;
      }
      const absl::string_view bytes(reader.data(), static_cast<size_t>(n));
      logs[i].Append(bytes);
      if (forwarder != nullptr) {
        forwarder->Add(/*error_stream=*/i == 1, bytes);
        report_losses();
      }
      reader.Consume(inputs[i].fd, bytes.size());
    }
  }
  if (forwarder == nullptr) return;
  forwarder->Flush();
  report_losses();
}

void DiscardLogs(int out) {
  char buffer[kReadBytes];
  for (pollfd input = {.fd = out, .events = POLLIN};;) {
    if (poll(&input, 1, -1) < 0) continue;
    const ssize_t n = read(out, buffer, sizeof(buffer));
    if (n == 0 || (n < 0 && errno != EAGAIN && errno != EINTR)) return;
  }
}

}  // namespace quorate::prod
