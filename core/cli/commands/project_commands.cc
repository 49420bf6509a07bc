#include "core/cli/commands/project_commands.h"

#include <algorithm>
#include <chrono>
#include <optional>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/base/text/table.h"
#include "core/cli/commands/change_commands.h"
#include "core/cli/commands/deployments.h"
#include "core/cli/commands/follow_command.h"
#include "core/cli/commands/names.h"
#include "core/cli/commands/service_sets.h"
#include "core/cli/workloads/names.h"
#include "core/definitions/compose/names.h"
#include "core/definitions/spec/id.h"
#include "core/protocol/answers/lists.h"
#include "core/protocol/answers/meanings.h"
#include "core/protocol/answers/projects.pb.h"
#include "core/protocol/client/causes.h"
#include "core/protocol/client/refusal.h"
#include "core/protocol/problems/remedies.h"

namespace quorate::cli::commands {
namespace {

constexpr char kProjectsUsage[] = R"(usage: mesos projects [flags]
example: mesos projects

Lists the Compose projects. 'mesos ps', 'history', 'events', 'stop', 'start' and
'rollback' take the name of one.
)";

constexpr char kStartUsage[] =
    R"(usage: mesos start [flags] [PROJECT|SERVICE...]
example: mesos start shop
         mesos start shop/worker

Starts the services that 'mesos stop PROJECT' has stopped, or the named ones and
what they depend on. They start in the order of their dependencies, and with
their former numbers of instances. The default is the project of this directory.

  --pull            then upgrades a service with 'pull_policy: always' whose tag
                    has moved, which drops its files outside volumes
)";

constexpr char kFilesUsage[] = R"(usage: mesos files [flags] [PROJECT [VERSION]]
example: mesos files shop

Prints the Compose files from which a project was deployed, as they were before
variables were replaced. The defaults are the project of this directory and its
current version; 'mesos history' lists the others. If there are several files,
each is a YAML document that begins with its path.

  --path=PATH       prints only this file
)";

// Marathon gives no verdict while it is away.
constexpr io::Duration kMaxWaitWithoutJobVerdict = std::chrono::seconds(30);

std::string TextOfFiles(const std::vector<answers::ProjectFile>& files) {
  if (files.size() == 1) return files.front().content();
  std::string text;
  for (const answers::ProjectFile& file : files) {
    absl::StrAppend(&text, "--- # ", Printable(file.path()), "\n",
                    file.content(), file.content().ends_with('\n') ? "" : "\n");
  }
  return text;
}

DefinitionFile RequestToSwitch(const answers::Project& project,
                               const char* verb, const DeployOptions& options) {
  return {absl::StrCat(answers::kProjectsPath, client::IdPath(project.id()),
                       "::", verb, QueryOfVerifiedRoute(options)),
          "", answers::ToVector(project.services()), "POST"};
}

}  // namespace

void ShowProjectFiles(Session& session) {
  std::string path;
  session.AddFlag(&path, "path");
  const auto words = session.Parse({kFilesUsage, RequiredNames(session), 2});
  const answers::Project project = session.Check(
      FindProject(session, NameOrLocalProject(session, words), "?embed=files"));
  const std::string number =
      words.size() > 1 ? words[1] : absl::StrCat(project.version());
  const auto version = std::ranges::find_if(
      project.versions(),
      [&](auto& each) { return absl::StrCat(each.version()) == number; });
  const std::string subject =
      Printable(absl::StrCat("version ", number, " of ", project.id()));
  if (version == project.versions().end()) {
    session.Because({client::kNoVersionCode})
        .Fail(
            project.version() == 0
                ? absl::StrCat("the project has no version, because its first "
                               "deployment ",
                               project.status() == "Deploying"
                                   ? "has not ended; wait for it"
                                   : "was not completed; deploy it again")
                : absl::StrCat("there is no ", subject, "; ",
                               problems::Advice(problems::Remedy::kListVersions,
                                                project.id()),
                               " lists the versions"));
  }
  std::vector<answers::ProjectFile> files = answers::ToVector(version->files());
  if (files.empty())
    session.Fail(subject +
                 " has no files; the next 'mesos deploy' stores them");
  std::erase_if(files, [&](const answers::ProjectFile& file) {
    return !path.empty() && file.path() != path;
  });
  if (files.empty())
    session.Fail(absl::StrCat(subject, " has no file '", Printable(path),
                              "'; leave out --path to see them all"));
  if (version->differs_from_files())
    session.Note(absl::StrCat("warning: some services in ", subject,
                              " were not deployed from these files"));
  if (session.json()) return session.Show(client::SourceOf(*version), {});
  session.Write(io::kStdout, TextOfFiles(files));
}

std::string AwaitProjectJobs(Session& session,
                             const std::vector<std::string>& services) {
  const std::string id(marathon::ParentId(services.front()));
  io::Instant last_verdict = session.clock().Now();
  for (;; session.Sleep(std::chrono::milliseconds(200))) {
    const auto project = FindProject(session, id);
    std::string obstacle(project.status().message());
    std::vector<std::string> lines;
    std::optional<bool> has_expired;
    const answers::Project found = project.value_or(answers::Project());
    for (const answers::ProjectJob& job : found.jobs()) {
      if (std::ranges::count(services, job.service()) == 0) continue;
      if (!job.obstacle().empty())
        obstacle = absl::StrCat(job.service(), ": ", job.obstacle());
      if (!job.obstacle().empty() && job.has_verdict())
        has_expired = has_expired != false && HasExpired(job.verdict());
      if (!job.stopped())
        lines.push_back(
            absl::StrCat("job ", job.name(), " runs at '", job.cron(), "' in ",
                         job.time_zone().empty() ? "UTC" : job.time_zone()));
    }
    if (obstacle.empty()) {
      for (const std::string& line : lines) session.Progress(Printable(line));
    }
    const io::Instant now = session.clock().Now();
    if (has_expired.has_value()) last_verdict = now;
    if (obstacle.empty() ||
        has_expired.value_or(now - last_verdict > kMaxWaitWithoutJobVerdict))
      return Printable(obstacle);
  }
}

void ShowProjects(Session& session) {
  session.Parse({kProjectsUsage});
  const auto list = session.Check(session.AskMarathon<answers::ProjectList>(
      {.target = answers::kProjectsPath}));
  constexpr auto kRight = Table::Align::kRight;
  Table table({{"ID"},
               {"STATUS"},
               {"VERSION", kRight},
               {"SERVICES", kRight},
               {"AVAILABLE", kRight}});
  for (const answers::Project& each : list.projects()) {
    table.Add({Printable(each.id()), Printable(each.status()),
               each.version() == 0 ? "" : absl::StrCat(each.version()),
               absl::StrCat(each.services().size()),
               absl::StrCat(each.available(), "/", each.instances())});
  }
  session.Show(client::SourceOf(list), table.Lines());
}

void StartProject(Session& session) {
  ChangeFlags flags(session);
  bool pull = false;
  session.AddFlag(&pull, "pull");
  const auto words = session.Parse({ChangeFlags::Usage(kStartUsage).c_str(),
                                    RequiredNames(session), SIZE_MAX});
  if (words.size() <= 1) {
    const std::string word = NameOrLocalProject(session, words);
    const auto project = FindProject(session, word);
    if (words.empty() || !absl::IsNotFound(project.status()))
      session.Check(project);
    // A service of this directory may have the name of a project.
    if (project.ok() && (!project->stopped().empty() ||
                         ExpandServiceName(session, word) == word)) {
      NoteThatCommitsResume(session, project->id());
      StartServices(session,
                    RequestToSwitch(*project, "start", flags.options()), pull,
                    flags.options());
    }
  }
  const std::vector<std::string> ids =
      IdsOfServices(FindServiceSet(session, words));
  RequireComposeServices(session, ids, "'mesos scale' starts it");
  StartServices(
      session,
      RequestForServices(session, ids, "start-services", flags.options()), pull,
      flags.options());
}

absl::StatusOr<answers::Project> FindProject(Session& session,
                                             const std::string& word,
                                             const char* query) {
  const std::string id = marathon::ResolveId(
      absl::StrContains(word, '/') ? word : compose::IdSegment(word));
  if (MayBeApp(word) && marathon::ValidateId(id).ok()) {
    const auto list = session.AskMarathon<answers::ProjectList>(
        {.target = answers::kProjectsPath + client::IdPath(id) + query});
    if (list.ok() && !list->projects().empty() &&
        list->projects()[0].id() == id)
      return list->projects()[0];
    if (!list.ok() && !absl::IsNotFound(list.status()) &&
        client::HttpStatusOf(list.status()) != 403)
      return list.status();
  }
  return absl::NotFoundError(absl::StrCat("no project is named '",
                                          Printable(word),
                                          "'; 'mesos projects' lists them"));
}

answers::Project FindProjectInstead(Session& session, const std::string& word,
                                    const absl::Status& error) {
  if (absl::IsNotFound(error) && MayBeApp(word) &&
      session.FindMarathon() != nullptr) {
    const auto project = FindProject(session, word);
    if (!absl::IsNotFound(project.status()) &&
        !session.LacksServer(project.status()))
      return session.Check(project);
  }
  session.FailWith(error);
}

void StopWholeProject(Session& session, const answers::Project& project,
                      bool lasts, const DeployOptions& options) {
  std::vector<std::string> paused_jobs;
  for (const answers::ProjectJob& job : project.jobs()) {
    if (job.stopped()) paused_jobs.push_back(job.name());
  }
  ExitWith(session,
           RunDeployment(session,
                         RequestToSwitch(
                             project, lasts ? "keep-stopped" : "stop", options),
                         options, paused_jobs));
}

}  // namespace quorate::cli::commands
