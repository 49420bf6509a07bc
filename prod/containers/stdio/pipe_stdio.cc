#include "prod/containers/stdio/pipe_stdio.h"

#include <fcntl.h>
#include <glog/logging.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <termios.h>
#include <unistd.h>

#include <array>
#include <cstdlib>
#include <string>
#include <utility>

#include "io/status_macros.h"
#include "prod/platform/runtime/posix.h"

namespace quorate::prod {
namespace {

constexpr size_t kPipeReadBytes = 64 << 10;

// Indexed by the number of the standard stream. For a terminal, `ours` holds
// two descriptors of the master side and `theirs` one of the other side.
struct Ends {
  std::array<UniqueFd, 3> ours;
  std::array<UniqueFd, 3> theirs;
};

absl::StatusOr<Ends> OpenPipes() {
  Ends ends;
  for (int stream = 0; stream < 3; ++stream) {
    int fds[2];
    if (pipe2(fds, O_CLOEXEC) != 0) return ErrnoStatus(errno, "pipe");
    const int ours = stream == STDIN_FILENO ? 1 : 0;
    ends.ours[stream].reset(fds[ours]);
    ends.theirs[stream].reset(fds[1 - ours]);
    // A container of another user must be able to open /dev/stdout. The pipe
    // has no name, so that this opens it to no other process.
    if (fchmod(fds[0], 0666) != 0 ||
        fcntl(fds[ours], F_SETFL, O_NONBLOCK) != 0) {
      return ErrnoStatus(errno, "pipe");
    }
  }
  return ends;
}

absl::StatusOr<Ends> OpenTerminal() {
  constexpr int kFlags = O_RDWR | O_NOCTTY | O_CLOEXEC;
  Ends ends;
  ends.ours[STDIN_FILENO].reset(posix_openpt(kFlags | O_NONBLOCK));
  const int master = ends.ours[STDIN_FILENO].get();
  if (master < 0 || unlockpt(master) != 0) {
    return ErrnoStatus(errno, "opening a terminal");
  }
  ends.theirs[STDIN_FILENO].reset(ioctl(master, TIOCGPTPEER, kFlags));
  if (!ends.theirs[STDIN_FILENO]) {
    return ErrnoStatus(errno, "opening a terminal");
  }
  ends.ours[STDOUT_FILENO].reset(fcntl(master, F_DUPFD_CLOEXEC, 3));
  if (!ends.ours[STDOUT_FILENO])
    return ErrnoStatus(errno, "opening a terminal");
  return ends;
}

class PipeStdio final : public io::Stdio {
 public:
  PipeStdio(EventLoop* loop, Ends ends, bool terminal)
      : loop_(loop), ends_(std::move(ends)), terminal_(terminal) {}

  std::array<int, 3> container_ends() const override {
    const int in = ends_.theirs[STDIN_FILENO].get();
    if (terminal_) return {in, in, in};
    return {in, ends_.theirs[STDOUT_FILENO].get(),
            ends_.theirs[STDERR_FILENO].get()};
  }

  std::array<int, 2> output_ends() const override {
    return {ends_.ours[STDOUT_FILENO].get(), ends_.ours[STDERR_FILENO].get()};
  }

  void Start(Listener* listener) override {
    listener_ = listener;
    ends_.theirs = {};
    PauseOutput(paused_);
    if (drain_due_ && ends_.ours[STDIN_FILENO]) WatchInput();
  }

  void PauseOutput(bool paused) override {
    paused_ = paused;
    for (const int stream : {STDOUT_FILENO, STDERR_FILENO}) {
      if (paused || listener_ == nullptr || !ends_.ours[stream]) {
        watches_[stream].reset();
      } else if (watches_[stream] == nullptr) {
        watches_[stream] = std::make_unique<FdWatch>(
            loop_, ends_.ours[stream].get(), EPOLLIN,
            [this, stream](uint32_t) { Read(stream); });
      }
    }
  }

  bool Write(absl::string_view bytes) override {
    if (!ends_.ours[STDIN_FILENO] || closing_) return true;
    input_.append(bytes.data(), bytes.size());
    WatchInput();
    if (input_.size() > kHighWaterBytes) drain_due_ = true;
    return !drain_due_;
  }

  void CloseInput() override {
    if (terminal_) {
      constexpr char kEndOfFile = CEOF;
      Write({&kEndOfFile, 1});
      return;
    }
    closing_ = true;
    if (ends_.ours[STDIN_FILENO]) WatchInput();
  }

  void Resize(io::WindowSize size) override {
    if (!terminal_ || !ends_.ours[STDIN_FILENO]) return;
    const winsize window = {.ws_row = size.rows, .ws_col = size.columns};
    PLOG_IF(WARNING,
            ioctl(ends_.ours[STDIN_FILENO].get(), TIOCSWINSZ, &window) != 0)
        << "cannot resize a terminal";
  }

 private:
  void Read(int stream) {
    char buffer[kPipeReadBytes];
    const ssize_t n = Retry(
        [&] { return read(ends_.ours[stream].get(), buffer, sizeof(buffer)); });
    if (n < 0 && errno == EAGAIN) return;
    if (n > 0) {
      return listener_->OnOutput(
          stream == STDOUT_FILENO ? Stream::kOut : Stream::kErr,
          {buffer, static_cast<size_t>(n)});
    }
    // A terminal signals its end with EIO.
    watches_[stream].reset();
    ends_.ours[stream].reset();
    if (ends_.ours[STDOUT_FILENO] || ends_.ours[STDERR_FILENO]) return;
    listener_->OnOutputEnd();
  }

  void WatchInput() {
    if (watches_[STDIN_FILENO] != nullptr) return;
    watches_[STDIN_FILENO] = std::make_unique<FdWatch>(
        loop_, ends_.ours[STDIN_FILENO].get(), EPOLLOUT,
        [this](uint32_t events) { Flush(events); });
  }

  void Flush(uint32_t events) {
    const ssize_t n = Retry([&] {
      return write(ends_.ours[STDIN_FILENO].get(), input_.data(),
                   input_.size());
    });
    const bool hung_up = (events & (EPOLLHUP | EPOLLERR)) != 0;
    if (n < 0 && errno == EAGAIN && !hung_up) return;
    // After an error the container has closed its end: the input is dropped.
    input_.erase(0, n < 0 ? input_.size() : static_cast<size_t>(n));
    if (!input_.empty()) return;
    watches_[STDIN_FILENO].reset();
    if (closing_) ends_.ours[STDIN_FILENO].reset();
    if (listener_ != nullptr && std::exchange(drain_due_, false)) {
      listener_->OnInputDrained();
    }
  }

  EventLoop* const loop_;
  Ends ends_;
  const bool terminal_;
  std::array<std::unique_ptr<FdWatch>, 3>
      watches_;  // One watch for each of `ends_.ours`.
  Listener* listener_ = nullptr;
  bool paused_ = false;
  std::string input_;
  bool drain_due_ = false;  // Write returned false.
  bool closing_ = false;
};

}  // namespace

absl::StatusOr<std::unique_ptr<io::Stdio>> PipeStdioProvider::Open(
    std::optional<io::WindowSize> terminal) {
  ASSIGN_OR_RETURN(Ends ends, terminal ? OpenTerminal() : OpenPipes());
  std::unique_ptr<io::Stdio> stdio =
      std::make_unique<PipeStdio>(loop_, std::move(ends), terminal.has_value());
  if (terminal) stdio->Resize(*terminal);
  return stdio;
}

}  // namespace quorate::prod
