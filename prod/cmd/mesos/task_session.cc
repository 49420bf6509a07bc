#include "prod/cmd/mesos/task_session.h"

#include <poll.h>
#include <sys/ioctl.h>
#include <sys/wait.h>
#include <termios.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <csignal>
#include <cstdlib>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "core/base/text/table.h"
#include "core/cli/commands/cluster_commands.h"
#include "core/cli/commands/host_names.h"
#include "core/cli/commands/names.h"
#include "core/cli/commands/service_names.h"
#include "core/definitions/spec/labels.h"
#include "core/protocol/api/nested_calls.h"
#include "core/protocol/client/refusal.h"
#include "core/protocol/problems/remedies.h"
#include "io/status_macros.h"
#include "prod/cmd/mesos/agent_login.h"
#include "prod/platform/runtime/posix.h"

namespace quorate::prod {
namespace {

constexpr int kSignalBase = 128;
constexpr size_t kMaxUnwrittenBytes = 1 << 20;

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
absl::StatusOr<std::string> ReadPiece(int fd) {
  std::string input(64 << 10, '\0');
  ssize_t count = 0;
  while ((count = read(fd, input.data(), input.size())) < 0) {
    if (errno != EAGAIN && errno != EINTR) {
      return ErrnoStatus(errno, "standard input");
    }
    // The shell may have left the stream non-blocking.
    pollfd wanted = {.fd = fd, .events = POLLIN};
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
  ASSIGN_OR_RETURN(const auto agent, io::ParseEndpoint(login.answer()->agent));
  cli::FoundTask found{.agent = agent};
  const std::vector<std::string> ids =
      absl::StrSplit(login.answer()->container, '.');
  found.container.set_value(ids.front());
  for (size_t i = 1; i < ids.size(); ++i)
    found.container = api::ChildId(found.container, ids[i]);
  return found;
}

// The masters hide a team's task if others have the same user.
absl::StatusOr<cli::Selection> SelectToEnter(Session& session,
                                             const cli::TaskQuery& query) {
  auto selection = cli::commands::SelectAtMasters(
      session, session.Check(cli::commands::FetchState(session)), query);
  if (!absl::IsNotFound(selection.status()) || !query.framework.empty() ||
      session.authorization().empty()) {
    return selection;
  }
  const auto known = cli::commands::SelectAtFrameworks(session, query.task);
  return known.ok() && !known->tasks.empty() ? known : selection;
}

// Leaves only the primary, if the service has one that runs.
void PreferPrimary(Session& session, cli::Selection& selection) {
  const auto has_primary = [](const cli::TaskSummary& task) {
    return !task.location ||
           std::ranges::any_of(task.location->task.labels().labels(),
                               [](const mesos::v1::Label& label) {
                                 return label.key() ==
                                        marathon::kPrimaryCheckLabel;
                               });
  };
  if (selection.tasks.size() < 2 || !selection.owner.starts_with('/') ||
      std::ranges::none_of(selection.tasks, has_primary) ||
      session.FindMarathon() == nullptr)
    return;
  const auto list = cli::commands::FetchReplicas(session, selection.owner);
  if (!list.ok()) {
    if (absl::IsNotFound(list.status())) return;
    return session.Note(
        absl::StrCat("this may not be the primary: ", list.status().message()));
  }
  for (const client::AppReplica& replica : list->replicas) {
    const auto task = std::ranges::find(selection.tasks, replica.task_id,
                                        &cli::TaskSummary::id);
    if (!replica.primary || replica.state == "unreachable" ||
        task == selection.tasks.end() || task->state != mesos::v1::TASK_RUNNING)
      continue;
    selection.tasks = {*task};
    return;
  }
}

// Also takes the name of a replica.
cli::Selection SelectByAnyName(Session& session, cli::TaskQuery query) {
  absl::StatusOr<cli::Selection> selection = SelectToEnter(session, query);
  if (selection.ok()) PreferPrimary(session, *selection);
  const auto replica = absl::IsNotFound(selection.status())
                           ? cli::commands::FindReplica(session, query.task)
                           : std::nullopt;
  if (!replica) return session.Check(std::move(selection));
  if (replica->task_id.empty())
    session.Fail(cli::Printable(absl::StrCat(
        replica->name, " has no task; ",
        problems::Advice(problems::Remedy::kExplainApp, replica->service),
        " tells why")));
  query.task = replica->task_id;
  return session.Check(SelectToEnter(session, query));
}

bool IsOnSilentHost(Session& session, const cli::TaskSummary& task) {
  const client::JoinedHost* host = session.FindHost(task.host);
  return host != nullptr && (host->silent || !host->connected);
}

}  // namespace

cli::TaskSummary ChooseTask(Session& session, const cli::TaskQuery& query,
                            const std::string& container) {
  cli::Selection selection = SelectByAnyName(session, query);
  if (!container.empty()) {
    std::erase_if(selection.tasks, [&](const cli::TaskSummary& task) {
      return cli::OriginOf(task.id).container != container;
    });
    if (selection.tasks.empty()) {
      session.Fail(
          absl::StrCat(query.task, " has no container '", container, "'"));
    }
  }
  cli::TaskSummary task = session.Check(cli::TaskToEnter(selection));
  if (selection.tasks.size() > 1 && IsOnSilentHost(session, task)) {
    std::erase_if(selection.tasks, [&](const cli::TaskSummary& each) {
      return IsOnSilentHost(session, each);
    });
    if (const auto other = cli::TaskToEnter(selection); other.ok()) {
      // A script should know this too, since replicas may have their own data.
      session.Note(cli::Printable(absl::StrCat(session.HostName(task.host),
                                               " does not answer; using task ",
                                               other->id)));
      return *other;
    }
  }
  // A script reads the command's own standard error.
  if (task.id != query.task && isatty(STDERR_FILENO) != 0) {
    session.Note(cli::commands::TaskSentence(session, task));
  }
  return task;
}

TaskSession::TaskSession(Session& session) : session_(session) {
  session.loop().HandleSignals({SIGWINCH, SIGINT, SIGTERM, SIGHUP},
                               [this](int signal) { OnSignal(signal); });
}

absl::StatusOr<int> TaskSession::Run(const cli::TaskSummary& task,
                                     const launch_spec::ExecRequest& request,
                                     Streams streams) {
  streams_ = std::move(streams);
  result_.reset();
  abandoned_ = std::make_shared<std::atomic<bool>>(false);
  AgentLogin login(
      session_,
      absl::StrCat(
          "/tickets/exec?task_id=", http::PercentEncode(task.id),
          "&framework_id=",
          task.location
              ? http::PercentEncode(task.location->task.framework_id().value())
              : ""));
  RETURN_IF_ERROR(login.Renew());
  const cli::FoundTask location = session_.Check(Locate(task, login));
  const char* term = std::getenv("TERM");
  if (streams_.tty && streams_.input >= 0) MakeTerminalRaw();
  client_.emplace(
      session_.environment(),
      exec::ExecClient::Options{.agent = location.agent,
                                .parent = location.container,
                                .arguments = launch_spec::EncodeExec(request),
                                .interactive = streams_.input >= 0,
                                .terminal = streams_.tty
                                                ? std::optional(TerminalSize())
                                                : std::nullopt,
                                .term = term != nullptr ? term : "xterm",
                                .timeout = session_.timeout(),
                                .authorization = login.authorization()},
      exec::ExecClient::Callbacks{
          .on_output = [this](auto to, auto bytes) { OnOutput(to, bytes); },
          .on_writable = [this] { ReadInput(); },
          .on_done = [this](const auto& end) { End(end); }});
  while (!result_ || (unwritten_ > 0 && !*abandoned_)) {
    session_.loop().RunOnce();
    if (result_ || !login.due()) continue;
    // The last ticket outlasts a failover of the masters.
    if (const absl::Status renewed = login.Renew(); client::IsDenied(renewed))
      End(renewed);
    client_->Prolong(login.authorization());
  }
  client_.reset();
  streams_.input = -1;
  return *result_;
}

void TaskSession::End(const absl::StatusOr<int>& wait_status) {
  if (result_) return;
  result_ = wait_status;
  if (!wait_status.ok()) return;
  result_ = WIFEXITED(*wait_status) ? WEXITSTATUS(*wait_status)
                                    : kSignalBase + WTERMSIG(*wait_status);
}

// Every key, Ctrl-C too, then goes to the remote terminal.
void TaskSession::MakeTerminalRaw() {
  termios settings;
  if (tcgetattr(STDIN_FILENO, &settings) != 0) return;  // Not a terminal.
  session_.set_cleanup(
      [settings] { tcsetattr(STDIN_FILENO, TCSADRAIN, &settings); });
  cfmakeraw(&settings);
  tcsetattr(STDIN_FILENO, TCSANOW, &settings);
}

// On a thread, because epoll cannot watch regular files.
void TaskSession::ReadInput() {
  if (streams_.input < 0 || std::exchange(reading_, true)) return;
  if (work_queue_ == nullptr) {
    work_queue_ = session_.environment().NewWorkQueue("stdin");
  }
  work_queue_->Run([this, fd = streams_.input] { input_ = ReadPiece(fd); },
                   [this] {
                     if (streams_.input < 0) return;
                     if (!input_.ok()) return End(input_.status());
                     streams_.on_copied(input_->size());
                     const bool has_room = client_->Write(*input_);
                     if (input_->empty()) streams_.input = -1;
                     reading_ = false;
                     if (has_room) ReadInput();
                   });
}

void TaskSession::OnOutput(io::Stdio::Stream stream, absl::string_view bytes) {
  if (streams_.on_output) return streams_.on_output(stream, bytes);
  if (stream == io::Stdio::Stream::kErr) return Write(STDERR_FILENO, bytes);
  streams_.on_copied(bytes.size());
  Write(streams_.output, bytes);
}

// On a thread, because the event loop must go on renewing tickets and leases.
void TaskSession::Write(int fd, absl::string_view bytes) {
  if (bytes.empty()) return;
  if (output_queue_ == nullptr)
    output_queue_ = session_.environment().NewWorkQueue("stdout");
  unwritten_ += bytes.size();
  if (unwritten_ > kMaxUnwrittenBytes) client_->PauseOutput(true);
  const auto written = std::make_shared<absl::Status>();
  output_queue_->Run(
      [this, fd, written, abandoned = abandoned_, text = std::string(bytes)] {
        if (!*abandoned) *written = session_.shell().Write(fd, text);
      },
      [this, fd, written, abandoned = abandoned_, size = bytes.size()] {
        unwritten_ -= size;
        if (*abandoned) return;
        if (written->ok())
          return client_->PauseOutput(unwritten_ > kMaxUnwrittenBytes);
        *abandoned = true;
        result_ = absl::Status(
            written->code(),
            absl::StrCat("cannot write to standard ",
                         fd == STDERR_FILENO ? "error: " : "output: ",
                         written->message()));
      });
}

void TaskSession::OnSignal(int signal) {
  if (signal == SIGWINCH) {
    if (client_ && streams_.tty) client_->Resize(TerminalSize());
  } else if (client_ && !abandoned_->exchange(true)) {
    result_ = kSignalBase + signal;
  } else {
    session_.Exit(kSignalBase + signal);
  }
}

}  // namespace quorate::prod
