#include "prod/cmd/mesos/exec_command.h"

#include <poll.h>
#include <sys/ioctl.h>
#include <sys/wait.h>
#include <termios.h>
#include <unistd.h>

#include <cerrno>
#include <csignal>
#include <cstdint>
#include <cstdlib>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "core/api/nested_calls.h"
#include "core/cli/tasks/exec_client.h"
#include "core/cli/workloads/line_splitter.h"
#include "core/cli/workloads/task_selection.h"
#include "core/client/refusal.h"
#include "core/marathon/json/object.h"
#include "io/status_macros.h"
#include "prod/cmd/mesos/agent_login.h"
#include "prod/cmd/mesos/cluster_commands.h"
#include "prod/cmd/mesos/names.h"
#include "prod/runtime/posix.h"

namespace quorate::prod {
namespace {

constexpr char kExecUsage[] =
    R"(usage: mesos exec [flags] NAME COMMAND [ARGUMENT...]

Runs COMMAND inside a task, or a running instance of an app, a pod or a job, as
the task's user and with its environment. The exit status is that of COMMAND,
128 + N if signal N ended it, or 125 if it could not be run. Flags go before
NAME. With --json, each line of the output is an object.

  -i, --interactive passes standard input to the command
  -t, --tty         gives the command a terminal
  --container=NAME  the container of a pod
  --framework=ID    the framework of the task, by id or name
)";

constexpr int kExecError = 125;
constexpr int kSignalBase = 128;

io::WindowSize TerminalSize() {
  for (const int fd : {STDOUT_FILENO, STDIN_FILENO}) {
    winsize size = {};
    if (ioctl(fd, TIOCGWINSZ, &size) == 0 && size.ws_row > 0) {
      return {.rows = size.ws_row, .columns = size.ws_col};
    }
  }
  return {.rows = 24, .columns = 80};
}

// Returns an empty string at the end of the input.
absl::StatusOr<std::string> ReadStandardInput() {
  std::string input(64 << 10, '\0');
  ssize_t count = 0;
  while ((count = read(STDIN_FILENO, input.data(), input.size())) < 0) {
    if (errno != EAGAIN && errno != EINTR) {
      return ErrnoStatus(errno, "standard input");
    }
    // The shell may have left the stream non-blocking.
    pollfd wanted = {.fd = STDIN_FILENO, .events = POLLIN};
    poll(&wanted, 1, -1);
  }
  input.resize(static_cast<size_t>(count));
  return input;
}

absl::StatusOr<cli::FoundTask> Locate(const cli::TaskSummary& task,
                                      const AgentLogin& login) {
  if (task.location) return *task.location;
  if (!login.answer()) {
    return absl::UnavailableError(
        "the task's agent is not registered with the leading master");
  }
  const auto agent = io::ParseEndpoint(login.answer()->agent);
  if (!agent.ok()) return agent.status();
  cli::FoundTask found{.agent = *agent};
  const std::vector<std::string> ids =
      absl::StrSplit(login.answer()->container, '.');
  found.container.set_value(ids.front());
  for (size_t i = 1; i < ids.size(); ++i)
    found.container = api::ChildId(found.container, ids[i]);
  return found;
}

class ExecCommand {
 public:
  explicit ExecCommand(Session& session) : session_(session) {
    session.AddFlag(&interactive_, "interactive");
    session.AddFlag(&tty_, "tty");
    session.AddFlag(&container_, "container");
    session.AddFlag(&query_.framework, "framework");
    session.set_error_code(kExecError);
    session.loop().HandleSignals({SIGWINCH, SIGINT, SIGTERM, SIGHUP},
                                 [this](int signal) { OnSignal(signal); });
    const auto words =
        session.Parse({kExecUsage, 2, SIZE_MAX, /*flags_first=*/true});
    if (words[1].starts_with("-")) session.FailUsage("flags go before NAME");
    query_.task = words[0];
    command_.assign(words.begin() + 1, words.end());
  }

  [[noreturn]] void Run() {
    const cli::TaskSummary task = ChooseTask();
    const int status = session_.Check(RunIn(task));
    const int code = WIFEXITED(status) ? WEXITSTATUS(status)
                                       : kSignalBase + WTERMSIG(status);
    if (session_.json()) {
      PrintAsJson("stdout", lines_[0].Flush());
      PrintAsJson("stderr", lines_[1].Flush());
      session_.Print(marathon::ObjectText([&](marathon::ObjectWriter& out) {
        out.Put("task", task.id).Put("exitStatus", code);
      }));
    }
    session_.Exit(code);
  }

 private:
  absl::StatusOr<int> RunIn(const cli::TaskSummary& task) {
    AgentLogin login(
        session_,
        absl::StrCat("/tickets/exec?task_id=", http::PercentEncode(task.id),
                     "&framework_id=",
                     task.location
                         ? http::PercentEncode(
                               task.location->task.framework_id().value())
                         : ""));
    RETURN_IF_ERROR(login.Renew());
    const cli::FoundTask location = session_.Check(Locate(task, login));
    const char* term = std::getenv("TERM");
    if (tty_ && interactive_) MakeTerminalRaw();
    client_.emplace(
        session_.environment(),
        cli::ExecClient::Options{
            .agent = location.agent,
            .parent = location.container,
            .arguments = command_,
            .interactive = interactive_,
            .terminal = tty_ ? std::optional(TerminalSize()) : std::nullopt,
            .term = term != nullptr ? term : "xterm",
            .timeout = session_.timeout(),
            .authorization = login.authorization()},
        cli::ExecClient::Callbacks{
            .on_output = [this](auto to, auto bytes) { OnOutput(to, bytes); },
            .on_writable = [this] { ReadInput(); },
            .on_done =
                [this](const auto& end) {
                  if (!result_) result_ = end;
                }});
    while (!result_) {
      session_.loop().RunOnce();
      if (!login.due()) continue;
      // The last ticket outlasts a failover of the masters.
      if (absl::Status renewed = login.Renew(); client::IsDenied(renewed))
        return renewed;
      client_->Prolong(login.authorization());
    }
    return *result_;
  }

  // The masters hide a team's task if others have the same user.
  absl::StatusOr<cli::Selection> Select() {
    auto selection =
        SelectAtMasters(session_, session_.Check(FetchState(session_)), query_);
    if (!absl::IsNotFound(selection.status()) || !query_.framework.empty() ||
        session_.authorization().empty()) {
      return selection;
    }
    const auto known = SelectAtFrameworks(session_, query_.task);
    return known.ok() && !known->tasks.empty() ? known : selection;
  }

  cli::TaskSummary ChooseTask() {
    cli::Selection selection = session_.Check(Select());
    if (!container_.empty()) {
      std::erase_if(selection.tasks, [this](const cli::TaskSummary& task) {
        return cli::OriginOf(task.id).container != container_;
      });
      if (selection.tasks.empty()) {
        session_.Fail(
            absl::StrCat(query_.task, " has no container '", container_, "'"));
      }
    }
    cli::TaskSummary task = session_.Check(cli::TaskToEnter(selection));
    // A script reads the command's own standard error.
    if (task.id != query_.task && isatty(STDERR_FILENO) != 0) {
      session_.Note(task.Sentence());
    }
    return task;
  }

  // Every key, Ctrl-C too, then goes to the remote terminal.
  void MakeTerminalRaw() {
    termios settings;
    if (tcgetattr(STDIN_FILENO, &settings) != 0) return;  // Not a terminal.
    session_.set_cleanup(
        [settings] { tcsetattr(STDIN_FILENO, TCSADRAIN, &settings); });
    cfmakeraw(&settings);
    tcsetattr(STDIN_FILENO, TCSANOW, &settings);
  }

  // On a thread, because epoll cannot watch regular files.
  void ReadInput() {
    if (std::exchange(reading_, true)) return;
    if (work_queue_ == nullptr) {
      work_queue_ = session_.environment().NewWorkQueue("stdin");
    }
    work_queue_->Run([this] { input_ = ReadStandardInput(); },
                     [this] {
                       const std::string input = session_.Check(input_);
                       const bool has_room = client_->Write(input);
                       if (input.empty()) return;
                       reading_ = false;
                       if (has_room) ReadInput();
                     });
  }

  void OnOutput(io::Stdio::Stream stream, absl::string_view bytes) {
    const bool is_out = stream == io::Stdio::Stream::kOut;
    if (!session_.json()) {
      return session_.Write(is_out ? STDOUT_FILENO : STDERR_FILENO, bytes);
    }
    PrintAsJson(is_out ? "stdout" : "stderr",
                lines_[is_out ? 0 : 1].Feed(bytes));
  }

  void PrintAsJson(const char* stream, const std::vector<std::string>& lines) {
    for (const std::string& line : lines) {
      session_.Print(marathon::ObjectText([&](marathon::ObjectWriter& out) {
        out.Put("stream", stream).Put("line", line);
      }));
    }
  }

  void OnSignal(int signal) {
    if (signal != SIGWINCH) session_.Exit(kSignalBase + signal);
    if (client_ && tty_) client_->Resize(TerminalSize());
  }

  Session& session_;
  cli::TaskQuery query_;
  std::string container_;
  bool interactive_ = false;
  bool tty_ = false;
  std::vector<std::string> command_;

  std::optional<cli::ExecClient> client_;
  std::optional<absl::StatusOr<int>> result_;
  cli::LineSplitter lines_[2];  // Of stdout and stderr.
  std::unique_ptr<io::WorkQueue> work_queue_;
  bool reading_ = false;  // A read is under way, or the input has ended.
  absl::StatusOr<std::string> input_;
};

}  // namespace

void Exec(Session& session) { ExecCommand(session).Run(); }

}  // namespace quorate::prod
