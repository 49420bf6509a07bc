#include "prod/cmd/mesos/names.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "core/client/deployments.h"
#include "core/client/instances.h"
#include "core/client/refusal.h"
#include "prod/cmd/mesos/compose/local_project.h"

namespace quorate::prod {
namespace {

constexpr char kAppsTarget[] = "/v2/quorate/apps";
constexpr char kJobsTarget[] = "/v1/scheduler/jobs/summary";

constexpr char kNamesUsage[] = R"(usage: mesos names [flags]

Prints the name of each app, pod and job, one in a line. The shell's completion
uses it.
)";

template <typename T>
absl::StatusOr<json::Value> SourceOf(absl::StatusOr<client::Answer<T>> answer) {
  if (!answer.ok()) return answer.status();
  return std::move(answer->source);
}

// Null if the cluster has no such framework.
template <typename T>
absl::StatusOr<json::Value> ListOf(Session& session, Session::Client* framework,
                                   const char* target) {
  if (framework == nullptr) {
    if (session.search_error().ok()) return json::Value();
    return absl::FailedPreconditionError(
        absl::StrCat("the masters could not be asked for Marathon and Chronos; "
                     "name them with --marathon and --chronos: ",
                     session.search_error().message()));
  }
  auto list = client::Decode<T>(session.Send(*framework, {.target = target}));
  if (client::NobodyListens(list.status()) && session.guesses())
    return json::Value();
  return SourceOf(std::move(list));
}

// True if a framework has failed to give a list that the user may see.
bool HidesNames(const absl::Status& error) {
  return absl::IsUnavailable(error) || absl::IsInternal(error) ||
         client::HttpStatusOf(error) >= 500;
}

// Like cli::FindWorkload, and also knows the names of Compose services.
absl::StatusOr<cli::Workload> FindAmong(const std::string& word,
                                        const std::vector<cli::Workload>& all) {
  absl::StatusOr<cli::Workload> found = cli::FindWorkload(word, all);
  const std::string id = IdOfService(word);
  if (id.empty() || (found.ok() && !cli::MayBeJob(word))) return found;
  absl::StatusOr<cli::Workload> service = cli::FindWorkload(id, all);
  if (!service.ok()) return found;
  if (absl::IsNotFound(found.status())) return service;
  if (!found.ok()) return found;
  return absl::InvalidArgumentError(
      absl::StrCat("'", word, "' is also a service of this directory; write ",
                   id, " or ", found->FullName()));
}

}  // namespace

absl::StatusOr<cli::Workload> FindWorkload(Session& session,
                                           const std::string& word) {
  const bool may_be_app = cli::MayBeApp(word);
  const bool may_be_job = cli::MayBeJob(word);
  absl::StatusOr<json::Value> apps = json::Value();
  absl::StatusOr<json::Value> jobs = json::Value();
  if (may_be_app)
    apps =
        ListOf<client::AppList>(session, session.FindMarathon(), kAppsTarget);
  if (may_be_job)
    jobs = ListOf<client::JobSummaryList>(session, session.FindChronos(),
                                          kJobsTarget);
  // A framework that refuses the user has nothing that the user can mean.
  for (const auto* list : {&apps, &jobs}) {
    if (!HidesNames(list->status())) continue;
    if (!may_be_app || !may_be_job) return list->status();
    return absl::UnavailableError(absl::StrCat(
        list->status().message(), "\nTo ask only one framework, write /", word,
        " for an app or job:", word, " for a job."));
  }
  absl::StatusOr<cli::Workload> found =
      FindAmong(word, cli::ListWorkloads(apps.value_or(json::Value()),
                                         jobs.value_or(json::Value())));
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

std::string ExpandServiceName(Session& session, const std::string& word) {
  const std::string id = IdOfService(word);
  if (id.empty()) return word;
  const auto found = FindWorkload(session, word);
  if (absl::IsInvalidArgument(found.status()))
    session.Fail(found.status().message());
  return found.ok() && found->id == id ? id : word;
}

cli::Workload FindApp(Session& session, const std::string& word) {
  if (!cli::MayBeApp(word)) {
    session.Fail(
        "this command takes an app or a pod; a job has 'mesos run', "
        "'stop', 'delete' and 'deploy'");
  }
  const json::Value apps =
      session
          .Check(session.AskMarathon<client::AppList>({.target = kAppsTarget}))
          .source;
  return session.Check(FindAmong(word, cli::ListWorkloads(apps, {})));
}

cli::Workload FindJob(Session& session, const std::string& word) {
  const json::Value jobs =
      session
          .Check(session.AskChronos<client::JobSummaryList>(
              {.target = kJobsTarget}))
          .source;
  return session.Check(cli::FindWorkload(word, cli::ListWorkloads({}, jobs)));
}

absl::StatusOr<client::Answer<client::RunList>> FetchRuns(
    Session& session, const cli::Workload& job) {
  return session.AskChronos<client::RunList>({.target = job.Path() + "/runs"});
}

absl::StatusOr<json::Value> FetchTasks(Session& session,
                                       const cli::Workload& workload) {
  if (workload.is_job()) return SourceOf(FetchRuns(session, workload));
  if (workload.is_pod()) {
    return SourceOf(session.AskMarathon<client::PodStatus>(
        {.target = workload.Path() + "::status"}));
  }
  return SourceOf(session.AskMarathon<client::AppTaskList>(
      {.target = workload.Path() + "/tasks"}));
}

absl::StatusOr<cli::Selection> SelectAtMasters(Session& session,
                                               const cli::State& state,
                                               const cli::TaskQuery& query) {
  cli::TaskQuery named = query;
  named.task = ExpandServiceName(session, query.task);
  absl::StatusOr<cli::Selection> selection = cli::SelectTasks(state, named);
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
  return absl::NotFoundError(absl::StrCat(workload->FullName(),
                                          " has no task yet; 'mesos why ",
                                          workload->FullName(), "' tells why"));
}

absl::StatusOr<cli::Selection> SelectAtFrameworks(Session& session,
                                                  const std::string& name) {
  const std::string owner = cli::OriginOf(name).owner;
  const auto workload = FindWorkload(session, owner.empty() ? name : owner);
  if (!workload.ok()) return workload.status();
  const absl::StatusOr<json::Value> answer = FetchTasks(session, *workload);
  if (!answer.ok()) return answer.status();
  std::vector<cli::TaskSummary> tasks =
      cli::TasksInAnswer(*answer, workload->summary);
  if (owner.empty()) return cli::Selection{workload->FullName(), tasks};
  std::erase_if(tasks, [&name](const auto& task) { return task.id != name; });
  return cli::Selection{"", tasks};
}

void ListNames(Session& session) {
  session.Parse({kNamesUsage});
  const auto apps =
      ListOf<client::AppList>(session, session.FindMarathon(), kAppsTarget);
  const auto jobs = ListOf<client::JobSummaryList>(
      session, session.FindChronos(), kJobsTarget);
  std::vector<std::string> names;
  json::Value::Array items;
  for (const cli::Workload& each : cli::ListWorkloads(
           apps.value_or(json::Value()), jobs.value_or(json::Value()))) {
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
  if (!error.ok()) session.Fail(error.message());
}

}  // namespace quorate::prod
