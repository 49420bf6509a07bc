#include "core/cli/commands/history_command.h"

#include <algorithm>
#include <functional>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/base/text/table.h"
#include "core/cli/commands/host_names.h"
#include "core/cli/commands/names.h"
#include "core/cli/commands/project_commands.h"
#include "core/cli/commands/service_names.h"
#include "core/cli/job_views.h"
#include "core/cli/workloads/history.h"
#include "core/protocol/answers/apps.pb.h"
#include "core/protocol/answers/projects.pb.h"
#include "core/protocol/client/apps.h"
#include "core/protocol/client/causes.h"
#include "core/protocol/problems/remedies.h"

namespace quorate::cli::commands {
namespace {

constexpr char kHistoryUsage[] =
    R"(usage: mesos history [flags] [NAME [VERSION [VERSION]]]
example: mesos history shop
         mesos history shop 3 5

Lists the versions of a service or a Compose project with what each changed, its
images, its user and its message, or the recent runs of a job. The default is
the project of this directory.

With a VERSION, shows what differs from it in the second one, which is by
default the current one.

  --all             also lists a project's failed deployments that were rolled
                    back, and so have no version; a terminal always gets them
)";

json::Value::Array FetchVersions(Session& session, const Workload& app) {
  const std::string path =
      app.Path() + (app.is_pod() ? "::versions" : "/versions");
  std::vector<std::string> times =
      session.Check(session.AskMarathon<client::VersionList>({.target = path}))
          .versions;
  std::ranges::sort(times, std::greater());
  json::Value::Array versions;
  for (const std::string& time : times) {
    versions.push_back(
        session
            .Check(session.AskMarathon<client::Definition>(
                {.target = absl::StrCat(path, "/", http::PercentEncode(time),
                                        "?embed=versionInfo")}))
            .source);
  }
  return versions;
}

// The original Marathon has no revisions.
answers::RevisionList FetchRevisions(Session& session, const std::string& id) {
  const auto list = session.AskMarathon<answers::RevisionList>(
      {.target = "/v2/quorate/revisions" + client::IdPath(id)});
  return absl::IsNotFound(list.status()) ? answers::RevisionList()
                                         : session.Check(list);
}

// `definitions_of` returns none for a version that is not kept.
void ShowComparison(Session& session, const std::string& id,
                    const std::string& from, const std::string& to,
                    const std::function<json::Value::Array(const std::string&)>&
                        definitions_of) {
  const auto find = [&](const std::string& version) {
    json::Value::Array found = definitions_of(version);
    if (found.empty())
      session.Because({client::kNoVersionCode})
          .Fail(Printable(absl::StrCat(
              id, " has no version '", version, "'; ",
              problems::Advice(problems::Remedy::kListVersions, id),
              " lists the versions")));
    return found;
  };
  const json::Value::Array before = find(from);
  const json::Value changes = CompareDefinitions(before, find(to));
  std::vector<std::string> lines = ComparisonLines(changes);
  lines.insert(
      lines.begin(),
      Printable(absl::StrCat("from version ", from, " to version ", to, " of ",
                             id, lines.empty() ? ", nothing differs" : ":")));
  session.Show(json::Value(json::Value::Object{{"from", json::Value(from)},
                                               {"to", json::Value(to)},
                                               {"changes", changes}}),
               lines);
}

void CompareProjectVersions(Session& session, const std::string& id,
                            const std::vector<std::string>& words) {
  const answers::Project project =
      session.Check(FindProject(session, id, "?embed=definitions"));
  ShowComparison(
      session, id, words[1],
      words.size() > 2 ? words[2] : absl::StrCat(project.version()),
      [&](const std::string& number) {
        json::Value::Array definitions;
        for (const answers::ProjectVersion& version : project.versions()) {
          if (absl::StrCat(version.version()) != number) continue;
          for (const std::string& text : version.definitions())
            definitions.push_back(session.Check(json::Parse(text)));
        }
        return definitions;
      });
}

void ShowServiceHistory(Session& session, const Workload& app,
                        const std::vector<std::string>& words) {
  const json::Value::Array versions = FetchVersions(session, app);
  if (words.size() <= 1 || versions.empty()) {
    return session.Show(
        json::Value(json::Value::Object{{"versions", json::Value(versions)}}),
        HistoryLines(versions, session.json()
                                   ? answers::RevisionList()
                                   : FetchRevisions(session, app.id)));
  }
  ShowComparison(session, app.id, words[1],
                 words.size() > 2
                     ? words[2]
                     : std::string(versions.front()["version"].AsString()),
                 [&](const std::string& time) {
                   json::Value::Array found = versions;
                   std::erase_if(found, [&](const json::Value& each) {
                     return each["version"].AsString() != time;
                   });
                   return found;
                 });
}

}  // namespace

void ShowHistory(Session& session) {
  bool all = false;
  session.AddFlag(&all, "all");
  const auto words = session.Parse({kHistoryUsage, RequiredNames(session), 3});
  const std::string word =
      ServiceIfReplica(session, NameOrLocalProject(session, words));
  const absl::StatusOr<Workload> found = FindWorkload(session, word);
  if (!found.ok()) {
    const answers::Project project =
        FindProjectInstead(session, word, found.status());
    if (words.size() > 1)
      return CompareProjectVersions(session, project.id(), words);
    // A script expects a number at the beginning of each row.
    const bool shows_failures =
        (all && !session.json()) || session.ShowsToPerson();
    return session.Show(
        client::SourceOf(project),
        ProjectHistoryLines(project, shows_failures
                                         ? FetchRevisions(session, project.id())
                                         : answers::RevisionList()));
  }
  if (!found->is_job()) return ShowServiceHistory(session, *found, words);
  if (words.size() > 1)
    session.Fail(
        "a job has runs, and no versions to compare; leave out VERSION");
  const auto runs = session.Check(FetchRuns(session, *found));
  session.Show(runs.source, RunLines(WithHostNames(session, runs)));
}

}  // namespace quorate::cli::commands
