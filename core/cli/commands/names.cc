#include "core/cli/commands/names.h"

#include <algorithm>
#include <iterator>
#include <map>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "core/base/text/table.h"
#include "core/cli/commands/service_names.h"
#include "core/definitions/compose/cluster_state.h"
#include "core/definitions/compose/names.h"
#include "core/protocol/answers/apps.pb.h"
#include "core/protocol/client/causes.h"
#include "core/protocol/client/decode.h"
#include "core/protocol/client/instances.h"
#include "core/protocol/client/refusal.h"
#include "core/protocol/problems/remedies.h"
#include "core/protocol/wire/names.h"
#include "io/status_macros.h"

namespace quorate::cli::commands {
namespace {

// The project of the working directory, which is read when it is first needed.
class LazyProject {
 public:
  explicit LazyProject(Shell& shell) : shell_(shell) {}

  const std::optional<compose::Project>& Get() const {
    if (!std::exchange(is_read_, true)) project_ = LocalProject(shell_);
    return project_;
  }

 private:
  Shell& shell_;
  mutable bool is_read_ = false;
  mutable std::optional<compose::Project> project_;
};

// The id that the service `word` would have: PROJECT/SERVICE, or a service of
// the project in the working directory. Empty if it can be neither.
std::string IdOfService(const LazyProject& local, const std::string& word) {
  if (absl::StrContains(word, '/')) {
    const auto [project, service] =
        compose::Cut(absl::StripPrefix(word, "/"), "/");
    const std::string id = compose::AppId(project, service);
    return service.empty() || absl::StrContains(service, '/') ||
                   id.ends_with(word)
               ? ""
               : id;
  }
  const auto& project = local.Get();
  return project && project->root["services"].members.contains(word)
             ? compose::AppId(project->name, word)
             : "";
}

constexpr char kAppsTarget[] = "/v2/quorate/apps";
constexpr char kJobsTarget[] = "/v1/scheduler/jobs/summary";

constexpr char kNamesUsage[] = R"(usage: mesos names [flags]
example: mesos names

Prints the name of each service and job, one in a line. The shell's completion
uses it.
)";

template <typename T>
absl::StatusOr<json::Value> SourceOf(const absl::StatusOr<T>& answer) {
  if (!answer.ok()) return answer.status();
  return client::SourceOf(*answer);
}

// Null if the cluster has no such framework.
template <typename T>
absl::StatusOr<json::Value> ListOf(Session& session, Session::Client* framework,
                                   const char* target) {
  if (framework == nullptr) {
    if (session.search_error().ok()) return json::Value();
    if (client::HttpStatusOf(session.search_error()) == 401)
      return session.search_error();
    return client::Because(
        client::kUnavailableCode,
        absl::FailedPreconditionError(absl::StrCat(
            "the masters could not be asked for Marathon and Chronos; "
            "name them with --marathon and --chronos: ",
            session.search_error().message())));
  }
  auto list = client::Decode<T>(session.Send(*framework, {.target = target}));
  if (session.LacksServer(list.status())) return json::Value();
  return SourceOf(std::move(list));
}

// True if a framework has failed to give a list that the user may see.
bool HidesNames(const absl::Status& error) {
  return absl::IsUnavailable(error) || absl::IsInternal(error) ||
         client::HttpStatusOf(error) >= 500;
}

// In the directory of a project, an unknown name is likely a mistyped service.
absl::Status WithLocalProject(const LazyProject& local, const std::string& word,
                              const absl::Status& unknown) {
  if (!MayBeApp(word) || !MayBeJob(word)) return unknown;
  const auto& project = local.Get();
  if (!project || project->name.empty() || project->name == word)
    return unknown;
  return absl::NotFoundError(
      Printable(absl::StrCat("the project ", project->name, " has no service '",
                             word, "', and ", unknown.message())));
}

// Like cli::FindWorkload, and also knows the names of Compose services.
absl::StatusOr<Workload> FindAmong(const LazyProject& local,
                                   const std::string& word,
                                   const std::vector<Workload>& all) {
  absl::StatusOr<Workload> found = cli::FindWorkload(word, all);
  const std::string id = IdOfService(local, word);
  if (id.empty() && absl::IsNotFound(found.status()))
    return WithLocalProject(local, word, found.status());
  if (id.empty() || (found.ok() && !MayBeJob(word))) return found;
  absl::StatusOr<Workload> service = cli::FindWorkload(id, all);
  if (!service.ok()) return found;
  if (absl::IsNotFound(found.status())) return service;
  if (!found.ok()) return found;
  return absl::InvalidArgumentError(
      absl::StrCat("'", word, "' is also a service of this directory; write ",
                   id, " or ", found->FullName()));
}

// What Marathon and Chronos list, as far as they were asked.
struct NameLists {
  NameLists(Session& session, bool asks_apps, bool asks_jobs) {
    if (asks_apps)
      apps = ListOf<answers::AppList>(session, session.FindMarathon(),
                                      kAppsTarget);
    if (asks_jobs)
      jobs = ListOf<client::JobSummaryList>(session, session.FindChronos(),
                                            kJobsTarget);
    all = ListWorkloads(apps.value_or(json::Value()),
                        jobs.value_or(json::Value()));
  }

  absl::StatusOr<json::Value> apps = json::Value();
  absl::StatusOr<json::Value> jobs = json::Value();
  std::vector<Workload> all;
};

absl::StatusOr<Workload> FindInLists(Session& session, const LazyProject& local,
                                     const std::string& word,
                                     const NameLists& lists) {
  const auto& [apps, jobs, all] = lists;
  // A framework that refuses the user has nothing that the user can mean.
  for (const auto* list : {&apps, &jobs}) {
    if (!HidesNames(list->status())) continue;
    if (!MayBeApp(word) || !MayBeJob(word)) return list->status();
    return absl::UnavailableError(absl::StrCat(
        list->status().message(), "\nTo ask only one framework, write /", word,
        " for an app or job:", word, " for a job."));
  }
  absl::StatusOr<Workload> found = FindAmong(local, word, all);
  for (const auto* list : {&apps, &jobs}) {
    // The framework that the user has named stays usable without the masters.
    if (found.ok() && absl::IsFailedPrecondition(list->status())) {
      session.Note(absl::StrCat("taking the name for ", found->FullName(),
                                ", because ", list->status().message()));
    }
  }
  if (!absl::IsNotFound(found.status())) return found;
  if (!apps.ok()) return apps.status();
  if (!jobs.ok()) return jobs.status();
  if (apps->is_null() && jobs->is_null()) {
    return absl::NotFoundError(absl::StrCat(
        "no Marathon or Chronos was found to ask for '", word,
        "'; name them with --marathon and --chronos, or the masters with "
        "--master"));
  }
  return found;
}

}  // namespace

absl::StatusOr<Workload> FindWorkload(Session& session,
                                      const std::string& word) {
  return FindWorkloads(session, {word}).front();
}

std::vector<absl::StatusOr<Workload>> FindWorkloads(
    Session& session, const std::vector<std::string>& words) {
  const LazyProject local(session.shell());
  std::map<std::pair<bool, bool>, NameLists> lists;
  std::vector<absl::StatusOr<Workload>> found;
  for (const std::string& word : words) {
    const std::pair kinds(MayBeApp(word), MayBeJob(word));
    const auto entry =
        lists.try_emplace(kinds, session, kinds.first, kinds.second).first;
    found.push_back(FindInLists(session, local, word, entry->second));
  }
  return found;
}

std::string ExpandServiceName(Session& session, const std::string& word) {
  const std::string id = IdOfService(LazyProject(session.shell()), word);
  if (id.empty()) return word;
  const auto found = FindWorkload(session, word);
  if (absl::IsInvalidArgument(found.status())) session.FailWith(found.status());
  return found.ok() && found->id == id ? id : word;
}

std::optional<compose::Project> LocalProject(Shell& shell) {
  const UserFiles& files = shell.files();
  auto options = shell.LoadOptions();
  if (!options.ok()) return std::nullopt;
  options->files =
      compose::FilesOfDirectory(options->working_directory, files, *options);
  if (options->files.empty()) return std::nullopt;
  // A variable that only a deployment needs may be missing.
  compose::Report report;
  return compose::LoadProject(*options, files, report);
}

size_t RequiredNames(Session& session) {
  return LocalProject(session.shell()) ? 0 : 1;
}

std::string NameOrLocalProject(Session& session,
                               const std::vector<std::string>& words) {
  if (!words.empty()) return words[0];
  const auto project = LocalProject(session.shell());
  if (!project || project->name.empty() ||
      project->root["services"].members.empty())
    session.FailUsage(
        "this directory has no valid Compose file; name the project");
  std::string id = "/" + compose::IdSegment(project->name);
  if (!project->is_named_after_directory) return id;
  const auto group = session.AskMarathon<compose::DeployedProject>(
      {.target = "/v2/groups" + id});
  if (absl::IsNotFound(group.status())) return id;
  const std::string here =
      Printable(absl::StrCat(session.host().Name(), ":", project->directory));
  for (const compose::DeployedApp& app : session.Check(group).apps) {
    if (app.origin.empty() || app.origin == here) continue;
    session.Fail(
        Printable(absl::StrCat(id, " was deployed from ", app.origin,
                               "; if you mean that project, add its name")));
  }
  return id;
}

Workload FindApp(Session& session, const std::string& word) {
  return FindApps(session, {word}).front();
}

std::vector<Workload> FindApps(Session& session,
                               const std::vector<std::string>& words) {
  if (!std::ranges::all_of(words, MayBeApp)) {
    session.Fail(
        "this command takes an app or a pod; a job has 'mesos run', "
        "'stop', 'delete' and 'deploy'");
  }
  const json::Value list = client::SourceOf(session.Check(
      session.AskMarathon<answers::AppList>({.target = kAppsTarget})));
  const std::vector<Workload> all = ListWorkloads(list, {});
  const LazyProject local(session.shell());
  std::vector<Workload> apps;
  for (const std::string& word : words) {
    const auto found = FindAmong(local, word, all);
    if (!found.ok()) FailIfReplica(session, word);
    apps.push_back(session.Check(found));
  }
  return apps;
}

Workload FindJob(Session& session, const std::string& word) {
  const json::Value jobs =
      session
          .Check(session.AskChronos<client::JobSummaryList>(
              {.target = kJobsTarget}))
          .source;
  const std::vector<Workload> all = ListWorkloads({}, jobs);
  const absl::StatusOr<Workload> found = cli::FindWorkload(word, all);
  if (found.ok()) return *found;
  const absl::StatusOr<Workload> of_service =
      cli::FindWorkload(JobNameOf(session, word), all);
  return session.Check(of_service.ok() ? of_service : found);
}

Workload RunsOf(Session& session, Workload workload) {
  const std::string job = workload.app().job();
  if (workload.is_job() || job.empty() ||
      !workload.app().deployment_id().empty() ||
      session.FindChronos() == nullptr)
    return workload;
  return FindWorkload(session, kJobPrefix + job).value_or(std::move(workload));
}

std::string JobNameOf(Session& session, const std::string& word) {
  const std::string id = IdOfService(LazyProject(session.shell()), word);
  return id.empty() && MayBeJob(word)
             ? word
             : wire::JobOfService(id.empty() ? word : id);
}

absl::StatusOr<client::Answer<client::RunList>> FetchRuns(Session& session,
                                                          const Workload& job) {
  return session.AskChronos<client::RunList>({.target = job.Path() + "/runs"});
}

absl::StatusOr<json::Value> FetchTasks(Session& session,
                                       const Workload& workload) {
  if (workload.is_job()) return SourceOf(FetchRuns(session, workload));
  if (workload.is_pod()) {
    return SourceOf(session.AskMarathon<client::PodStatus>(
        {.target = workload.Path() + "::status"}));
  }
  return SourceOf(session.AskMarathon<client::AppTaskList>(
      {.target = workload.Path() + "/tasks"}));
}

absl::StatusOr<Selection> SelectAtMasters(Session& session, const State& state,
                                          const TaskQuery& query) {
  TaskQuery named = query;
  named.task = ExpandServiceName(session, query.task);
  absl::StatusOr<Selection> selection = SelectTasks(state, named);
  if (!selection.ok() || !selection->owner.empty() ||
      selection->tasks.front().id == query.task || !query.framework.empty()) {
    return selection;
  }
  const auto workload = FindWorkload(session, query.task);
  if (HidesNames(workload.status())) {
    session.Note(
        absl::StrCat("taking the name for the beginning of a task's id: ",
                     workload.status().message()));
  }
  if (!workload.ok()) return selection;
  return client::Because(
      client::kNotRunningCode,
      absl::NotFoundError(absl::StrCat(
          workload->FullName(), " has no task yet; ",
          problems::Advice(problems::Remedy::kExplainApp, workload->FullName()),
          " tells why")));
}

absl::StatusOr<Selection> SelectAtFrameworks(Session& session,
                                             const std::string& name) {
  const std::string owner = OriginOf(name).owner;
  ASSIGN_OR_RETURN(const auto workload,
                   FindWorkload(session, owner.empty() ? name : owner));
  ASSIGN_OR_RETURN(const json::Value answer, FetchTasks(session, workload));
  std::vector<TaskSummary> tasks = TasksInAnswer(answer, workload.summary);
  if (owner.empty()) return Selection{workload.FullName(), tasks};
  std::erase_if(tasks, [&name](const auto& task) { return task.id != name; });
  return Selection{"", tasks};
}

absl::StatusOr<std::vector<TaskSummary>> TasksAtFrameworks(
    Session& session, const std::vector<std::string>& full_names) {
  json::Value apps;
  json::Value jobs;
  if (std::ranges::any_of(full_names, MayBeApp)) {
    ASSIGN_OR_RETURN(apps, ListOf<answers::AppList>(
                               session, session.FindMarathon(), kAppsTarget));
  }
  if (!std::ranges::all_of(full_names, MayBeApp)) {
    ASSIGN_OR_RETURN(jobs, ListOf<client::JobSummaryList>(
                               session, session.FindChronos(), kJobsTarget));
  }
  std::vector<TaskSummary> tasks;
  for (const Workload& each : ListWorkloads(apps, jobs)) {
    if (std::ranges::count(full_names, each.FullName()) == 0) continue;
    const absl::StatusOr<json::Value> answer = FetchTasks(session, each);
    if (absl::IsNotFound(answer.status())) continue;
    RETURN_IF_ERROR(answer.status());
    std::ranges::move(TasksInAnswer(*answer, each.summary),
                      std::back_inserter(tasks));
  }
  return tasks;
}

void ListNames(Session& session) {
  session.Parse({kNamesUsage});
  const auto apps =
      ListOf<answers::AppList>(session, session.FindMarathon(), kAppsTarget);
  const auto jobs = ListOf<client::JobSummaryList>(
      session, session.FindChronos(), kJobsTarget);
  std::vector<std::string> names;
  json::Value::Array items;
  for (const Workload& each : ListWorkloads(apps.value_or(json::Value()),
                                            jobs.value_or(json::Value()))) {
    names.push_back(each.id);
    items.emplace_back(each.id);
  }
  absl::Status error = apps.status();
  error.Update(jobs.status());
  // The names of one framework are of use without those of the other.
  if (error.ok() || !session.json()) {
    session.Show(
        json::Value(json::Value::Object{{"names", json::Value(items)}}), names);
  }
  if (!error.ok()) session.FailWith(error);
}

}  // namespace quorate::cli::commands
