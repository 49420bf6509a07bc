// Runs the contract on pipes, and on a pseudo-terminal that controls this
// process.

#include "prod/cmd/mesos/terminal/process_terminal.h"

#include <fcntl.h>
#include <glog/logging.h>
#include <poll.h>
#include <sys/ioctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <chrono>
#include <csignal>
#include <cstdlib>
#include <thread>

#include "io/contract/terminal.h"
#include "prod/platform/runtime/posix.h"

namespace quorate::prod {
namespace {

using io::contract::TerminalContract;
using io::contract::TerminalUser;

// A session has one controlling terminal, so all tests share it.
int user_side = -1;
int command_side = -1;

void OpenControllingTerminal() {
  user_side = posix_openpt(O_RDWR | O_NOCTTY);
  PCHECK(user_side >= 0 && unlockpt(user_side) == 0);
  command_side = open(ptsname(user_side), O_RDWR);
  PCHECK(ioctl(command_side, TIOCSCTTY, 0) == 0);
}

bool HasInput(int fd, int timeout_ms) {
  pollfd wanted = {.fd = fd, .events = POLLIN};
  return poll(&wanted, 1, timeout_ms) == 1;
}

class RealUser final : public TerminalUser {
 public:
  explicit RealUser(Streams streams) {
    if (streams == Streams::kTerminal) {
      keys_.reset(dup(user_side));
      screen_.reset(dup(user_side));
      input_.reset(dup(command_side));
      output_.reset(dup(command_side));
      PCHECK(tcflush(command_side, TCIOFLUSH) == 0);
      Shown();
      shown_.clear();
      Resize(kInitialSize);
    } else {
      OpenPipe(input_, keys_);
      OpenPipe(screen_, output_);
    }
    terminal_.emplace(loop_,
                      std::array{input_.get(), output_.get(), output_.get()});
  }
  // The next test must not get the signal for its initial size.
  ~RealUser() override {
    sigset_t none;
    sigemptyset(&none);
    sigprocmask(SIG_SETMASK, &none, nullptr);
  }

  io::Terminal& terminal() override { return *terminal_; }
  void Type(const std::string& keys) override {
    PCHECK(write(keys_.get(), keys.data(), keys.size()) == keys.size());
  }
  void AnswerWith(const std::string& line) override {
    typist_ = std::jthread([this, line] {
      if (HasInput(screen_.get(), 60'000)) Type(line);
    });
  }
  // A terminal passes output on later, so this reads up to a mark of its own.
  std::string Shown() override {
    PCHECK(write(output_.get(), "|", 1) == 1);
    for (char byte = 0; read(screen_.get(), &byte, 1) == 1 && byte != '|';) {
      if (byte != '\r') shown_ += byte;
    }
    return shown_;
  }
  void Resize(io::WindowSize size) override {
    const winsize wanted = {.ws_row = size.rows, .ws_col = size.columns};
    PCHECK(ioctl(user_side, TIOCSWINSZ, &wanted) == 0);
  }
  void Leave() override {
    keys_.reset();
    screen_.reset();
  }
  void Await(const std::function<bool()>& done) override {
    const io::Instant deadline = loop_.Now() + std::chrono::minutes(1);
    while (!done() && loop_.Now() < deadline) {
      const io::Timer turn =
          loop_.RunAfter(std::chrono::milliseconds(1), [] {});
      loop_.RunOnce();
    }
  }

 private:
  static void OpenPipe(UniqueFd& reader, UniqueFd& writer) {
    int ends[2];
    PCHECK(pipe(ends) == 0);
    reader.reset(ends[0]);
    writer.reset(ends[1]);
  }

  EventLoop loop_;
  UniqueFd keys_, screen_;  // The user's ends.
  UniqueFd input_, output_;
  std::optional<ProcessTerminal> terminal_;
  std::string shown_;
  std::jthread typist_;
};

std::unique_ptr<TerminalUser> NewRealUser(TerminalUser::Streams streams) {
  return std::make_unique<RealUser>(streams);
}

void RaiseAfterLastWords(sighandler_t inherited) {
  signal(SIGINT, inherited);
  EventLoop loop;
  ProcessTerminal terminal(loop);
  terminal.SetLastWords("an outdated text");
  terminal.SetLastWords("it goes on");
  raise(SIGINT);
  _exit(0);
}

TEST(ProcessTerminalDeathTest, LastWordsDoNotChangeWhatASignalDoes) {
  EXPECT_EXIT(RaiseAfterLastWords(SIG_DFL), testing::KilledBySignal(SIGINT),
              "^it goes on$");
  EXPECT_EXIT(RaiseAfterLastWords(SIG_IGN), testing::ExitedWithCode(0), "^$");
}

INSTANTIATE_TEST_SUITE_P(Prod, TerminalContract, testing::Values(&NewRealUser));

}  // namespace
}  // namespace quorate::prod

// The leader of a process group cannot start a session, so a child runs the
// tests.
int main(int argc, char** argv) {
  if (const pid_t child = fork(); child != 0) {
    int status = 1;
    return child > 0 && waitpid(child, &status, 0) == child && status == 0 ? 0
                                                                           : 1;
  }
  PCHECK(setsid() >= 0);
  quorate::prod::OpenControllingTerminal();
  testing::InitGoogleTest(&argc, argv);
  return RUN_ALL_TESTS();
}
