#include "prod/cmd/mesos/task_commands.h"

#include <poll.h>
#include <sys/ioctl.h>
#include <sys/wait.h>
#include <termios.h>
#include <unistd.h>

#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <map>
#include <memory>
#include <optional>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/base/version.h"
#include "core/cli/tasks/exec_client.h"
#include "core/cli/tasks/log_reader.h"
#include "core/cli/tasks/task_lookup.h"
#include "core/flags/flags.h"
#include "prod/environment.h"
#include "prod/event_loop.h"
#include "prod/options/common.h"
#include "prod/program.h"
#include "prod/runtime/posix.h"
#include "prod/security/secret_files.h"

namespace quorate::prod {
namespace {

constexpr char kLogsUsage[] = R"(usage: mesos logs [flags] TASK

Copies the task's stdout and stderr to standard output and standard error.

  -f, --follow      go on until the task has ended
  --tail=LINES      begin with the last LINES lines of each file
)";

constexpr char kExecUsage[] =
    R"(usage: mesos exec [flags] TASK COMMAND [ARGUMENT...]

Runs COMMAND inside the task's container, as the task's user and with its
environment. The exit status is that of COMMAND, 128 + N if signal N ended it,
or 125 if it could not be run. Flags go before TASK.

  -i, --interactive pass standard input to the command
  -t, --tty         give the command a terminal
)";

constexpr char kCommonUsage[] =
    R"(  --framework=ID    the task's framework, by id or name
  --master=WHERE    the masters, or MESOS_MASTER; see 'mesos --help'
  --credential=FILE your principal and secret, or MESOS_CREDENTIAL
  --timeout=TIME    for each server to answer (5secs)

TASK is a task id, or the beginning of one.
)";

constexpr int kTaskUsageError = 2;
constexpr int kExecError = 125;
constexpr int kSignalBase = 128;
constexpr size_t kInputBytes = 64 << 10;

struct CommandLine {
  bool exec = false;
  std::string master = "127.0.0.1:5050";
  flags::Duration timeout = std::chrono::seconds(5);
  cli::TaskQuery query;
  bool follow = false;
  std::optional<uint64_t> tail;
  bool interactive = false;
  bool tty = false;
  std::vector<std::string> command;
};

[[noreturn]] void FailTaskUsage(const CommandLine& line,
                                absl::string_view text) {
  std::fprintf(stderr, "mesos: %s\nTry 'mesos %s --help'.\n",
               std::string(text).c_str(), line.exec ? "exec" : "logs");
  std::_Exit(kTaskUsageError);
}

// Returns the flags in their long form, and fills in the task and the command.
std::vector<std::string> TakeWords(const std::vector<std::string>& arguments,
                                   CommandLine* line) {
  const std::map<char, std::string> short_flags = {{'f', "--follow"},
                                                   {'h', "--help"},
                                                   {'i', "--interactive"},
                                                   {'t', "--tty"}};
  std::vector<std::string> flags;
  std::vector<std::string> words;
  bool only_words = false;
  for (const std::string& argument : arguments) {
    if (argument == "--" && words.size() <= 1) {
      only_words = true;
    } else if (only_words || !absl::StartsWith(argument, "-")) {
      words.push_back(argument);
      only_words = only_words || line->exec;
    } else if (absl::StartsWith(argument, "--")) {
      flags.push_back(argument);
    } else {
      for (const char letter : argument.substr(1)) {
        const auto it = short_flags.find(letter);
        if (it == short_flags.end()) {
          FailTaskUsage(*line,
                        absl::StrCat("unknown flag in '", argument, "'"));
        }
        flags.push_back(it->second);
      }
    }
  }
  if (words.empty()) return flags;
  line->query.task = words.front();
  line->command = {words.begin() + 1, words.end()};
  return flags;
}

CommandLine Parse(bool exec, const std::vector<std::string>& arguments) {
  CommandLine line{.exec = exec};
  flags::FlagSet flags({.name = "mesos", .version = kVersion});
  flags.Add(&line.master, "master", "");
  flags.Add(&line.timeout, "timeout", "");
  flags.Add(&line.query.framework, "framework", "");
  std::optional<std::string> credential;
  flags.Add(&credential, "credential", "");
  if (exec) {
    flags.Add(&line.interactive, "interactive", "");
    flags.Add(&line.tty, "tty", "");
  } else {
    flags.Add(&line.follow, "follow", "");
    flags.Add(&line.tail, "tail", "");
  }
  std::map<std::string, std::string> variables = EnvironmentVariables();
  std::erase_if(variables, [](auto& v) {
    return !absl::EqualsIgnoreCase(v.first, "MESOS_MASTER");
  });
  const absl::Status loaded = flags.Load(
      {.arguments = TakeWords(arguments, &line), .environment = variables});
  if (!loaded.ok()) FailTaskUsage(line, loaded.message());
  if (flags.help_requested()) {
    std::printf("%s%s", exec ? kExecUsage : kLogsUsage, kCommonUsage);
    std::_Exit(std::fflush(stdout) == 0 ? io::kExitOk : io::kExitFailure);
  }
  if (line.query.task.empty()) FailTaskUsage(line, "TASK is missing");
  if (exec && line.command.empty()) FailTaskUsage(line, "COMMAND is missing");
  if (exec && absl::StartsWith(line.command.front(), "-")) {
    FailTaskUsage(line, "flags go before TASK");
  }
  if (!exec && !line.command.empty()) FailTaskUsage(line, "give only one TASK");
  if (line.timeout <= io::Duration::zero()) {
    FailTaskUsage(line, "--timeout must be more than 0");
  }
  const auto authorization = ClientAuthorization(credential);
  if (!authorization.ok())
    FailTaskUsage(line, authorization.status().message());
  line.query.authorization = *authorization;
  return line;
}

io::WindowSize TerminalSize() {
  for (const int fd : {STDOUT_FILENO, STDIN_FILENO}) {
    winsize size = {};
    if (ioctl(fd, TIOCGWINSZ, &size) == 0 && size.ws_row > 0) {
      return {.rows = size.ws_row, .columns = size.ws_col};
    }
  }
  return {.rows = 24, .columns = 80};
}

// Repeats `call` on `fd` until it does not fail for want of waiting: the shell
// may have left a standard stream non-blocking.
template <typename Call>
ssize_t Blocking(int fd, int16_t events, Call call) {
  ssize_t n = 0;
  while ((n = Retry(call)) < 0 && errno == EAGAIN) {
    pollfd wanted = {.fd = fd, .events = events};
    poll(&wanted, 1, -1);
  }
  return n;
}

class TaskCommand {
 public:
  explicit TaskCommand(CommandLine line)
      : line_(std::move(line)), environment_(&loop_, {}) {}

  [[noreturn]] void Run() {
    loop_.HandleSignals({SIGWINCH, SIGINT, SIGTERM, SIGHUP},
                        [this](int signal) { OnSignal(signal); });
    const auto masters = options::ResolveMasters(line_.master, line_.timeout);
    if (!masters.ok()) {
      Fail(absl::StrCat("--master: ", masters.status().message()));
    }
    const cli::TaskLookup lookup(
        environment_, *masters, line_.timeout, line_.query,
        [this](const absl::StatusOr<cli::FoundTask>& found) {
          if (!found.ok()) Fail(found.status().message());
          line_.exec ? Exec(*found) : ReadLogs(*found);
        });
    environment_.Run();
  }

 private:
  void ReadLogs(const cli::FoundTask& found) {
    logs_ = std::make_unique<cli::LogReader>(
        environment_, found,
        cli::LogReader::Options{line_.follow, line_.tail, line_.timeout,
                                line_.query.authorization},
        cli::LogReader::Callbacks{
            .on_output = [this](auto to, auto bytes) { Print(to, bytes); },
            .on_done =
                [this](const absl::Status& status) {
                  status.ok() ? End(io::kExitOk) : Fail(status.message());
                }});
  }

  void Exec(const cli::FoundTask& found) {
    const mesos::v1::TaskState state = found.task.state();
    if (state != mesos::v1::TASK_RUNNING && state != mesos::v1::TASK_KILLING) {
      Fail(absl::StrCat("the task is ", TaskState_Name(state),
                        ", not TASK_RUNNING"));
    }
    const char* term = std::getenv("TERM");
    exec_ = std::make_unique<cli::ExecClient>(
        environment_,
        cli::ExecClient::Options{.agent = found.agent,
                                 .parent = found.container,
                                 .arguments = line_.command,
                                 .interactive = line_.interactive,
                                 .terminal = line_.tty
                                                 ? std::optional(TerminalSize())
                                                 : std::nullopt,
                                 .term = term != nullptr ? term : "xterm",
                                 .timeout = line_.timeout,
                                 .authorization = line_.query.authorization},
        cli::ExecClient::Callbacks{
            .on_output = [this](auto to, auto bytes) { Print(to, bytes); },
            .on_writable = [this] { ReadInput(); },
            .on_done = [this](const auto& status) { OnExecDone(status); }});
    if (line_.tty && line_.interactive) MakeTerminalRaw();
  }

  [[noreturn]] void OnExecDone(const absl::StatusOr<int>& status) {
    if (!status.ok()) Fail(status.status().message());
    End(WIFEXITED(*status) ? WEXITSTATUS(*status)
                           : kSignalBase + WTERMSIG(*status));
  }

  // Every key, Ctrl-C too, then goes to the remote terminal.
  void MakeTerminalRaw() {
    termios settings;
    if (tcgetattr(STDIN_FILENO, &settings) != 0) return;  // Not a terminal.
    saved_terminal_ = settings;
    cfmakeraw(&settings);
    tcsetattr(STDIN_FILENO, TCSANOW, &settings);
  }

  // On a thread, because epoll cannot watch regular files.
  void ReadInput() {
    if (std::exchange(reading_, true)) return;
    if (work_queue_ == nullptr)
      work_queue_ = environment_.NewWorkQueue("stdin");
    work_queue_->Run(
        [this] {
          input_.resize(kInputBytes);
          const ssize_t n = Blocking(STDIN_FILENO, POLLIN, [this] {
            return read(STDIN_FILENO, input_.data(), input_.size());
          });
          input_error_ = n < 0 ? errno : 0;
          input_.resize(n < 0 ? 0 : static_cast<size_t>(n));
        },
        [this] {
          if (input_error_ != 0) {
            Fail(ErrnoStatus(input_error_, "standard input").message());
          }
          const bool room = exec_->Write(input_);
          if (input_.empty()) return;
          reading_ = false;
          if (room) ReadInput();
        });
  }

  void Print(io::Stdio::Stream stream, absl::string_view bytes) {
    const int fd =
        stream == io::Stdio::Stream::kOut ? STDOUT_FILENO : STDERR_FILENO;
    while (!bytes.empty()) {
      const ssize_t n = Blocking(
          fd, POLLOUT, [&] { return write(fd, bytes.data(), bytes.size()); });
      if (n < 0 && errno == EPIPE) End(kSignalBase + SIGPIPE);
      if (n < 0) Fail(ErrnoStatus(errno, "cannot write the output").message());
      bytes.remove_prefix(static_cast<size_t>(n));
    }
  }

  void OnSignal(int signal) {
    if (signal != SIGWINCH) End(kSignalBase + signal);
    if (exec_ != nullptr && line_.tty) exec_->Resize(TerminalSize());
  }

  void RestoreTerminal() const {
    if (saved_terminal_) tcsetattr(STDIN_FILENO, TCSADRAIN, &*saved_terminal_);
  }

  [[noreturn]] void End(int code) const {
    RestoreTerminal();
    std::_Exit(code);
  }

  [[noreturn]] void Fail(absl::string_view message) const {
    RestoreTerminal();
    std::fprintf(stderr, "mesos: %s\n", std::string(message).c_str());
    std::_Exit(line_.exec ? kExecError : io::kExitFailure);
  }

  const CommandLine line_;
  EventLoop loop_;
  Environment environment_;
  std::unique_ptr<cli::LogReader> logs_;
  std::unique_ptr<cli::ExecClient> exec_;
  std::optional<termios> saved_terminal_;
  std::unique_ptr<io::WorkQueue> work_queue_;
  bool reading_ = false;  // A read is under way, or the input has ended.
  std::string input_;
  int input_error_ = 0;
};

}  // namespace

void RunTaskCommand(const std::string& command,
                    const std::vector<std::string>& arguments) {
  CommandLine line = Parse(command == "exec", arguments);
  InitLogging("mesos", {.logging_level = "ERROR"});
  TaskCommand(std::move(line)).Run();
}

}  // namespace quorate::prod
