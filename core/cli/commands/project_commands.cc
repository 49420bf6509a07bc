#include "core/cli/commands/project_commands.h"

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/cli/commands/deployments.h"
#include "core/cli/commands/names.h"
#include "core/cli/compose/names.h"
#include "core/cli/table.h"
#include "core/cli/workloads/names.h"
#include "core/client/refusal.h"
#include "core/marathon/spec/id.h"

namespace quorate::cli::commands {
namespace {

constexpr char kProjectsUsage[] = R"(usage: mesos projects [flags]

Lists the Compose projects. 'mesos apps', 'history', 'events', 'stop', 'start'
and 'rollback' take the name of one.
)";

constexpr char kStartUsage[] = R"(usage: mesos start [flags] [PROJECT]

Starts the services that 'mesos stop PROJECT' has stopped, in the order of their
dependencies and with their former numbers of instances. The default is the
project of this directory.

)";

}  // namespace

void ShowProjects(Session& session) {
  session.Parse({kProjectsUsage});
  const auto answer = session.AskMarathon<client::ProjectList>(
      {.target = client::ProjectList::kPath});
  if (absl::IsNotFound(answer.status()))
    session.Fail(
        "this Marathon stores no projects; upgrade it, or use 'mesos apps'");
  const auto list = session.Check(answer);
  constexpr auto kRight = Table::Align::kRight;
  Table table({{"ID"},
               {"STATUS"},
               {"VERSION", kRight},
               {"SERVICES", kRight},
               {"AVAILABLE", kRight}});
  for (const client::Project& each : list.projects) {
    table.Add({Printable(each.id), Printable(each.status),
               each.version == 0 ? "" : absl::StrCat(each.version),
               absl::StrCat(each.services.size()),
               absl::StrCat(each.available, "/", each.instances)});
  }
  session.Show(list.source, table.Lines());
}

void StartProject(Session& session) {
  ChangeFlags flags(session);
  const std::string word = NameOrLocalProject(
      session, session.Parse({ChangeFlags::Usage(kStartUsage).c_str(),
                              RequiredNames(session), 1}));
  SwitchProject(session, session.Check(FindProject(session, word)), "start",
                flags.options());
}

absl::StatusOr<client::Project> FindProject(Session& session,
                                            const std::string& word) {
  const std::string id = marathon::ResolveId(
      absl::StrContains(word, '/') ? word : compose::IdSegment(word));
  if (MayBeApp(word) && marathon::ValidateId(id).ok()) {
    const auto list = session.AskMarathon<client::ProjectList>(
        {.target = client::ProjectList::kPath + client::IdPath(id)});
    if (list.ok() && !list->projects.empty() && list->projects[0].id == id)
      return list->projects[0];
    if (!list.ok() && !absl::IsNotFound(list.status()) &&
        client::HttpStatusOf(list.status()) != 403)
      return list.status();
  }
  return absl::NotFoundError(absl::StrCat(
      "no project is named '", Printable(word),
      "'; 'mesos projects' lists them, and 'mesos scale' starts an app"));
}

client::Project FindProjectInstead(Session& session, const std::string& word,
                                   const absl::Status& error) {
  if (absl::IsNotFound(error) && MayBeApp(word) &&
      session.FindMarathon() != nullptr) {
    const auto project = FindProject(session, word);
    if (!absl::IsNotFound(project.status()) &&
        !client::NobodyListens(project.status()))
      return session.Check(project);
  }
  session.Fail(error.message());
}

void ShowProjectHistory(Session& session, const client::Project& project) {
  Table table(
      {{"VERSION", Table::Align::kRight}, {"TIME"}, {"STATE"}, {"CHANGE"}});
  for (const client::ProjectVersion& each : project.versions) {
    const bool is_current = each.number == project.version;
    table.Add({absl::StrCat(each.number), Printable(each.time),
               absl::StrCat(is_current ? "current" : "",
                            is_current && each.interrupted ? ", " : "",
                            each.interrupted ? "interrupted" : ""),
               each.previous == 0 ? ""
                                  : Printable(absl::StrCat(
                                        "from ", each.previous, ": ",
                                        absl::StrJoin(each.changed, ", ")))});
  }
  session.Show(project.source, table.Lines());
}

void SwitchProject(Session& session, const client::Project& project,
                   const char* verb, const DeployOptions& options) {
  const std::string target =
      absl::StrCat(client::ProjectList::kPath, client::IdPath(project.id),
                   "::", verb, QueryOfVerifiedRoute(options));
  ExitWith(
      session,
      RunDeployment(session, {target, "", project.services, "POST"}, options));
}

}  // namespace quorate::cli::commands
