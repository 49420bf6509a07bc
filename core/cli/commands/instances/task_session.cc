#include "core/cli/commands/instances/task_session.h"

#include <algorithm>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "core/base/text/table.h"
#include "core/cli/commands/cluster_commands.h"
#include "core/cli/commands/host_names.h"
#include "core/cli/commands/instances/agent_login.h"
#include "core/cli/commands/names.h"
#include "core/cli/commands/service_names.h"
#include "core/definitions/spec/labels.h"
#include "core/protocol/answers/volumes.pb.h"
#include "core/protocol/api/nested_calls.h"
#include "core/protocol/client/refusal.h"
#include "core/protocol/problems/remedies.h"
#include "io/status_macros.h"

namespace quorate::cli::commands {
namespace {

constexpr int kSignalBase = 128;
constexpr size_t kMaxUnwrittenBytes = 1 << 20;

io::WindowSize TerminalSize(io::Terminal& terminal) {
  for (const int fd : {io::kStdout, io::kStdin}) {
    if (const auto size = terminal.SizeOf(fd); size && size->rows > 0)
      return *size;
  }
  return {.rows = 24, .columns = 80};
}

absl::StatusOr<FoundTask> Locate(const TaskSummary& task,
                                 const AgentLogin& login) {
  if (task.location) return *task.location;
  if (!login.answer()) {
    return absl::UnavailableError(
        "the task's agent is not registered with the leading master");
  }
  ASSIGN_OR_RETURN(const auto agent, io::ParseEndpoint(login.answer()->agent));
  FoundTask found{.agent = agent};
  const std::vector<std::string> ids =
      absl::StrSplit(login.answer()->container, '.');
  found.container.set_value(ids.front());
  for (size_t i = 1; i < ids.size(); ++i)
    found.container = api::ChildId(found.container, ids[i]);
  return found;
}

// The masters hide a team's task if others have the same user.
absl::StatusOr<Selection> SelectToEnter(Session& session,
                                        const TaskQuery& query) {
  auto selection =
      SelectAtMasters(session, session.Check(FetchState(session)), query);
  if (!absl::IsNotFound(selection.status()) || !query.framework.empty() ||
      session.authorization().empty()) {
    return selection;
  }
  const auto known = SelectAtFrameworks(session, query.task);
  return known.ok() && !known->tasks.empty() ? known : selection;
}

// Leaves only the primary, if the service has one that runs.
void PreferPrimary(Session& session, Selection& selection) {
  const auto has_primary = [](const TaskSummary& task) {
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
  const auto list = FetchReplicas(session, selection.owner);
  if (!list.ok()) {
    if (absl::IsNotFound(list.status())) return;
    return session.Note(
        absl::StrCat("this may not be the primary: ", list.status().message()));
  }
  for (const answers::Replica& replica : list->replicas()) {
    const auto task =
        std::ranges::find(selection.tasks, replica.task_id(), &TaskSummary::id);
    if (!replica.primary() || replica.state() == "unreachable" ||
        task == selection.tasks.end() || task->state != mesos::v1::TASK_RUNNING)
      continue;
    selection.tasks = {*task};
    return;
  }
}

// Also takes the name of a replica.
Selection SelectByAnyName(Session& session, TaskQuery query) {
  absl::StatusOr<Selection> selection = SelectToEnter(session, query);
  if (selection.ok()) PreferPrimary(session, *selection);
  const auto replica = absl::IsNotFound(selection.status())
                           ? FindReplica(session, query.task)
                           : std::nullopt;
  if (!replica) return session.Check(std::move(selection));
  if (replica->status.task_id().empty())
    session.Fail(Printable(absl::StrCat(
        replica->status.name(), " has no task; ",
        problems::Advice(problems::Remedy::kExplainApp, replica->service),
        " tells why")));
  query.task = replica->status.task_id();
  return session.Check(SelectToEnter(session, query));
}

bool IsOnSilentHost(Session& session, const TaskSummary& task) {
  const client::JoinedHost* host = session.FindHost(task.host);
  return host != nullptr && (host->silent || !host->connected);
}

}  // namespace

TaskSummary ChooseTask(Session& session, const TaskQuery& query,
                       const std::string& container) {
  Selection selection = SelectByAnyName(session, query);
  if (!container.empty()) {
    std::erase_if(selection.tasks, [&](const TaskSummary& task) {
      return OriginOf(task.id).container != container;
    });
    if (selection.tasks.empty()) {
      session.Fail(
          absl::StrCat(query.task, " has no container '", container, "'"));
    }
  }
  TaskSummary task = session.Check(TaskToEnter(selection));
  if (selection.tasks.size() > 1 && IsOnSilentHost(session, task)) {
    std::erase_if(selection.tasks, [&](const TaskSummary& each) {
      return IsOnSilentHost(session, each);
    });
    if (const auto other = TaskToEnter(selection); other.ok()) {
      // A script should know this too, since replicas may have their own data.
      session.Note(
          Printable(absl::StrCat(session.HostName(task.host),
                                 " does not answer; using task ", other->id)));
      return *other;
    }
  }
  // A script reads the command's own standard error.
  if (task.id != query.task && session.terminal().IsTerminal(io::kStderr)) {
    session.Note(TaskSentence(session, task));
  }
  return task;
}

TaskSession::TaskSession(Session& session) : session_(session) {
  session.terminal().HandleSignals(
      [this](io::Terminal::Signal signal) { OnSignal(signal); });
}

absl::StatusOr<int> TaskSession::Run(const TaskSummary& task,
                                     const launch_spec::ExecRequest& request,
                                     Streams streams) {
  streams_ = std::move(streams);
  result_.reset();
  is_abandoned_ = false;
  AgentLogin login(
      session_,
      absl::StrCat(
          "/tickets/exec?task_id=", http::PercentEncode(task.id),
          "&framework_id=",
          task.location
              ? http::PercentEncode(task.location->task.framework_id().value())
              : ""));
  RETURN_IF_ERROR(login.Renew());
  const FoundTask location = session_.Check(Locate(task, login));

  if (streams_.tty && streams_.input >= 0) MakeTerminalRaw();
  client_.emplace(
      session_.environment(),
      exec::ExecClient::Options{
          .agent = location.agent,
          .parent = location.container,
          .arguments = launch_spec::EncodeExec(request),
          .interactive = streams_.input >= 0,
          .terminal = streams_.tty
                          ? std::optional(TerminalSize(session_.terminal()))
                          : std::nullopt,
          .term = session_.host().Variable("TERM").value_or("xterm"),
          .timeout = session_.timeout(),
          .authorization = login.authorization()},
      exec::ExecClient::Callbacks{
          .on_output = [this](auto to, auto bytes) { OnOutput(to, bytes); },
          .on_writable = [this] { ReadInput(); },
          .on_done = [this](const auto& end) { End(end); }});
  while (true) {
    session_.shell().RunLoopUntil([&] {
      return result_ ? unwritten_bytes_ == 0 || is_abandoned_ : login.due();
    });
    if (result_) break;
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
  const int signal = *wait_status & 0x7f;  // As wait(2) encodes them.
  result_ = signal == 0 ? (*wait_status >> 8) & 0xff : kSignalBase + signal;
}

// Every key, Ctrl-C too, then goes to the remote terminal.
void TaskSession::MakeTerminalRaw() {
  io::Terminal& terminal = session_.terminal();
  if (!terminal.IsTerminal(io::kStdin)) return;
  session_.set_cleanup([&terminal] { terminal.SetRaw(false); });
  terminal.SetRaw(true);
}

// On a thread, because epoll cannot watch regular files.
void TaskSession::ReadInput() {
  if (streams_.input < 0 || std::exchange(reading_, true)) return;
  if (work_queue_ == nullptr) {
    work_queue_ = session_.environment().NewWorkQueue("stdin");
  }
  work_queue_->Run(
      [this, fd = streams_.input] { input_ = session_.terminal().Read(fd); },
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
  if (stream == io::Stdio::Stream::kErr) return Write(io::kStderr, bytes);
  streams_.on_copied(bytes.size());
  Write(streams_.output, bytes);
}

void TaskSession::Write(int fd, absl::string_view bytes) {
  if (bytes.empty() || is_abandoned_) return;
  if (unwritten_.empty() || unwritten_.back().fd != fd)
    unwritten_.push_back({fd});
  absl::StrAppend(&unwritten_.back().bytes, bytes);
  unwritten_bytes_ += bytes.size();
  if (unwritten_bytes_ > kMaxUnwrittenBytes) client_->PauseOutput(true);
  WriteNext();
}

// On a thread, because the event loop must go on renewing tickets and leases.
void TaskSession::WriteNext() {
  if (writing_ || unwritten_.empty()) return;
  writing_ = std::move(unwritten_.front());
  unwritten_.pop_front();
  if (output_queue_ == nullptr)
    output_queue_ = session_.environment().NewWorkQueue("stdout");
  output_queue_->Run(
      [this] {
        writing_->result =
            session_.terminal().Write(writing_->fd, writing_->bytes);
      },
      [this] { OnWritten(*std::exchange(writing_, std::nullopt)); });
}

void TaskSession::OnWritten(const Output& output) {
  unwritten_bytes_ -= output.bytes.size();
  if (is_abandoned_) return;
  if (output.result.ok()) {
    client_->PauseOutput(unwritten_bytes_ > kMaxUnwrittenBytes);
    return WriteNext();
  }
  Abandon(absl::Status(
      output.result.code(),
      absl::StrCat("cannot write to standard ",
                   output.fd == io::kStderr ? "error: " : "output: ",
                   output.result.message())));
}

void TaskSession::Abandon(const absl::StatusOr<int>& result) {
  is_abandoned_ = true;
  result_ = result;
  for (const Output& output : std::exchange(unwritten_, {}))
    unwritten_bytes_ -= output.bytes.size();
}

void TaskSession::OnSignal(io::Terminal::Signal signal) {
  const int code = kSignalBase + static_cast<int>(signal);
  if (signal == io::Terminal::Signal::kResize) {
    if (client_ && streams_.tty)
      client_->Resize(TerminalSize(session_.terminal()));
  } else if (client_ && !is_abandoned_) {
    Abandon(code);
  } else {
    session_.Exit(code);
  }
}

}  // namespace quorate::cli::commands
