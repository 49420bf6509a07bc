#include "prod/cmd/mesos/logs_command.h"

#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <list>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/cli/commands/host_names.h"
#include "core/cli/commands/names.h"
#include "core/cli/commands/project_commands.h"
#include "core/cli/table.h"
#include "core/cli/tasks/log_reader.h"
#include "core/cli/workloads/event_views.h"
#include "core/cli/workloads/line_splitter.h"
#include "core/cli/workloads/task_selection.h"
#include "core/client/refusal.h"
#include "core/marathon/json/object.h"
#include "prod/cmd/mesos/agent_login.h"
#include "prod/cmd/mesos/cluster_commands.h"
#include "prod/cmd/mesos/events_command.h"
#include "prod/cmd/mesos/names.h"

namespace quorate::prod {
namespace {

constexpr char kLogsUsage[] = R"(usage: mesos logs [flags] [NAME]
       mesos logs [flags] --previous NAME [TASK]

Copies the stdout and stderr of an app, a pod, a job or a task to standard
output and standard error. That is the output of each instance and of a recent
failure, or of a job's last run. Lines begin with their instance and host if
there may be several. With --json, each line is an object.
NAME may also be a Compose project, and is by default that of this directory.

  -f, --follow      goes on, also with instances that start later; for a task,
                    until it has ended
  --previous        the task that has ended last, or the TASK of 'mesos events'
  --host=HOST       with --previous and the whole id of a task that the history
                    no longer has: where it ran, as HOST or HOST/AGENT_ID
  --tail=LINES      begins with the last LINES lines of each file
  --container=NAME  only this container of a pod

For operators of Mesos:

  --framework=ID    the framework of the tasks, by id or name
)";

bool IsStarting(const cli::TaskSummary& task) {
  return task.state == mesos::v1::TASK_STAGING ||
         task.state == mesos::v1::TASK_STARTING;
}

// Finds tasks at the masters or, for a user without rights there, at Marathon
// and Chronos, and copies their output.
class LogsCommand {
 public:
  explicit LogsCommand(Session& session) : session_(session) {
    session.AddFlag(&follow_, "follow");
    session.AddFlag(&tail_, "tail");
    session.AddFlag(&container_, "container");
    session.AddFlag(&query_.framework, "framework");
    session.AddFlag(&previous_, "previous");
    session.AddFlag(&host_, "host");
    const std::vector<std::string> words =
        session.Parse({kLogsUsage, cli::commands::RequiredNames(session), 2});
    query_.task = cli::commands::NameOrLocalProject(session, words);
    if (words.size() > 1) ended_task_ = words[1];
    if (words.size() > 1 && !previous_)
      session.FailUsage("too many arguments; only --previous takes a TASK");
    if (previous_ && (follow_ || !query_.framework.empty()))
      session.FailUsage("--previous takes neither --follow nor --framework");
    host_ = cli::commands::HostAddress(session_, host_);
    if (!host_.empty() &&
        (!previous_ || words.size() > 1 || !container_.empty() ||
         cli::OriginOf(query_.task).owner.empty()))
      session.FailUsage("write --previous --host=HOST and a task's whole id");
  }

  void Run() {
    if (!host_.empty())
      return CopyEnded({{.hosts = {host_}, .task_id = query_.task}});
    if (previous_) return CopyEnded(session_.Check(SelectEnded()));
    absl::StatusOr<cli::Selection> current = Select();
    // Only the history has a task that the masters have forgotten.
    if (absl::IsNotFound(current.status()) && query_.framework.empty() &&
        !cli::OriginOf(query_.task).owner.empty()) {
      if (const auto ended = SelectEnded(); ended.ok())
        return CopyEnded(*ended);
    }
    if (absl::IsNotFound(current.status()) && query_.framework.empty() &&
        container_.empty())
      return CopyProject(cli::commands::FindProjectInstead(
          session_, query_.task, current.status()));
    const cli::Selection selection = session_.Check(std::move(current));
    const std::vector<cli::TaskSummary> tasks =
        cli::TasksToLog(selection, session_.loop().WallNow());
    owner_ = selection.owner;
    if (!owner_.empty()) query_.task = owner_;
    if (tasks.empty() && !follow_) {
      session_.Fail(container_.empty()
                        ? absl::StrCat(owner_, " has no task yet; 'mesos why ",
                                       owner_, "' tells why")
                        : absl::StrCat(query_.task, " has no container '",
                                       container_, "'"));
    }
    prefixes_ = tasks.size() > 1 || (follow_ && !owner_.empty());
    CopyTasks(tasks, selection);
  }

 private:
  void CopyProject(const client::Project& project) {
    owner_ = project.id;
    services_ = project.services;
    prefixes_ = true;
    const cli::Selection all = session_.Check(SelectServices());
    std::vector<cli::TaskSummary> tasks;
    for (const std::string& id : services_) {
      cli::Selection own = all;
      std::erase_if(own.tasks, [&](const auto& task) {
        return cli::OriginOf(task.id).owner != id;
      });
      std::ranges::copy(cli::TasksToLog(own, session_.loop().WallNow()),
                        std::back_inserter(tasks));
    }
    if (tasks.empty() && !follow_)
      session_.Fail(owner_ + " has no task yet; see 'mesos ps'");
    CopyTasks(tasks, all);
  }

  // Marathon is asked about the services whose tasks the masters do not show.
  absl::StatusOr<cli::Selection> SelectServices() {
    const cli::State state = session_.HasMaster()
                                 ? FetchState(session_).value_or(cli::State())
                                 : cli::State();
    cli::Selection all = {owner_};
    for (const std::string& id : services_) {
      absl::StatusOr<cli::Selection> own =
          cli::SelectTasks(state, {.task = id});
      uses_frameworks_ |= !own.ok();
      if (!own.ok()) own = SelectAtFrameworks(session_, id);
      if (absl::IsNotFound(own.status()))
        continue;  // It was deleted meanwhile.
      if (!own.ok()) return own;
      all.tasks.insert(all.tasks.end(), own->tasks.begin(), own->tasks.end());
    }
    return all;
  }

  // `tasks` are those of `selection` to begin with.
  void CopyTasks(const std::vector<cli::TaskSummary>& tasks,
                 const cli::Selection& selection) {
    for (const cli::TaskSummary& task : tasks) {
      Start(task, tail_);
      while (!follow_ && Reap()) {
        session_.loop().RunOnce();
        RenewTickets();
      }
    }
    // A prefix may come to match other tasks.
    if (owner_.empty() && !tasks.empty()) query_.task = tasks.front().id;
    for (const cli::TaskSummary& task : selection.tasks) {
      if (task.has_ended()) seen_.insert(task.id);
    }
    if (follow_) Follow();
    if (failures_ > 0) session_.Exit(Session::kError);
  }

  using Stream = io::Stdio::Stream;

  struct Copy {
    cli::TaskSummary task;
    std::string label;  // For the prefix of its lines.
    std::optional<uint64_t> tail;
    std::optional<cli::LogReader> reader;
    cli::LineSplitter lines[2];  // Of stdout and stderr.
    bool has_output = false;
    std::optional<absl::Status> result;
  };

  absl::StatusOr<cli::Selection> Select() {
    if (!services_.empty()) return SelectServices();
    absl::StatusOr<cli::Selection> selection = absl::NotFoundError("");
    if (!uses_frameworks_ && session_.HasMaster()) {
      const absl::StatusOr<cli::State> state = FetchState(session_);
      selection = state.ok() ? SelectAtMasters(session_, *state, query_)
                             : state.status();
      uses_masters_ |= selection.ok();
    }
    if (!uses_masters_ && !absl::IsInvalidArgument(selection.status()) &&
        query_.framework.empty()) {
      absl::StatusOr<cli::Selection> known =
          SelectAtFrameworks(session_, query_.task);
      if (known.ok() && known->owner.empty() && known->tasks.empty() &&
          seen_.empty()) {
        known = absl::NotFoundError(absl::StrCat(
            cli::OriginOf(query_.task).owner, " no longer has this task"));
      }
      uses_frameworks_ |= known.ok();
      // The masters' error is the better one unless a framework has answered.
      if (known.ok() || selection.status().message().empty() ||
          absl::IsInvalidArgument(known.status()) ||
          (absl::IsNotFound(known.status()) &&
           client::IsDenied(selection.status()))) {
        selection = std::move(known);
      }
    }
    if (selection.ok() && !container_.empty()) {
      std::erase_if(selection->tasks, [this](const cli::TaskSummary& task) {
        return cli::OriginOf(task.id).container != container_;
      });
    }
    return selection;
  }

  absl::StatusOr<std::vector<client::PastEvent>> SelectEnded() {
    const std::string owner = cli::OriginOf(query_.task).owner;
    const std::string& name = owner.empty() ? query_.task : owner;
    auto ended = FetchEndedTasks(session_, name);
    if (!ended.ok()) return ended;
    std::erase_if(*ended, [this](const client::PastEvent& each) {
      return !container_.empty() &&
             cli::OriginOf(each.task_id).container != container_;
    });
    std::vector<client::PastEvent> chosen = cli::PreviousTasks(
        *std::move(ended),
        owner.empty() || !ended_task_.empty() ? ended_task_ : query_.task);
    if (!chosen.empty()) return chosen;
    return absl::NotFoundError(cli::Printable(absl::StrCat(
        "the history has no such task; 'mesos events --tasks ", name,
        "' lists those that have ended. For an earlier one, use --previous "
        "--host=HOST and its whole id")));
  }

  void CopyEnded(const std::vector<client::PastEvent>& ended) {
    uses_frameworks_ = true;
    prefixes_ = ended.size() > 1;
    for (const client::PastEvent& end : ended) {
      Copy& copy = copies_.emplace_back();
      copy.task = {.id = end.task_id,
                   .host = end.hosts.empty() ? "" : end.hosts.back(),
                   .state = mesos::v1::TASK_GONE};
      copy.tail = tail_;
      if (host_.empty()) {
        session_.Note(cli::Printable(absl::StrCat(
            "task ", end.task_id, " on ", session_.HostName(copy.task.host),
            " ended at ", end.last, " (", end.kind, "): ", end.message)));
      }
      Read(copy);
      while (Reap()) session_.loop().RunOnce();
    }
    if (failures_ > 0) session_.Exit(Session::kError);
  }

  // Keeps the tickets of the readers current. While the masters give none, the
  // last ones serve.
  void RenewTickets() {
    for (Copy& copy : copies_) {
      if (!copy.reader || !copy.task.location) continue;
      AgentLogin& login = logins_.at(copy.task.agent_id);
      if (login.due()) {
        const absl::Status renewed = login.Renew();
        if (client::IsDenied(renewed)) session_.Fail(renewed.message());
        if (absl::IsUnavailable(renewed)) return;
      }
      copy.reader->set_authorization(login.authorization());
    }
  }

  void Start(const cli::TaskSummary& task, std::optional<uint64_t> tail) {
    if ((follow_ && IsStarting(task)) || !seen_.insert(task.id).second) return;
    if (!owner_.empty() || task.id != query_.task)
      session_.Note(cli::commands::TaskSentence(session_, task));
    Copy& copy = copies_.emplace_back();
    copy.task = task;
    copy.tail = tail;
    Read(copy);
  }

  // Reads from the agent if its address is known, and else through a framework.
  void Read(Copy& copy) {
    const cli::TaskSummary& task = copy.task;
    if (prefixes_ && !session_.json()) {
      cli::TaskSummary named = task;
      named.host = session_.HostName(task.host);
      copy.label = named.Label();
    }
    cli::LogReader::Options options = {follow_ && !task.has_ended(), copy.tail,
                                       session_.timeout(),
                                       session_.authorization()};
    const cli::LogReader::Callbacks callbacks = {
        [this, &copy](Stream stream, absl::string_view bytes) {
          OnOutput(copy, stream, bytes);
        },
        [&copy](const absl::Status& status) { copy.result = status; }};
    if (task.location) {
      AgentLogin& login =
          logins_
              .try_emplace(task.agent_id, session_,
                           "/tickets/logs?agent_id=" +
                               http::PercentEncode(task.agent_id))
              .first->second;
      if (const absl::Status renewed = login.Renew(); !renewed.ok()) {
        copy.result = renewed;
        return;
      }
      options.authorization = login.authorization();
      copy.reader.emplace(session_.environment(), *task.location, options,
                          callbacks);
    } else if (Session::Client* relay =
                   uses_frameworks_ ? RelayOf(task) : nullptr) {
      copy.reader.emplace(
          session_.EnvironmentOf(*relay),
          cli::LogReader::Relay{relay->server(), task.id, task.agent_id, host_},
          options, callbacks);
    } else {
      copy.result = absl::UnavailableError(
          "its agent is not registered with the leading master");
    }
  }

  Session::Client* RelayOf(const cli::TaskSummary& task) {
    const std::string owner = cli::OriginOf(task.id).owner;
    if (owner.empty()) return nullptr;
    return cli::MayBeApp(owner) ? session_.FindMarathon()
                                : session_.FindChronos();
  }

  void OnOutput(Copy& copy, Stream stream, absl::string_view bytes) {
    copy.has_output = true;
    if (!prefixes_ && !session_.json()) {
      return session_.Write(
          stream == Stream::kOut ? STDOUT_FILENO : STDERR_FILENO, bytes);
    }
    PrintLines(copy, stream, copy.lines[stream == Stream::kErr].Feed(bytes));
  }

  void PrintLines(const Copy& copy, Stream stream,
                  const std::vector<std::string>& lines) {
    const cli::TaskSummary& task = copy.task;
    const bool is_out = stream == Stream::kOut;
    const std::string service =
        services_.empty()
            ? ""
            : cli::OriginOf(task.id).owner.substr(owner_.size() + 1) + " ";
    const std::string prefix = absl::StrCat("[", service, copy.label, "] ");
    std::string text;
    for (const std::string& line : lines) {
      if (!session_.json()) {
        absl::StrAppend(&text, prefix, line, "\n");
        continue;
      }
      text +=
          marathon::ObjectText([&](marathon::ObjectWriter& out) {
            out.Put("task", task.id).Put("host", task.host);
            out.Put("stream", is_out ? "stdout" : "stderr").Put("line", line);
          }) +
          "\n";
    }
    session_.Write(is_out || session_.json() ? STDOUT_FILENO : STDERR_FILENO,
                   text);
  }

  // Removes the copies that are done, and returns whether any remains.
  bool Reap() {
    copies_.remove_if([this](Copy& copy) {
      if (!copy.result) return false;
      // The agent may refuse a user whom the masters show the task.
      if (absl::IsUnknown(*copy.result) && !copy.has_output &&
          copy.task.location && RelayOf(copy.task) != nullptr) {
        uses_frameworks_ = true;
        uses_masters_ = false;
        copy.task.location.reset();
        copy.result.reset();
        Read(copy);
        return false;
      }
      PrintLines(copy, Stream::kOut, copy.lines[0].Flush());
      PrintLines(copy, Stream::kErr, copy.lines[1].Flush());
      if (!copy.result->ok()) {
        // An instance that is just starting has no files yet.
        if (owner_.empty() || !IsStarting(copy.task)) ++failures_;
        session_.Note(cli::Printable(
            absl::StrCat("cannot read the output of task ", copy.task.id, ": ",
                         copy.result->message())));
      }
      return true;
    });
    return !copies_.empty();
  }

  // Looks for new tasks. The pause keeps that to a tenth of the server's time.
  void Follow() {
    io::Duration took = {};
    bool is_failing = false;
    while (true) {
      session_.Sleep(
          std::max<io::Duration>(std::chrono::milliseconds(500), 10 * took));
      if (!Reap() && owner_.empty() && !seen_.empty()) return;
      RenewTickets();
      const io::Instant start = session_.loop().Now();
      const absl::StatusOr<cli::Selection> selection = Select();
      took = selection.ok() ? session_.loop().Now() - start : io::Duration();
      if (!std::exchange(is_failing, !selection.ok()) && is_failing) {
        session_.Note(absl::StrCat(selection.status().message(), "; retrying"));
      }
      if (selection.ok()) OnTasks(selection->tasks);
    }
  }

  void OnTasks(const std::vector<cli::TaskSummary>& tasks) {
    for (const cli::TaskSummary& task : tasks) {
      Start(task, owner_.empty() ? tail_ : std::nullopt);
    }
    for (Copy& copy : copies_) {
      const bool runs = std::ranges::any_of(tasks, [&](const auto& task) {
        return task.id == copy.task.id && !task.has_ended();
      });
      if (!runs && copy.reader) copy.reader->OnTaskEnded();
    }
  }

  Session& session_;
  cli::TaskQuery query_;
  bool follow_ = false;
  bool previous_ = false;
  std::string ended_task_;  // The word after the name, if any.
  std::optional<uint64_t> tail_;
  std::string container_;
  std::string host_;

  std::string owner_;                  // Empty for a single task.
  std::vector<std::string> services_;  // Empty unless the owner is a project.
  // The source that has known the name is kept.
  bool uses_masters_ = false;
  bool uses_frameworks_ = false;
  bool prefixes_ = false;
  std::set<std::string> seen_;
  std::map<std::string, AgentLogin> logins_;  // By agent id.
  std::list<Copy> copies_;
  int failures_ = 0;
};

}  // namespace

void ShowLogs(Session& session) { LogsCommand(session).Run(); }

}  // namespace quorate::prod
