#include "core/cli/commands/view_commands.h"

#include <algorithm>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "core/base/text/table.h"
#include "core/cli/commands/cluster_commands.h"
#include "core/cli/commands/host_names.h"
#include "core/cli/commands/names.h"
#include "core/cli/commands/project_commands.h"
#include "core/cli/commands/service_names.h"
#include "core/cli/commands/volume_command.h"
#include "core/cli/deploy/lines.h"
#include "core/cli/job_views.h"
#include "core/cli/why_view.h"
#include "core/cli/workloads/event_views.h"
#include "core/cli/workloads/task_selection.h"
#include "core/cli/workloads/workload_views.h"
#include "core/framework/history/event.h"
#include "core/protocol/answers/apps.pb.h"
#include "core/protocol/answers/lists.h"
#include "core/protocol/answers/projects.pb.h"
#include "core/protocol/client/apps.h"
#include "core/protocol/client/causes.h"
#include "core/protocol/client/decode.h"
#include "core/protocol/client/framework_client.h"
#include "core/protocol/client/jobs.h"
#include "core/protocol/client/offers.h"

namespace quorate::cli::commands {
namespace {

constexpr char kAppsUsage[] = R"(usage: mesos apps [flags] [NAME]
example: mesos apps shop

Lists the services of all projects and those without one, or those at or below
NAME, and says why any of them is not running as defined. Warnings below the
table name what is not served as written, such as a host name that another
service has.
)";

constexpr char kJobsUsage[] = R"(usage: mesos jobs [flags] [JOB]
example: mesos jobs report

Lists the jobs, or the recent runs of JOB.
)";

constexpr char kShowUsage[] = R"(usage: mesos show [flags] [NAME]
example: mesos show shop/web

Shows the state, the definition and the instances of a service or a job. With
--json, prints the whole definition, which 'mesos deploy' accepts. For a
project, by default that of this directory, shows the state of each service.
)";

constexpr char kWhyUsage[] = R"(usage: mesos why [flags] [NAME]
example: mesos why shop/web

Explains why a service, a job or an instance does not run. For a project, by
default that of this directory, explains each service.

For operators of Mesos: NAME may also be the id or name of a framework that gets
no offers.

  --role=ROLE       only this role of the framework
)";

void AppendBlock(const std::vector<std::string>& block,
                 std::vector<std::string>& lines) {
  lines.emplace_back();
  lines.insert(lines.end(), block.begin(), block.end());
}

json::Value FetchDefinition(Session& session, const Workload& workload) {
  const http::Request request = {.target = workload.Path()};
  if (workload.is_job())
    return session.Check(session.AskChronos<client::Job>(request)).source;
  const json::Value answer = session.Check(session.Marathon(request));
  return session
      .Check(client::Decode<client::Definition>(
          workload.is_pod() ? answer : answer["app"]))
      .source;
}

std::vector<std::string> AppStateLines(Session& session, Workload app) {
  app.summary = WithHostNames(session, app.summary);
  return WhyAppLines(
      app, ObstaclesOfAgent(session, app.app().last_task_failure().agent_id()));
}

std::vector<std::string> JobStateLines(Session& session, const Workload& job,
                                       const json::Value& definition,
                                       const client::RunList& history) {
  const bool has_run =
      !history.runs.empty() && !history.runs.front().attempts.empty();
  return WhyJobLines(
      job, client::As<client::Job>(definition), history,
      ObstaclesOfAgent(
          session,
          has_run ? history.runs.front().attempts.back().agent_id : ""));
}

// A service that outlives an OOM kill has no failure to show for it.
void AppendOomKills(Session& session, const Workload& app,
                    std::vector<std::string>& lines) {
  const std::string since = absl::FormatTime(
      "%Y-%m-%dT%H:%M:%SZ",
      absl::FromUnixNanos(
          session.clock().WallNow().time_since_epoch().count()) -
          absl::Hours(24),
      absl::UTCTimeZone());
  auto list = session.AskMarathon<client::PastEventList>(
      {.target = absl::StrCat("/quorate/history?name=",
                              http::PercentEncode(app.id), "&since=", since)});
  if (!list.ok())
    return session.Note(
        absl::StrCat("OOM kills are not shown: ", list.status().message()));
  std::erase_if(list->events, [](const client::PastEvent& event) {
    return event.kind != history::kind::kOutOfMemory || !event.task_id.empty();
  });
  if (!list->events.empty())
    AppendBlock(EventLines({list->events.back()}, session.shell().TimeZone()),
                lines);
}

void ExplainWorkload(Session& session, const Workload& workload) {
  if (!workload.is_job()) {
    std::vector<std::string> lines = AppStateLines(session, workload);
    AppendOomKills(session, workload, lines);
    return session.Show(workload.summary, lines);
  }
  const auto runs = session.Check(FetchRuns(session, workload));
  json::Value::Object answer = workload.summary.members();
  answer["lastRun"] =
      runs.runs.empty() ? json::Value() : runs.runs.front().source;
  session.Show(json::Value(answer),
               JobStateLines(session, workload,
                             FetchDefinition(session, workload), runs));
}

// Replaces the ids in the first column of a table of tasks by their short
// names.
std::vector<std::string> WithShortTaskNames(std::vector<std::string> table) {
  const size_t old_width = table.front().find("HOST");
  std::vector<std::string> names;
  size_t width = 0;
  for (const std::string& row : table) {
    const std::string id = row.substr(0, row.find(' '));
    const std::string container = OriginOf(id).container;
    names.push_back(ShortTaskName(id) + (container.empty() ? "" : "/") +
                    container);
    width = std::max(width, names.back().size() + 2);
  }
  for (size_t i = 0; i < table.size(); ++i) {
    names[i].resize(width, ' ');
    table[i].replace(0, old_width, names[i]);
  }
  return table;
}

// The NAME of a command that takes one, and that only reads.
std::string ParseViewedName(Session& session, const char* usage) {
  return ServiceIfReplica(
      session, NameOrLocalProject(
                   session, session.Parse({usage, RequiredNames(session), 1})));
}

void ShowWholeProject(Session& session, const answers::Project& project,
                      bool explains) {
  const auto apps = session.Check(session.AskMarathon<answers::AppList>(
      {.target = "/v2/quorate/apps" + client::IdPath(project.id())}));
  std::vector<std::string> lines = {Printable(
      absl::StrCat(project.id(), ": ", project.status(), ", version ",
                   project.version(), ", ", project.available(), " of ",
                   project.instances(), " instances available"))};
  for (const std::string& id : project.kept_stopped())
    lines.push_back(Printable(id + " is kept stopped until it is started"));
  if (!explains) AppendBlock(AppsLines(apps), lines);
  for (const Workload& app : ListWorkloads(client::SourceOf(apps), {})) {
    if (explains) AppendBlock(AppStateLines(session, app), lines);
  }
  json::Value::Object answer = client::SourceOf(project).members();
  answer["apps"] = client::SourceOf(apps)["apps"];
  session.Show(json::Value(std::move(answer)), lines);
}

// Returns false if `word` names no single task.
bool ExplainTask(Session& session, const std::string& word) {
  const auto selection = SelectTasks(
      WithHostNames(session, session.Check(FetchState(session))), {word});
  if (!selection.ok() || !selection->owner.empty()) return false;
  const TaskSummary& task = selection->tasks.front();
  session.Show(json::Value(json::Value::Object{
                   {"task", json::Value(task.id)},
                   {"host", json::Value(task.host)},
                   {"state", json::Value(TaskState_Name(task.state))},
                   {"message", json::Value(task.message)}}),
               {task.Sentence()});
  return true;
}

}  // namespace

void ShowApps(Session& session) {
  const auto words = session.Parse({kAppsUsage, 0, 1});
  const auto apps = session.Check(session.AskMarathon<answers::AppList>(
      {.target = "/v2/quorate/apps" + (words.empty()
                                           ? ""
                                           : client::IdPath(ExpandServiceName(
                                                 session, words[0])))}));
  session.Show(client::SourceOf(apps), AppsLines(apps));
}

void ShowJobs(Session& session) {
  const auto words = session.Parse({kJobsUsage, 0, 1});
  if (words.empty()) {
    const auto jobs = session.Check(session.AskChronos<client::JobSummaryList>(
        {.target = "/v1/scheduler/jobs/summary"}));
    return session.Show(jobs.source, JobLines(jobs));
  }
  const auto runs = session.Check(FetchRuns(
      session,
      JobNameOf(session, words[0]) != words[0]
          ? FindJob(session, words[0])
          : Workload{Workload::Kind::kJob,
                     std::string(absl::StripPrefix(words[0], kJobPrefix))}));
  session.Show(runs.source, RunLines(WithHostNames(session, runs)));
}

void ShowWorkload(Session& session) {
  const std::string word = ParseViewedName(session, kShowUsage);
  const absl::StatusOr<Workload> found = FindWorkload(session, word);
  if (!found.ok())
    return ShowWholeProject(session,
                            FindProjectInstead(session, word, found.status()),
                            /*explains=*/false);
  const Workload& workload = *found;
  const json::Value definition = FetchDefinition(session, workload);
  const json::Value tasks =
      WithHostNames(session, session.Check(FetchTasks(session, workload)));
  const auto runs = client::As<client::RunList>(tasks);
  std::vector<std::string> lines =
      workload.is_job() ? JobStateLines(session, workload, definition, runs)
                        : AppStateLines(session, workload);
  AppendBlock(DefinitionLines(definition), lines);
  std::vector<std::string> table =
      workload.is_job()
          ? RunLines(runs)
          : InstanceLines(
                tasks, answers::ToVector(workload.app().canary().task_ids()),
                answers::ToVector(workload.app().suspected_task_ids()));
  if (!workload.is_job() && session.ShowsToPerson())
    table = WithShortTaskNames(std::move(table));
  AppendBlock(table, lines);
  if (!workload.is_job() && !session.json()) {
    const std::vector<std::string> volumes =
        VolumeLinesOf(session, workload.id);
    if (!volumes.empty()) AppendBlock(volumes, lines);
  }
  session.Show(definition, lines);
}

// A framework precedes an app of the same name, which is also called /NAME.
void Why(Session& session) {
  std::optional<std::string> role;
  session.AddFlag(&role, "role");
  const std::string word = ParseViewedName(session, kWhyUsage);
  absl::StatusOr<json::Value> report = absl::NotFoundError("");
  const bool asks_master =
      role || (session.HasMaster() && MayBeApp(word) && !word.starts_with("/"));
  if (asks_master) {
    report = session.MasterJson(
        {.target = absl::StrCat("/why?framework=", http::PercentEncode(word),
                                role ? "&role=" : "",
                                http::PercentEncode(role.value_or("")))});
  }
  if (report.ok() || role) {
    const auto offers =
        session.Check(client::Decode<client::OfferReport>(report));
    return session.Show(offers.source,
                        WhyLines(WithHostNames(session, offers)));
  }
  const absl::StatusOr<Workload> workload = FindWorkload(session, word);
  if (workload.ok())
    return ExplainWorkload(session, RunsOf(session, *workload));
  if (absl::IsNotFound(workload.status()) &&
      session.FindMarathon() != nullptr) {
    if (const auto project = FindProject(session, word);
        !absl::IsNotFound(project.status()) &&
        !session.LacksServer(project.status()))
      return ShowWholeProject(session, session.Check(project),
                              /*explains=*/true);
  }
  if (!asks_master) session.FailWith(workload.status());
  if (absl::IsNotFound(report.status()) && ExplainTask(session, word)) return;
  session.Because(client::CausesOf(workload.status()));
  session.Fail(absl::StrCat(workload.status().message(), "\n",
                            report.status().message()));
}

}  // namespace quorate::cli::commands
