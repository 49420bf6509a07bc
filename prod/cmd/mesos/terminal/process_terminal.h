// The standard streams of this process.

#ifndef QUORATE_PROD_CMD_MESOS_TERMINAL_PROCESS_TERMINAL_H_
#define QUORATE_PROD_CMD_MESOS_TERMINAL_PROCESS_TERMINAL_H_

#include <termios.h>

#include <array>
#include <functional>
#include <optional>
#include <string>

#include "io/terminal.h"
#include "prod/event_loop.h"

namespace quorate::prod {

class ProcessTerminal final : public io::Terminal {
 public:
  // `loop` outlives this object. `streams` stand for the descriptors 0 to 2.
  explicit ProcessTerminal(EventLoop& loop,
                           std::array<int, 3> streams = {0, 1, 2})
      : loop_(loop), streams_(streams) {}

  absl::Status Write(int fd, absl::string_view bytes) override;
  absl::StatusOr<std::string> Read(int fd) override;
  bool IsInputRedirected() override;
  std::string ReadHiddenLine(absl::string_view prompt) override;
  std::optional<io::WindowSize> SizeOf(int fd) override;
  bool IsInForeground() override;
  std::optional<std::string> Ask(absl::string_view question,
                                 io::Duration timeout) override;
  void SetRaw(bool is_raw) override;
  void SetLastWords(const std::string& text) override;
  void HandleSignals(std::function<void(Signal)> handler) override;

 private:
  int Real(int fd) const { return fd <= io::kStderr ? streams_.at(fd) : fd; }

  EventLoop& loop_;
  const std::array<int, 3> streams_;
  std::optional<termios> before_raw_;
};

}  // namespace quorate::prod

#endif  // QUORATE_PROD_CMD_MESOS_TERMINAL_PROCESS_TERMINAL_H_
