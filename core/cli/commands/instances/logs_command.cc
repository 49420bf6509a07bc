#include "core/cli/commands/instances/logs_command.h"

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
#include "absl/strings/str_join.h"
#include "absl/strings/strip.h"
#include "core/base/text/table.h"
#include "core/cli/commands/cluster_commands.h"
#include "core/cli/commands/host_names.h"
#include "core/cli/commands/instances/agent_login.h"
#include "core/cli/commands/instances/events_command.h"
#include "core/cli/commands/instances/logs_output.h"
#include "core/cli/commands/names.h"
#include "core/cli/commands/project_commands.h"
#include "core/cli/commands/service_names.h"
#include "core/cli/tasks/log_merger.h"
#include "core/cli/tasks/log_reader.h"
#include "core/cli/workloads/event_views.h"
#include "core/cli/workloads/task_selection.h"
#include "core/definitions/spec/id.h"
#include "core/definitions/spec/labels.h"
#include "core/protocol/answers/projects.pb.h"
#include "core/protocol/client/refusal.h"
#include "core/protocol/problems/remedies.h"
#include "core/protocol/wire/names.h"
#include "io/status_macros.h"

namespace quorate::cli::commands {
namespace {

constexpr char kLogsUsage[] = R"(usage: mesos logs [flags] [NAME...]
       mesos logs [flags] --previous NAME [ID]
example: mesos logs -f shop/web
         mesos logs shop --since=1h --search=error

Copies the stdout and stderr of a service, a job or one instance to standard
output and standard error. That is the output of each instance and of a recent
failure, or of a job's last run. Lines are merged by their times, and begin with
their instance and host if there may be several. With --json, each line is an
object. NAME may also be a replica or a Compose project, and is by default the
project of this directory. In a pipe or a file, a project's services follow each
other, unless -f, -t or a filter is given.

  -f, --follow      goes on, also with instances that start later; for one
                    instance, until it has ended
  -t, --timestamps  shows the time of each line
  --since=TIME      an age (30m, 12h, 2d) or a time ('2026-01-31 22:00')
  --until=TIME      only the lines before then
  --search=TEXT     only the lines that contain TEXT, in either case; like
                    --since and --until, it includes instances that have ended
  --previous        the instance that has ended last, or the one with this ID in
                    'mesos events'
  --host=HOST       with --previous and the whole ID of an instance that the
                    history no longer has: where it ran, as HOST or
                    HOST/AGENT_ID
  --tail=LINES      begins with the last LINES lines of each instance
  --timeout=TIME    waits this long for each host (30s), even for a silent one

For operators of Mesos: NAME may also be an app, a pod or a task.

  --container=NAME  only this container of a pod
  --framework=ID    the framework of the tasks, by id or name
)";

bool IsStarting(const TaskSummary& task) {
  return task.state == mesos::v1::TASK_STAGING ||
         task.state == mesos::v1::TASK_STARTING;
}

// The service of a project's job, or else `owner`.
std::string ServiceOfOwner(const std::string& owner) {
  const std::string service =
      wire::ServiceOfJob(absl::StripPrefix(owner, kJobPrefix));
  return service.empty() ? owner : service;
}

// Without a location, only Marathon can tell.
bool MayBeOfScheduledService(const TaskSummary& task) {
  return task.has_ended() &&
         (!task.location ||
          std::ranges::any_of(task.location->task.labels().labels(),
                              [](const mesos::v1::Label& label) {
                                return label.key() == marathon::kScheduleLabel;
                              }));
}

// Finds tasks at the masters or, for a user without rights there, at Marathon
// and Chronos, and copies their output.
class LogsCommand {
 public:
  explicit LogsCommand(Session& session) : session_(session), range_(session) {
    session.AddFlag(&follow_, "follow");
    session.AddFlag(&tail_, "tail");
    session.AddFlag(&container_, "container");
    session.AddFlag(&query_.framework, "framework");
    session.AddFlag(&previous_, "previous");
    session.AddFlag(&host_, "host");
    session.AddFlag(&timestamps_, "timestamps");
    session.AddLetter('t', "timestamps");
    session.AddFlag(&search_, "search");
    words_ = session.Parse({kLogsUsage, RequiredNames(session), SIZE_MAX});
    const std::vector<std::string>& words = words_;
    range_.Resolve();
    query_.task = NameOrLocalProject(session, words);
    if (words.size() > 1) ended_task_ = words[1];
    if (words.size() > 2 && previous_)
      session.FailUsage(
          "too many arguments; --previous takes a NAME and an ID");
    if (words.size() > 1 && !previous_ &&
        !(container_ + query_.framework).empty())
      session.FailUsage("--container and --framework take only one NAME");
    if (follow_ && range_.until_ms)
      session.FailUsage("--until does not go with --follow");
    if (search_ && (search_->empty() || search_->find('\n') != search_->npos))
      session.FailUsage("--search takes a text within one line");
    if (previous_ && (follow_ || !query_.framework.empty()))
      session.FailUsage("--previous takes neither --follow nor --framework");
    host_ = HostAddress(session_, host_);
    if (!host_.empty() &&
        (!previous_ || words.size() > 1 || !container_.empty() ||
         OriginOf(query_.task).owner.empty()))
      session.FailUsage("write --previous --host=HOST and a task's whole id");
    output_.emplace(session, timestamps_);
    merger_.emplace(
        session.clock(),
        LogMerger::Options{follow_, range_.since_ms, range_.until_ms,
                           search_.value_or(""), session.timeout(),
                           session.has_timeout()
                               ? std::nullopt
                               : std::optional(session.framework_timeout())},
        LogMerger::Callbacks{[this] { output_->Flush(); },
                             [this](const auto& host) { OnLate(host); }});
  }

  void Run() {
    if (!host_.empty())
      return CopyEnded({{.hosts = {host_}, .task_id = query_.task}});
    if (previous_) return CopyEnded(session_.Check(SelectEnded()));
    if (words_.size() > 1) return CopyServices(FindServices(session_, words_));
    absl::StatusOr<Selection> current = Select();
    // Only the history has a task that the masters have forgotten.
    if (absl::IsNotFound(current.status()) && query_.framework.empty() &&
        !OriginOf(query_.task).owner.empty()) {
      if (const auto ended = SelectEnded(); ended.ok())
        return CopyEnded(*ended);
    }
    if (absl::IsNotFound(current.status()) && query_.framework.empty() &&
        container_.empty()) {
      if (FindReplica(session_, query_.task))
        return CopyServices(FindServices(session_, {query_.task}));
      Services services;
      const answers::Project project =
          FindProjectInstead(session_, query_.task, current.status());
      services.Add(project);
      owner_ = project.id();
      return CopyServices(std::move(services));
    }
    Selection selection = session_.Check(std::move(current));
    ReplaceServiceByItsJob(selection);
    owner_ = selection.owner;
    if (!owner_.empty()) query_.task = owner_;
    const std::vector<TaskSummary> tasks =
        owner_.empty() ? selection.tasks
                       : FirstTasks({owner_}, selection.tasks);
    if (tasks.empty() && !follow_ && !range_.since_ms) {
      session_.Fail(
          container_.empty()
              ? absl::StrCat(
                    owner_, " has no task yet; ",
                    problems::Advice(problems::Remedy::kExplainApp, owner_),
                    " tells why")
              : absl::StrCat(query_.task, " has no container '", container_,
                             "'"));
    }
    prefixes_ = tasks.size() > 1 || (follow_ && !owner_.empty());
    CopyTasks(tasks, selection);
  }

 private:
  bool filters() const { return range_.since_ms || range_.until_ms || search_; }

  // Scripts that use none of the flags for times rely on this order.
  bool SeparatesServices() const {
    return !services_.names.empty() && words_.size() <= 1 && !follow_ &&
           !timestamps_ && !filters() && !session_.ShowsToPerson();
  }

  void ReplaceServiceByItsJob(Selection& selection) {
    if (!selection.owner.starts_with('/') ||
        !std::ranges::all_of(selection.tasks, MayBeOfScheduledService))
      return;
    const auto app = FindWorkload(session_, selection.owner);
    if (!app.ok()) return;
    const Workload job = RunsOf(session_, *app);
    if (!job.is_job()) return;
    query_.task = job.FullName();
    uses_masters_ = false;
    selection = session_.Check(Select());
  }

  // The tasks to begin with, of those that the owners `names` have.
  std::vector<TaskSummary> FirstTasks(const std::vector<std::string>& names,
                                      std::vector<TaskSummary> all) {
    if (filters()) {
      const int64_t since_ms = range_.since_ms.value_or(0);
      if (query_.framework.empty() &&
          (session_.FindMarathon() || session_.FindChronos()) &&
          !AddPastTasks(session_, names, since_ms, all))
        ++failures_;
      std::erase_if(all, [&](const TaskSummary& task) {
        return (task.has_ended() && task.time > 0 &&
                task.time * 1000 < since_ms) ||
               !services_.Includes(task) ||
               (!container_.empty() &&
                OriginOf(task.id).container != container_);
      });
      return all;
    }
    std::map<std::string, Selection> by_owner;
    for (TaskSummary& task : all)
      by_owner[OriginOf(task.id).owner].tasks.push_back(std::move(task));
    std::vector<TaskSummary> tasks;
    for (auto& [owner, own] : by_owner) {
      own.owner = owner;
      std::ranges::copy(TasksToLog(own, session_.clock().WallNow()),
                        std::back_inserter(tasks));
    }
    return tasks;
  }

  void CopyServices(Services services) {
    services_ = std::move(services);
    if (owner_.empty()) owner_ = absl::StrJoin(words_, " ");
    prefixes_ = true;
    const Selection all = session_.Check(SelectServices());
    const std::vector<TaskSummary> tasks =
        FirstTasks(services_.names, all.tasks);
    if (tasks.empty() && !follow_ && !range_.since_ms)
      session_.Fail(Printable(owner_) + " has no task yet; see 'mesos ps'");
    for (const std::string& name : services_.names)
      groups_.emplace(marathon::ParentId(ServiceOfOwner(name)));
    CopyTasks(tasks, all);
  }

  // The frameworks are asked about the services whose tasks the masters do not
  // show.
  absl::StatusOr<Selection> SelectServices() {
    const State state =
        session_.HasMaster() ? FetchState(session_).value_or(State()) : State();
    Selection all = {owner_, TasksOfOwners(state, services_.names)};
    std::set<std::string> shown;
    for (const TaskSummary& task : all.tasks)
      shown.insert(OriginOf(task.id).owner);
    std::vector<std::string> apps;
    std::vector<std::string> jobs;
    for (const std::string& name : services_.names) {
      if (!shown.contains(name)) (MayBeApp(name) ? apps : jobs).push_back(name);
    }
    uses_frameworks_ |= !apps.empty() || !jobs.empty();
    for (const auto* names : {&apps, &jobs}) {
      const auto tasks = TasksAtFrameworks(session_, *names);
      if (tasks.ok()) {
        all.tasks.insert(all.tasks.end(), tasks->begin(), tasks->end());
      } else if (names == &apps) {
        return tasks.status();
      } else if (seen_.empty()) {
        ++failures_;
        session_.Note(absl::StrCat("the runs of jobs are missing: ",
                                   tasks.status().message()));
      }
    }
    for (auto& [service, replica] : services_.replicas) {
      if (const auto now = FindReplica(session_, replica.status.name()))
        replica = *now;
    }
    std::erase_if(all.tasks, [this](const auto& task) {
      return !services_.Includes(task);
    });
    return all;
  }

  // `tasks` are those of `selection` to begin with.
  void CopyTasks(const std::vector<TaskSummary>& tasks,
                 const Selection& selection) {
    size_t last = 0;
    for (size_t i = 0; i < tasks.size(); ++i) {
      if (SeparatesServices() && i > 0 &&
          OriginOf(tasks[i - 1].id).owner != OriginOf(tasks[i].id).owner)
        ++last;
      Start(tasks[i], tail_, last);
    }
    AwaitCopies();
    while (section_ < last) {
      merger_->ShowSection(++section_);
      for (const Copy& copy : copies_) Announce(copy);
      AwaitCopies();
    }
    // A prefix may come to match other tasks.
    if (owner_.empty() && !tasks.empty()) query_.task = tasks.front().id;
    for (const TaskSummary& task : selection.tasks) {
      if (task.has_ended()) seen_.insert(task.id);
    }
    if (follow_) Follow();
    if (failures_ > 0) session_.Exit(Session::kError);
  }

  void AwaitCopies() {
    while (Reap() && !follow_) {
      session_.shell().RunLoopUntil([this] { return NeedsAttention(); });
      RenewTickets();
    }
  }

  using Stream = io::Stdio::Stream;

  struct Copy {
    TaskSummary task;
    LogsOutput::Origin origin;
    std::optional<uint64_t> tail;
    size_t section = 0;
    // The original Mesos has only plain files, which `reader` copies.
    bool is_plain = false;
    std::optional<LogReader> reader;
    bool has_output = false;
    std::optional<absl::Status> result;
  };

  absl::StatusOr<Selection> Select() {
    if (!services_.names.empty()) return SelectServices();
    absl::StatusOr<Selection> selection = absl::NotFoundError("");
    if (!uses_frameworks_ && session_.HasMaster()) {
      const absl::StatusOr<State> state = FetchState(session_);
      selection = state.ok() ? SelectAtMasters(session_, *state, query_)
                             : state.status();
      uses_masters_ |= selection.ok();
    }
    if (!uses_masters_ && !absl::IsInvalidArgument(selection.status()) &&
        query_.framework.empty()) {
      absl::StatusOr<Selection> known =
          SelectAtFrameworks(session_, query_.task);
      if (known.ok() && known->owner.empty() && known->tasks.empty() &&
          seen_.empty()) {
        known = absl::NotFoundError(absl::StrCat(OriginOf(query_.task).owner,
                                                 " no longer has this task"));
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
      std::erase_if(selection->tasks, [this](const TaskSummary& task) {
        return OriginOf(task.id).container != container_;
      });
    }
    return selection;
  }

  absl::StatusOr<std::vector<client::PastEvent>> SelectEnded() {
    const std::string owner = OriginOf(query_.task).owner;
    const auto replica = FindReplica(session_, query_.task);
    const std::string& name = replica         ? replica->service
                              : owner.empty() ? query_.task
                                              : owner;
    auto ended = FetchEndedTasks(session_, name);
    if (!ended.ok()) return ended;
    std::erase_if(*ended, [&](const client::PastEvent& each) {
      if (replica && !replica->shares_host &&
          std::ranges::count(each.hosts, replica->status.host()) == 0)
        return true;
      return !container_.empty() &&
             OriginOf(each.task_id).container != container_;
    });
    std::vector<client::PastEvent> chosen = PreviousTasks(
        *std::move(ended),
        owner.empty() || !ended_task_.empty() ? ended_task_ : query_.task);
    if (!chosen.empty()) return chosen;
    return absl::NotFoundError(Printable(absl::StrCat(
        "the history has no such task; ",
        problems::Advice(problems::Remedy::kListEndedTasks, name),
        " lists those that have ended. For an earlier one, use --previous "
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
        session_.Note(Printable(absl::StrCat(
            "task ", end.task_id, " on ", session_.HostName(copy.task.host),
            " ended at ", end.last, " (", end.kind, "): ", end.message)));
      }
      Read(copy);
    }
    while (Reap())
      session_.shell().RunLoopUntil([this] { return NeedsAttention(); });
    if (failures_ > 0) session_.Exit(Session::kError);
  }

  // Whether Reap or RenewTickets has work. The merger pauses only together with
  // the end of a copy.
  bool NeedsAttention() const {
    return std::ranges::any_of(copies_, [this](const Copy& copy) {
      if (copy.result) return copy.section == section_;
      return copy.task.location && logins_.at(copy.task.agent_id).due();
    });
  }

  // Keeps the tickets of the readers current. While the masters give none, the
  // last ones serve.
  void RenewTickets() {
    for (Copy& copy : copies_) {
      if (copy.result || !copy.task.location) continue;
      AgentLogin& login = logins_.at(copy.task.agent_id);
      if (login.due()) {
        const absl::Status renewed = login.Renew();
        if (client::IsDenied(renewed)) session_.Fail(renewed.message());
        if (absl::IsUnavailable(renewed)) return;
      }
      if (copy.reader) copy.reader->set_authorization(login.authorization());
    }
  }

  void Start(const TaskSummary& task, std::optional<uint64_t> tail,
             size_t section = 0) {
    if ((follow_ && IsStarting(task)) || !seen_.insert(task.id).second) return;
    Copy& copy = copies_.emplace_back();
    copy.task = task;
    copy.tail = tail;
    copy.section = section;
    Announce(copy);
    Read(copy);
  }

  void Announce(const Copy& copy) {
    if (copy.section != section_) return;
    const TaskSummary& task = copy.task;
    // A person sees in the prefixes which instances there are.
    const bool is_evident = prefixes_ && session_.ShowsToPerson() &&
                            task.state == mesos::v1::TASK_RUNNING;
    if ((!owner_.empty() || task.id != query_.task) && !is_evident &&
        !filters())
      session_.Note(TaskSentence(session_, task));
  }

  // "[web 1a2b3c4d node7] ".
  std::string PrefixOf(TaskSummary task) {
    if (!prefixes_ || session_.json()) return "";
    task.host = session_.HostName(task.host);
    std::string service = ServiceOfOwner(OriginOf(task.id).owner);
    if (groups_.size() == 1) service.erase(0, service.rfind('/') + 1);
    return absl::StrCat("[", groups_.empty() ? "" : Printable(service) + " ",
                        task.Label(), "] ");
  }

  // A failure is remembered until the next attempt is due.
  absl::StatusOr<AgentLogin*> LogInAt(const std::string& agent_id) {
    AgentLogin& login = logins_
                            .try_emplace(agent_id, session_,
                                         "/tickets/logs?agent_id=" +
                                             http::PercentEncode(agent_id))
                            .first->second;
    if (login.due()) login_errors_[agent_id] = login.Renew();
    if (login.authorization().empty()) RETURN_IF_ERROR(login_errors_[agent_id]);
    return &login;
  }

  // Reads from the agent if its address is known, and else through a framework.
  void Read(Copy& copy) {
    const TaskSummary& task = copy.task;
    copy.origin = {task.id, task.host, PrefixOf(task)};
    // Each of the following services would wait for that host again.
    if (SeparatesServices() && lost_hosts_.contains(task.host)) {
      copy.result = absl::UnavailableError("its host does not answer");
      return;
    }
    const client::JoinedHost* host = session_.FindHost(task.host);
    LogMerger::Source source = {
        .environment = &session_.environment(),
        .host = task.host,
        .is_silent = !session_.has_timeout() &&
                     (task.state == mesos::v1::TASK_UNREACHABLE ||
                      (host != nullptr && (host->silent || !host->connected))),
        .has_ended = task.has_ended(),
        .tail = copy.tail,
        .authorization = [this] { return session_.authorization(); },
        .on_lines = [this, &copy](
                        Stream stream,
                        const auto& lines) { OnLines(copy, stream, lines); },
        .on_done =
            [&copy](const absl::Status& status) { copy.result = status; },
        .section = copy.section};
    if (task.location) {
      const absl::StatusOr<AgentLogin*> login = LogInAt(task.agent_id);
      if (!login.ok()) {
        copy.result = login.status();
        return;
      }
      source.place = *task.location;
      source.authorization = [login = *login] {
        return login->authorization();
      };
    } else if (Session::Client* relay =
                   uses_frameworks_ || filters() ? RelayOf(task) : nullptr) {
      source.environment = &session_.EnvironmentOf(*relay);
      source.place =
          LogReader::Relay{relay->server(), task.id, task.agent_id, host_};
    } else {
      copy.result = absl::UnavailableError(
          "its agent is not registered with the leading master");
      return;
    }
    copy.is_plain ? ReadPlainFiles(copy, source)
                  : merger_->Add(std::move(source));
  }

  void ReadPlainFiles(Copy& copy, const LogMerger::Source& source) {
    const LogReader::Options options = {follow_ && !source.has_ended, copy.tail,
                                        session_.timeout(),
                                        source.authorization()};
    const LogReader::Callbacks callbacks = {
        [this, &copy](Stream stream, absl::string_view bytes) {
          copy.has_output = true;
          output_->Add(copy.origin, stream, std::nullopt, bytes);
          output_->Flush();
        },
        source.on_done};
    std::visit(
        [&](const auto& place) {
          copy.reader.emplace(*source.environment, place, options, callbacks);
        },
        source.place);
  }

  Session::Client* RelayOf(const TaskSummary& task) {
    const std::string owner = OriginOf(task.id).owner;
    if (owner.empty()) return nullptr;
    return MayBeApp(owner) ? session_.FindMarathon() : session_.FindChronos();
  }

  void OnLines(Copy& copy, Stream stream, const LogMerger::Lines& lines) {
    copy.has_output = true;
    if (lines.estimated &&
        (timestamps_ || range_.since_ms || range_.until_ms) &&
        estimated_.insert(copy.task.id).second) {
      output_->Flush();
      session_.Note(Printable(absl::StrCat(
          "a file of task ", copy.task.id,
          " has no times; all its lines have that of its last change")));
    }
    output_->Add(copy.origin, stream, lines.time_ms, lines.data);
  }

  // The names of all hosts are known by now, so HostName sends no request.
  void OnLate(const std::string& host) {
    if (!prefixes_) return;
    late_hosts_.insert(host);
    session_.Note(Printable(
        absl::StrCat(session_.HostName(host),
                     " does not answer yet; its lines may come late")));
  }

  // Returns false if the copy has begun again in another way.
  bool Finish(Copy& copy) {
    const absl::Status result = *std::exchange(copy.result, std::nullopt);
    const bool is_old = absl::IsUnimplemented(result);
    // The agent may refuse a user whom the masters show the task.
    const bool is_refused = absl::IsUnknown(result) && !copy.has_output &&
                            copy.task.location && RelayOf(copy.task) != nullptr;
    if (is_refused) {
      uses_frameworks_ = true;
      uses_masters_ = false;
      copy.task.location.reset();
    }
    if (is_refused || (is_old && !filters() && !timestamps_ &&
                       !std::exchange(copy.is_plain, true))) {
      Read(copy);
      return false;
    }
    output_->EndLastLines(copy.origin);
    output_->Flush();
    if (result.ok()) return true;
    if (!owner_.empty() && filters() && copy.task.has_ended() &&
        absl::IsNotFound(result)) {
      if (!std::exchange(lacks_files_, true))
        session_.Note(
            "some earlier instances never started, or their output was "
            "deleted");
      return true;
    }
    // An instance that is just starting has no files yet.
    if (owner_.empty() || !IsStarting(copy.task)) ++failures_;
    if (late_hosts_.contains(copy.task.host) && absl::IsUnavailable(result)) {
      if (lost_hosts_.insert(copy.task.host).second)
        session_.Note(Printable(absl::StrCat(
            "the lines of ", session_.HostName(copy.task.host),
            " are missing; --timeout sets how long to wait for them")));
      return true;
    }
    session_.Note(Printable(absl::StrCat(
        "cannot read the output of task ", copy.task.id, ": ", result.message(),
        " (on ", session_.HostName(copy.task.host), ")",
        is_old ? "; leave out --since, --until, --search and --timestamps"
               : "")));
    return true;
  }

  // Removes the copies that are done, lets the merger go on, and returns
  // whether any copy of the current section remains.
  bool Reap() {
    const auto is_done = [this](const Copy& copy) {
      return copy.result && copy.section == section_;
    };
    do {
      while (std::ranges::any_of(copies_, is_done))
        copies_.remove_if(
            [&](Copy& copy) { return is_done(copy) && Finish(copy); });
      merger_->Resume();
    } while (std::ranges::any_of(copies_, is_done));
    return !copies_.empty() && copies_.front().section == section_;
  }

  // Looks for new tasks. The pause keeps that to a tenth of the server's time.
  void Follow() {
    io::Duration took = {};
    bool is_failing = false;
    while (true) {
      session_.Sleep(
          std::max<io::Duration>(std::chrono::milliseconds(500), 10 * took));
      if (!Reap() && owner_.empty() && !seen_.empty()) return;
      for (Copy& copy : copies_) output_->EndIdleLines(copy.origin);
      output_->Flush();
      RenewTickets();
      const io::Instant start = session_.clock().Now();
      const absl::StatusOr<Selection> selection = Select();
      took = selection.ok() ? session_.clock().Now() - start : io::Duration();
      // The masters have forgotten the one task.
      if (owner_.empty() && absl::IsNotFound(selection.status())) OnTasks({});
      if (!std::exchange(is_failing, !selection.ok()) && is_failing) {
        session_.Note(absl::StrCat(selection.status().message(), "; retrying"));
      }
      if (selection.ok()) OnTasks(selection->tasks);
    }
  }

  void OnTasks(const std::vector<TaskSummary>& tasks) {
    for (const TaskSummary& task : tasks) {
      Start(task, owner_.empty() ? tail_ : std::nullopt);
    }
    for (Copy& copy : copies_) {
      const bool runs = std::ranges::any_of(tasks, [&](const auto& task) {
        return task.id == copy.task.id && !task.has_ended();
      });
      if (runs) continue;
      copy.reader ? copy.reader->OnTaskEnded()
                  : merger_->OnTaskEnded(copy.task.id);
    }
    Reap();
  }

  Session& session_;
  std::vector<std::string> words_;
  TaskQuery query_;
  TimeRange range_;
  std::optional<std::string> search_;
  bool timestamps_ = false;
  bool follow_ = false;
  bool previous_ = false;
  std::string ended_task_;  // The word after the name, if any.
  std::optional<uint64_t> tail_;
  std::string container_;
  std::string host_;

  std::string owner_;             // Empty for a single task.
  Services services_;             // Empty for one app, pod, job or task.
  std::set<std::string> groups_;  // Those of `services_`.
  // The source that has known the name is kept.
  bool uses_masters_ = false;
  bool uses_frameworks_ = false;
  bool prefixes_ = false;
  bool lacks_files_ = false;  // An ended task without files has been noted.
  std::set<std::string> seen_;
  std::set<std::string> late_hosts_;
  std::set<std::string> lost_hosts_;  // The late ones that never answered.
  std::map<std::string, AgentLogin> logins_;  // By agent id.
  std::map<std::string, absl::Status> login_errors_;
  std::set<std::string> estimated_;  // Tasks whose lack of times was noted.
  std::optional<LogsOutput> output_;
  std::list<Copy> copies_;  // In the order of their sections.
  size_t section_ = 0;      // The service being shown, if they are separated.
  std::optional<LogMerger> merger_;
  int failures_ = 0;
};

}  // namespace

void ShowLogs(Session& session) { LogsCommand(session).Run(); }

}  // namespace quorate::cli::commands
