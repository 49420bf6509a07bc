#include "prod/cmd/mesos/terminal/process_terminal.h"

#include <glog/logging.h>
#include <poll.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <chrono>
#include <csignal>
#include <cstring>
#include <tuple>
#include <utility>

#include "prod/platform/runtime/posix.h"

namespace quorate::prod {
namespace {

using Signal = io::Terminal::Signal;
static_assert(Signal{SIGHUP} == Signal::kHangUp &&
              Signal{SIGINT} == Signal::kInterrupt &&
              Signal{SIGTERM} == Signal::kTerminate &&
              Signal{SIGWINCH} == Signal::kResize);

// Only the main thread takes signals, and it blocks them while it writes this.
struct {
  int fd = -1;
  size_t size = 0;
  char text[4096];
} last_words;

// SA_RESETHAND has restored the default action, which ends the process.
void SayLastWords(int signal) {
  // A reader that has gone or stalls must not change how the process ends.
  pollfd stream = {.fd = last_words.fd, .events = POLLOUT};
  if (poll(&stream, 1, 0) == 1 && stream.revents == POLLOUT)
    std::ignore = write(last_words.fd, last_words.text, last_words.size);
  raise(signal);
}

// The shell may have left a stream non-blocking.
void AwaitStream(int fd, int16_t events) {
  pollfd wanted = {.fd = fd, .events = events};
  poll(&wanted, 1, -1);
}

absl::StatusOr<std::string> ReadAtMost(int fd, size_t size) {
  std::string input(size, '\0');
  ssize_t count = 0;
  while ((count = read(fd, input.data(), input.size())) < 0) {
    if (errno != EAGAIN && errno != EINTR)
      return ErrnoStatus(errno, "standard input");
    AwaitStream(fd, POLLIN);
  }
  input.resize(static_cast<size_t>(count));
  return input;
}

}  // namespace

absl::Status ProcessTerminal::Write(int fd, absl::string_view bytes) {
  while (!bytes.empty()) {
    const ssize_t count = write(Real(fd), bytes.data(), bytes.size());
    if (count >= 0) {
      bytes.remove_prefix(static_cast<size_t>(count));
    } else if (errno == EAGAIN) {
      AwaitStream(Real(fd), POLLOUT);
    } else if (errno == EPIPE) {
      return absl::CancelledError();
    } else if (errno != EINTR) {
      return absl::UnknownError(std::strerror(errno));
    }
  }
  return absl::OkStatus();
}

absl::StatusOr<std::string> ProcessTerminal::Read(int fd) {
  return ReadAtMost(Real(fd), 64 << 10);
}

bool ProcessTerminal::IsInputRedirected() {
  const int fd = Real(io::kStdin);
  struct stat input;
  if (fstat(fd, &input) != 0) return false;
  if (S_ISREG(input.st_mode)) return lseek(fd, 0, SEEK_CUR) == 0;
  return S_ISFIFO(input.st_mode) || S_ISSOCK(input.st_mode);
}

std::string ProcessTerminal::ReadHiddenLine(absl::string_view prompt) {
  const int fd = Real(io::kStdin);
  termios saved = {};
  const bool is_terminal = tcgetattr(fd, &saved) == 0;
  if (is_terminal) {
    termios silent = saved;
    silent.c_lflag = (silent.c_lflag & ~ECHO) | ECHONL;
    tcsetattr(fd, TCSANOW, &silent);
    // The user can still type the line if standard error is closed.
    Write(io::kStderr, prompt).IgnoreError();
  }
  std::string line;
  while (true) {
    const absl::StatusOr<std::string> byte = ReadAtMost(fd, 1);
    if (!byte.ok() || byte->empty() || *byte == "\n") break;
    line += *byte;
  }
  if (is_terminal) tcsetattr(fd, TCSANOW, &saved);
  return line;
}

std::optional<io::WindowSize> ProcessTerminal::SizeOf(int fd) {
  winsize size = {};
  if (ioctl(Real(fd), TIOCGWINSZ, &size) != 0) return std::nullopt;
  return io::WindowSize{.rows = size.ws_row, .columns = size.ws_col};
}

bool ProcessTerminal::IsInForeground() {
  return tcgetpgrp(Real(io::kStderr)) == getpgrp();
}

std::optional<std::string> ProcessTerminal::Ask(absl::string_view question,
                                                io::Duration timeout) {
  const int fd = Real(io::kStderr);
  tcflush(fd, TCIFLUSH);
  pollfd terminal = {.fd = fd, .events = POLLIN};
  if (!Write(io::kStderr, question).ok() ||
      poll(&terminal, 1,
           static_cast<int>(timeout / std::chrono::milliseconds(1))) != 1)
    return std::nullopt;
  const absl::StatusOr<std::string> line = ReadAtMost(fd, 4096);
  return line.ok() && !line->empty() ? std::optional(*line) : std::nullopt;
}

void ProcessTerminal::SetRaw(bool is_raw) {
  const int fd = Real(io::kStdin);
  termios settings;
  if (is_raw && !before_raw_ && tcgetattr(fd, &settings) == 0) {
    before_raw_ = settings;
    cfmakeraw(&settings);
    tcsetattr(fd, TCSANOW, &settings);
  } else if (!is_raw && before_raw_) {
    tcsetattr(fd, TCSADRAIN, &*before_raw_);
    before_raw_.reset();
  }
}

void ProcessTerminal::SetLastWords(const std::string& text) {
  struct sigaction action = {};
  action.sa_handler = SayLastWords;
  action.sa_flags = SA_RESETHAND;
  sigemptyset(&action.sa_mask);
  sigaddset(&action.sa_mask, SIGINT);
  sigaddset(&action.sa_mask, SIGTERM);
  sigset_t before;
  pthread_sigmask(SIG_BLOCK, &action.sa_mask, &before);
  last_words.fd = Real(io::kStderr);
  last_words.size = text.copy(last_words.text, sizeof(last_words.text));
  for (const int signal : {SIGINT, SIGTERM}) {
    // A shell makes its background jobs ignore SIGINT.
    struct sigaction present = {};
    PCHECK(sigaction(signal, nullptr, &present) == 0);
    if (present.sa_handler == SIG_DFL)
      PCHECK(sigaction(signal, &action, nullptr) == 0);
  }
  pthread_sigmask(SIG_SETMASK, &before, nullptr);
}

void ProcessTerminal::HandleSignals(std::function<void(Signal)> handler) {
  loop_.HandleSignals(
      {SIGWINCH, SIGINT, SIGTERM, SIGHUP},
      [handler = std::move(handler)](int signal) { handler(Signal{signal}); });
}

}  // namespace quorate::prod
