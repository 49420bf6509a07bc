#include "core/cli/commands/change_commands.h"

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/strip.h"
#include "core/base/json/copy.h"
#include "core/base/text/table.h"
#include "core/cli/commands/compose_lookups.h"
#include "core/cli/commands/deployments.h"
#include "core/cli/commands/ending_runs.h"
#include "core/cli/commands/follow_command.h"
#include "core/cli/commands/host_names.h"
#include "core/cli/commands/names.h"
#include "core/cli/commands/operations_command.h"
#include "core/cli/commands/project_commands.h"
#include "core/cli/commands/replica_commands.h"
#include "core/cli/commands/service_names.h"
#include "core/cli/commands/service_sets.h"
#include "core/cli/deploy/lines.h"
#include "core/cli/workloads/history.h"
#include "core/definitions/json/object.h"
#include "core/definitions/spec/id.h"
#include "core/definitions/spec/labels.h"
#include "core/definitions/spec/version.h"
#include "core/protocol/answers/lists.h"
#include "core/protocol/answers/meanings.h"
#include "core/protocol/answers/projects.pb.h"
#include "core/protocol/client/apps.h"
#include "core/protocol/client/causes.h"
#include "core/protocol/client/jobs.h"
#include "core/protocol/problems/remedies.h"
#include "core/protocol/wire/names.h"

namespace quorate::cli::commands {
namespace {

constexpr char kScaleUsage[] = R"(usage: mesos scale [flags] NAME INSTANCES
       mesos scale [flags] SERVICE=INSTANCES...
example: mesos scale shop/web 3
         mesos scale web=2 worker=3

Sets the number of instances of a service. If a new instance fails, the earlier
number is restored, and the command exits with 3. If the service has an earlier
fault, such as an unreachable port, scaling up keeps the new number and also
exits with 3.

  --pull            then upgrades a service with 'pull_policy: always' whose tag
                    has moved, which drops its files outside volumes
)";

constexpr char kRestartUsage[] = R"(usage: mesos restart [flags] [NAME...]
example: mesos restart shop/web

Replaces the instances of a service, as many at a time as in an upgrade. If a
new instance fails, the command exits with 3. NAME may also be one replica, such
as shop/db-2. Several names are services of one project. A restart reads no
file, and says so if those of this directory have changed.

For a Compose project, by default that of this directory, restarts the services
in the order of their dependencies, except stopped ones and those that run once.
An instance of a service stops before it starts again, and keeps its files,
unless it has the label QUORATE_RESTART_ORDER=start-first. With 'pull_policy:
always', a service whose tag has moved is upgraded instead, and so gets new
containers. The command says so first, and asks on a terminal.

  --no-pull         keeps the image, and so the files, although a tag has moved
)";

constexpr char kStopUsage[] = R"(usage: mesos stop [flags] [NAME...]
example: mesos stop shop
         mesos stop --keep-stopped shop/worker

Stops a Compose project or some of its services until 'mesos start NAME' or the
next deployment. Another service is scaled to 0, and 'mesos scale' starts it
again. For a job, ends its current runs and keeps its schedule. The default is
the project of this directory.

  --keep-stopped    deployments, commits and rollbacks update the services, but
                    leave them stopped; it also takes a scheduled service
)";

constexpr char kDeleteUsage[] = R"(usage: mesos delete [flags] NAME
example: mesos delete shop/worker

Deletes a service or a job, and waits until its instances or runs have ended.
Named volumes stay, and persistent ones are kept for a time; see 'mesos volume
restore --help'. A job that is the parent of others needs --force.

  --group           NAME is a project or a group; deletes all its services
)";

constexpr char kRollbackUsage[] =
    R"(usage: mesos rollback [flags] [NAME [VERSION]]
example: mesos rollback shop

Deploys the previous version of a service or a Compose project, or the VERSION
that 'mesos history' shows. While a deployment runs or a commit is under way, it
only undoes or cancels that. The number of instances stays, unless a project's
file has changed it. The rollback goes on without this command; see 'mesos
operations'. If Marathon keeps no volumes of deleted services, undoing the
creation of one that has some needs --force. Without NAME, the command asks
whether to take the project of this directory, so a script must give it.

  --replace-volumes lets a service leave the volume that has its data, or start
                    on one that was deleted since
)";

constexpr char kNothingChanged[] = "dry run: nothing was changed";

[[noreturn]] void SubmitChange(
    Session& session, const Workload& app, const char* method,
    const std::string& target, const std::string& body,
    const DeployOptions& options,
    const std::vector<std::string>& paused_jobs = {}) {
  ExitWith(session,
           RunDeployment(session, {app.Path() + target, body, {app.id}, method},
                         options, paused_jobs));
}

// A request that copies stored state would undo the changes since, such as the
// rollback that it has waited for. So `make` then reads that state again. No
// value if it finds nothing to do.
std::optional<DeployResult> RunOnCurrentState(
    Session& session, DeployOptions options,
    const std::function<std::optional<DefinitionFile>(DeployOptions&)>& make) {
  for (;;) {
    DeployOptions own = options;
    const std::optional<DefinitionFile> request = make(own);
    if (!request) return std::nullopt;
    if (!options.began) options.began = session.clock().Now();
    DeployResult result = RunDeployment(session, *request, own);
    if (result.kind != DeployResult::Kind::kOutdated) return result;
  }
}

[[noreturn]] void EditPod(
    Session& session, const Workload& pod, const DeployOptions& options,
    const std::function<json::Value(const json::Value&)>& edit) {
  const auto make = [&](DeployOptions&) {
    const json::Value stored =
        session
            .Check(
                session.AskMarathon<client::Definition>({.target = pod.Path()}))
            .source;
    return DefinitionFile{
        .target = pod.Path() + "?",
        .body = json::ToText(edit(stored)),
        .ids = {pod.id},
        .copied_version = std::string(stored["version"].AsString())};
  };
  ExitWith(session, *RunOnCurrentState(session, options, make));
}

[[noreturn]] void SetInstances(
    Session& session, const Workload& app, int64_t instances,
    const DeployOptions& options,
    const std::vector<std::string>& paused_jobs = {}) {
  if (app.is_pod()) {
    EditPod(session, app, options, [&](const json::Value& stored) {
      return WithInstances(stored, instances);
    });
  }
  SubmitChange(session, app, "PATCH", "?",
               absl::StrCat("{\"instances\":", instances, "}"), options,
               paused_jobs);
}

// The job of `app`, if that is a scheduled service and is stopped already.
std::vector<std::string> PausedJobsOf(Session& session, const Workload& app) {
  if (app.app().instances() > 0) return {};
  const auto project =
      FindProject(session, std::string(marathon::ParentId(app.id)));
  if (absl::IsNotFound(project.status()) ||
      session.LacksServer(project.status()))
    return {};
  if (!project.ok()) session.FailWith(project.status());
  for (const answers::ProjectJob& job : project->jobs()) {
    if (job.stopped() && job.name() == wire::JobOfService(app.id))
      return {job.name()};
  }
  return {};
}

// Leaves out the services in `told`, and adds the others to it.
void AnnounceLostFiles(Session& session, const MovedTags& moved, bool dry_run,
                       std::set<std::string>& told) {
  const size_t known = told.size();
  for (const std::string& id : moved.losing_files) {
    if (!told.insert(id).second) continue;
    session.Progress(Printable(absl::StrCat(
        "data: ", id,
        ": Its tag has moved, so it starts without the files that it has "
        "written outside volumes; --no-pull keeps the image and the files.")));
  }
  if (told.size() > known && !dry_run)
    RequireConsent(session, "Those files will be lost.");
}

// Returns the ids that it has upgraded, which need no further restart. Exits if
// that fails or, unless `always_returns`, if they are all that run.
std::vector<std::string> UpgradeMovedTags(Session& session,
                                          const std::vector<std::string>& ids,
                                          const DeployOptions& options,
                                          bool with_stopped = false,
                                          bool always_returns = false) {
  if (ids.empty()) return {};
  std::set<std::string> told;
  std::vector<std::string> upgraded;
  bool is_last = false;
  const auto make = [&](DeployOptions& own) -> std::optional<DefinitionFile> {
    const MovedTags moved =
        FindMovedTags(session, std::string(marathon::ParentId(ids.front())),
                      ids, with_stopped);
    if (moved.apps.empty()) return std::nullopt;
    AnnounceLostFiles(session, moved, options.dry_run, told);
    upgraded.clear();
    for (const json::Value& app : moved.apps)
      upgraded.emplace_back(app["id"].AsString());
    is_last = moved.covers_all && !always_returns;
    own.detach &= is_last;  // The restart of the others must follow.
    return DefinitionFile{.target = "/v2/apps?partialUpdate=true&",
                          .body = json::ToText(json::Value(moved.apps)),
                          .ids = upgraded,
                          .copied_version = absl::StrCat(moved.latest_version,
                                                         "_", upgraded.size())};
  };
  const auto result = RunOnCurrentState(session, options, make);
  if (!result) return {};
  if (result->kind != DeployResult::Kind::kSucceeded || is_last)
    ExitWith(session, *result);
  return upgraded;
}

[[noreturn]] void RestartServices(Session& session,
                                  const answers::Project& project, bool pull,
                                  const DeployOptions& options) {
  NoteUndeployedEdits(session, answers::ToVector(project.services()));
  DefinitionFile restart = {
      absl::StrCat(answers::kProjectsPath, client::IdPath(project.id()),
                   "::restart", QueryOfVerifiedRoute(options)),
      "", answers::ToVector(project.services()), "POST"};
  if (pull) {
    AddServiceList(session, project.id(), "except",
                   UpgradeMovedTags(session, restart.ids, options), restart);
  }
  ExitWith(session, RunDeployment(session, restart, options));
}

[[noreturn]] void RestartSeveral(Session& session,
                                 const std::vector<std::string>& words,
                                 bool pull, const DeployOptions& options) {
  std::vector<std::string> ids = IdsOfServices(FindServiceSet(session, words));
  RequireComposeServices(session, ids, "restart it with a command of its own");
  NoteUndeployedEdits(session, ids);
  if (pull) {
    for (const std::string& id :
         UpgradeMovedTags(session, ids, options, /*with_stopped=*/false,
                          /*always_returns=*/true))
      std::erase(ids, id);
  }
  if (ids.empty())
    ExitWith(session,
             {.message = options.dry_run ? kNothingChanged
                                         : "the services are upgraded"});
  ExitWith(session,
           RunDeployment(
               session,
               RequestForServices(session, ids, "restart-services", options),
               options));
}

void NoteThatStopLasts(Session& session, const std::vector<std::string>& ids) {
  session.Progress(
      Printable(absl::StrCat("after this stop, deployments leave ", SomeOf(ids),
                             " stopped until 'mesos start NAME'")));
}

[[noreturn]] void StopServices(Session& session,
                               const std::vector<Workload>& services,
                               bool lasts, const DeployOptions& options) {
  const std::vector<std::string> ids = IdsOfServices(services);
  std::vector<std::string> paused_jobs;
  std::map<std::string, int64_t> instances;
  for (const Workload& each : services) {
    instances[each.id] = 0;
    for (std::string& job : PausedJobsOf(session, each))
      paused_jobs.push_back(std::move(job));
  }
  if (lasts) {
    RequireComposeServices(
        session, ids,
        "leave out --keep-stopped, and deploy with --keep-instances");
    NoteThatStopLasts(session, ids);
  }
  ExitWith(session,
           RunDeployment(
               session,
               lasts ? RequestForServices(session, ids, "keep-stopped", options)
                     : RequestToScale(instances),
               options, paused_jobs));
}

// The names and their numbers, from "NAME NUMBER" or from "NAME=NUMBER...".
std::pair<std::vector<std::string>, std::vector<int64_t>> ParseScaling(
    Session& session, std::vector<std::string> words) {
  if (words.size() == 2 && words[0].find('=') == words[0].npos &&
      words[1].find('=') == words[1].npos)
    words = {absl::StrCat(words[0], "=", words[1])};
  std::vector<std::string> names;
  std::vector<int64_t> numbers;
  for (const std::string& word : words) {
    const size_t equals = word.find('=');
    if (equals == 0 || equals == word.npos)
      session.FailUsage(
          words.size() == 1 && equals != 0
              ? "an argument is missing; write the number of instances, as in "
                "'web 3' or web=3"
              : "write each service with its number, as in web=2 worker=3");
    const std::string number = word.substr(equals + 1);
    names.push_back(word.substr(0, equals));
    // "+1" would be taken for one more instance.
    if (number.find_first_not_of("0123456789") != number.npos ||
        !absl::SimpleAtoi(number, &numbers.emplace_back()))
      session.FailUsage(absl::StrCat(
          "'", Printable(number), "' is not a number of instances, such as 3"));
  }
  return {names, numbers};
}

[[noreturn]] void ScaleSeveral(Session& session,
                               const std::vector<Workload>& services,
                               const std::vector<int64_t>& numbers, bool pull,
                               const DeployOptions& options) {
  std::map<std::string, int64_t> instances;
  bool starts = false;
  for (size_t i = 0; i < services.size(); ++i) {
    instances[services[i].id] = numbers[i];
    starts |= numbers[i] > 0 && services[i].app().instances() == 0;
  }
  if (pull || starts)
    StartServices(session, RequestToScale(instances), pull, options);
  ExitWith(session, RunDeployment(session, RequestToScale(instances), options));
}

// `mesos rollback $EMPTY` in a script must not change this directory's project.
std::string LocalProjectToRollBack(Session& session,
                                   const DeployOptions& options) {
  std::string id = NameOrLocalProject(session, {});
  if (!options.dry_run &&
      session.shell().Confirm(Printable("Roll back " + id + "?")) != true)
    session.FailUsage(
        Printable("nothing was changed; name what to roll back, as in " +
                  problems::Advice(problems::Remedy::kRollBack, id)));
  return id;
}

void RequireAdmission(Session& session, const DefinitionFile& request,
                      const DeployOptions& options) {
  const DeployResult trial = PreviewSilently(session, request, options);
  if (trial.kind == DeployResult::Kind::kError)
    session.Because(trial.codes).Fail(trial.message);
}

std::string DescribeRollback(const answers::RollbackChoice& choice,
                             const std::string& id) {
  if (!choice.deployment().empty())
    return "undo deployment " + choice.deployment() +
           ", with all that it changes";
  absl::string_view version = choice.version();
  const bool is_partial = absl::ConsumeSuffix(&version, "-partial");
  return absl::StrCat(
      "return to version ", version, " of ", id,
      is_partial ? ", except for the services that were rolled back further"
                 : "");
}

// Waits for the runs of `job` up to the number `last`. Later ones are those
// that its schedule has started since.
void AwaitEndOfRuns(Session& session, const Workload& job, uint64_t last,
                    std::optional<io::Duration> wait) {
  const io::Instant began = session.clock().Now();
  for (std::string shown;; session.Sleep(Deployer::kPollInterval)) {
    const auto history = session.Check(
        ThroughFailover(session, [&] { return FetchRuns(session, job); }));
    const auto open = std::ranges::find_if(history.runs, [&](const auto& run) {
      return run.number <= last && !run.has_ended();
    });
    if (open == history.runs.end()) return;
    const std::string line = Printable(absl::StrCat(
        "job ", job.id, ": run ", open->number, " has not ended yet",
        open->attempts.empty()
            ? ""
            : " on " + session.HostName(open->attempts.back().host)));
    if (wait && session.clock().Now() - began >= *wait) {
      ExitWith(session, {.kind = DeployResult::Kind::kFailed,
                         .message = line + "; Chronos goes on stopping it",
                         .codes = {client::kUnfinishedCode}});
    }
    if (line != shown) session.Progress(shown = line);
  }
}

[[noreturn]] void StopRuns(Session& session, const Workload& job,
                           const DeployOptions& options) {
  if (options.dry_run) ExitWith(session, {.message = kNothingChanged});
  const auto before = session.Check(FetchRuns(session, job));
  session.Check(session.Chronos(
      {.method = "DELETE",
       .target = "/v1/scheduler/task/kill/" + http::PercentEncode(job.id)}));
  if (!options.detach && !before.runs.empty())
    AwaitEndOfRuns(session, job, before.runs.front().number, options.wait);
  ExitWith(session, {.message = absl::StrCat(
                         "the runs of job ", job.id,
                         options.detach ? " are being ended" : " have ended",
                         "; its schedule stays")});
}

// Returns the id of the request.
std::string QueueRun(Session& session, const Workload& job,
                     const std::string& arguments) {
  const std::string id = session.environment().random().Uuid();
  const http::Request request{
      .method = "PUT",
      .target = job.Path() + "?arguments=" + http::PercentEncode(arguments),
      .headers = {{"Quorate-Request-Id", id}}};
  // Chronos recognizes a repeated request by its id.
  const auto queued = ThroughFailover(
      session, [&] { return session.Chronos(request); }, Deployer::kMaxOutage);
  if (absl::IsUnavailable(queued.status())) {
    session.Because({client::kUnavailableCode})
        .Fail(absl::StrCat(
            queued.status().message(),
            "; the run may be queued, so check with ",
            problems::Advice(problems::Remedy::kExplainApp, job.FullName()),
            " before you repeat it"));
  }
  session.Check(queued);
  return id;
}

client::Run FetchOwnRun(Session& session, const Workload& job,
                        const std::string& request) {
  const auto history = session.Check(
      ThroughFailover(session, [&] { return FetchRuns(session, job); }));
  for (const client::Run& run : history.runs) {
    if (run.source["requestId"].AsString() == request) return run;
  }
  session.Because({client::kUnavailableCode})
      .Fail("the run is not in the job's history");
}

client::Run AwaitRun(Session& session, const Workload& job,
                     const std::string& request) {
  std::string last_line;
  for (;; session.Sleep(Deployer::kPollInterval)) {
    client::Run run = FetchOwnRun(session, job, request);
    const std::string line = Printable(
        absl::StrCat("job ", job.id, ": ", run.outcome,
                     run.attempts.empty()
                         ? ""
                         : " on " + session.HostName(run.attempts.back().host),
                     run.reason.empty() ? "" : ": ", run.reason));
    if (line != last_line) session.Progress(last_line = line);
    if (run.has_ended()) return run;
  }
}

bool IsGroup(Session& session, const std::string& id) {
  const absl::Status answer =
      session.Marathon({.target = "/v2/groups" + client::IdPath(id)}).status();
  if (client::HttpStatusOf(answer) / 100 != 4 && !answer.ok() &&
      !session.LacksServer(answer))
    session.FailWith(answer);
  return answer.ok();
}

}  // namespace

const char kRunUsage[] = R"(usage: mesos run [flags] JOB
       mesos run [flags] SERVICE COMMAND [ARGUMENT...]
       mesos run [flags] --rm SERVICE
       mesos run [flags] PROJECT/SERVICE
example: mesos run shop/web ./manage.py migrate
         mesos run report

Runs a job now, and waits for the run to end. Exits with 3 unless it succeeds.

  --arguments=TEXT  is appended to the job's command
  --detach          returns as soon as the run is queued

For a Compose service, runs COMMAND or its own command in a new container, with
your input and terminal, and then removes the container. That has the service's
image, entry point, variables, networks and volumes, but gets no requests.
SERVICE is read from the files of this directory, and PROJECT/SERVICE is the
deployed one. The exit status and -u, -e, -w and -T are as in 'mesos exec', and
--project and --env-file as in 'mesos deploy'. A service with a 'build' has its
deployed image, unless you give --build or --registry.

  --rm              says that a single name is a service
  --entrypoint=PROGRAM
                    replaces the entry point
  --no-deps         runs it although a service that it depends on is not up
)";

// The new image comes second, so that its failure has a version to return to.
void StartServices(Session& session, const DefinitionFile& request, bool pull,
                   const DeployOptions& options) {
  DeployOptions first = options;
  first.detach &= !pull;
  const DeployResult result = RunDeployment(session, request, first);
  if (result.kind != DeployResult::Kind::kSucceeded) ExitWith(session, result);
  std::vector<std::string> started;
  for (const json::Value& change : result.dry_run["changes"].items())
    started.emplace_back(change["id"].AsString());
  if (pull) {
    if (UpgradeMovedTags(session, started, options,
                         /*with_stopped=*/options.dry_run)
            .empty())
      session.Progress(absl::StrCat(
          "note: --pull upgrades nothing, because ",
          started.empty() ? "no service starts"
                          : "no service that starts has both 'pull_policy: "
                            "always' and a newer image that it can use",
          "; 'mesos deploy --pull' looks up all tags"));
    ExitWith(session, result);
  }
  std::vector<std::string> unpulled;
  for (const std::string& id : started) {
    const auto stored =
        session.Marathon({.target = "/v2/apps" + client::IdPath(id)});
    if (!stored.ok())
      break;  // The start has succeeded, and only a hint is lost.
    if (!(*stored)["app"]["labels"][marathon::kPullLabel].is_null())
      unpulled.push_back(id);
  }
  if (!unpulled.empty())
    session.Progress(Printable(absl::StrCat(
        "warning: ", absl::StrJoin(unpulled, ", "),
        unpulled.size() > 1 ? ": each" : "",
        " keeps its image, and so its files, although it has 'pull_policy: "
        "always'; start it with --pull, or restart it while it runs")));
  ExitWith(session, result);
}

void Scale(Session& session) {
  ChangeFlags flags(session);
  bool pull = false;
  session.AddFlag(&pull, "pull");
  const auto [names, numbers] = ParseScaling(
      session,
      session.Parse({ChangeFlags::Usage(kScaleUsage).c_str(), 1, SIZE_MAX}));
  const std::vector<Workload> services = FindServiceSet(session, names);
  if (services.size() > 1)
    ScaleSeveral(session, services, numbers, pull, flags.options());
  const Workload& app = services.front();
  const int64_t instances = numbers.front();
  if (pull && app.is_pod()) session.FailUsage("--pull is only for a service");
  if (pull && instances == 0)
    session.FailUsage("0 instances need no image; leave out --pull");
  if (!app.is_pod() && (pull || (instances > 0 && app.app().instances() == 0)))
    StartServices(session,
                  {app.Path() + "?",
                   absl::StrCat("{\"instances\":", instances, "}"),
                   {app.id},
                   "PATCH"},
                  pull, flags.options());
  SetInstances(session, app, instances, flags.options());
}

void Restart(Session& session) {
  ChangeFlags flags(session);
  bool pull = true;
  session.AddFlag(&pull, "pull");
  const std::string usage = ChangeFlags::Usage(kRestartUsage) + R"(
For operators of Mesos: a pod is restarted by setting its label
QUORATE_RESTARTED_AT.
)";
  const auto words =
      session.Parse({usage.c_str(), RequiredNames(session), SIZE_MAX});
  if (words.size() > 1) RestartSeveral(session, words, pull, flags.options());
  const std::string name = NameOrLocalProject(session, words);
  const auto project = FindProject(session, name);
  if (!absl::IsNotFound(project.status()) &&
      ExpandServiceName(session, name) == name)
    RestartServices(session, session.Check(project), pull, flags.options());
  if (const auto replica = FindReplica(session, name))
    return RestartReplica(session, *replica, flags.options());
  const Workload app = FindApp(session, name);
  if (!app.is_pod()) {
    NoteUndeployedEdits(session, {app.id});
    // Only a service follows its tag, and its user may read its whole project.
    const json::Value stored =
        session.Check(session.Marathon({.target = app.Path()}));
    if (pull && !stored["app"]["labels"][marathon::kPullLabel].is_null()) {
      // This restart is a start, which keeps the image and the files.
      if (stored["app"]["instances"].AsInt() == 0)
        StartServices(session, {app.Path() + "/restart?", "", {app.id}, "POST"},
                      /*pull=*/false, flags.options());
      UpgradeMovedTags(session, {app.id}, flags.options());
    }
    SubmitChange(session, app, "POST", "/restart?", "", flags.options());
  }
  EditPod(session, app, flags.options(), [&](const json::Value& stored) {
    return WithLabel(stored, "QUORATE_RESTARTED_AT",
                     marathon::FormatTimestamp(session.clock().WallNow()));
  });
}

void Stop(Session& session) {
  ChangeFlags flags(session);
  bool lasts = false;
  session.AddFlag(&lasts, "keep_stopped");
  const auto words = session.Parse({ChangeFlags::Usage(kStopUsage).c_str(),
                                    RequiredNames(session), SIZE_MAX});
  if (words.size() > 1)
    StopServices(session, FindServiceSet(session, words), lasts,
                 flags.options());
  const std::string name = NameOrLocalProject(session, words);
  const absl::StatusOr<Workload> found = FindWorkload(session, name);
  if (!found.ok()) FailIfReplica(session, name);
  if (!found.ok()) {
    const answers::Project project =
        FindProjectInstead(session, name, found.status());
    NoteThatCommitsWait(session, project.id());
    if (lasts) NoteThatStopLasts(session, {project.id()});
    StopWholeProject(session, project, lasts, flags.options());
  }
  const Workload& workload = *found;
  if (lasts && workload.is_job())
    session.Fail(Printable(workload.id +
                           " is a job of Chronos; --keep-stopped takes "
                           "its service, as PROJECT/SERVICE"));
  if (lasts) StopServices(session, {workload}, lasts, flags.options());
  if (workload.is_job()) StopRuns(session, workload, flags.options());
  SetInstances(session, workload, 0, flags.options(),
               PausedJobsOf(session, workload));
}

void Delete(Session& session) {
  ChangeFlags flags(session);
  bool is_group = false;
  session.AddFlag(&is_group, "group");
  const auto words =
      session.Parse({ChangeFlags::Usage(kDeleteUsage).c_str(), 1, 1});
  if (is_group) {
    const std::string id = marathon::ResolveId(words[0]);
    if (id == marathon::kRootId)
      session.FailUsage("--group does not delete the root group");
    ExitWith(session,
             RunDeployment(
                 session,
                 {"/v2/groups" + client::IdPath(id) + "?", "", {id}, "DELETE"},
                 flags.options()));
  }
  const absl::StatusOr<Workload> found = FindWorkload(session, words[0]);
  if (const std::string id = marathon::ResolveId(words[0]);
      absl::IsNotFound(found.status()) && id != marathon::kRootId &&
      session.FindMarathon() != nullptr && IsGroup(session, id)) {
    session.Fail(Printable(
        absl::StrCat(id, " is a group or a Compose project; ",
                     problems::Advice(problems::Remedy::kDeleteGroup, id),
                     " deletes all its apps")));
  }
  if (!found.ok()) FailIfReplica(session, words[0]);
  const Workload workload = session.Check(found);
  if (!workload.is_job()) {
    SubmitChange(session, workload, "DELETE", "?", "", flags.options());
  }
  if (flags.options().dry_run) ExitWith(session, {.message = kNothingChanged});
  session.Check(session.Chronos(
      {.method = "DELETE",
       .target = workload.Path() +
                 (flags.options().force ? "?force=true" : "?force=false")}));
  DeployResult result = {.message =
                             absl::StrCat("job ", workload.id, " deleted")};
  AwaitEndOfDeletedJobs(session, {workload.id}, flags.options(),
                        session.clock().Now(), result);
  ExitWith(session, result);
}

void Rollback(Session& session) {
  ChangeFlags flags(session);
  bool replace_volumes = false;
  session.AddFlag(&replace_volumes, "replace_volumes");
  std::vector<std::string> words = session.Parse(
      {ChangeFlags::Usage(kRollbackUsage).c_str(), RequiredNames(session), 2});
  if (words.empty()) words = {LocalProjectToRollBack(session, flags.options())};
  const std::string version = words.size() > 1 ? words[1] : "";
  const auto project = FindProject(session, words[0]);
  if (!absl::IsNotFound(project.status())) session.Check(project);
  const bool is_project =
      project.ok() && ExpandServiceName(session, words[0]) == words[0];
  const Workload app =
      is_project ? Workload{.id = project->id()} : FindApp(session, words[0]);
  const std::string target = "/v2/quorate/rollback" + client::IdPath(app.id);
  const auto answer = session.AskMarathon<answers::RollbackChoice>(
      {.target = version.empty()
                     ? target
                     : target + "?version=" + http::PercentEncode(version)});
  auto choice = session.Check(answer);
  if (choice.obstacle().empty() && choice.deployment().empty() &&
      choice.version().empty())
    session.FailWith(client::NotUnderstood(
        client::SubjectOf<answers::RollbackChoice>(), "'version' is missing"));
  const std::string project_id(is_project ? app.id
                                          : marathon::ParentId(app.id));
  const auto request = [&] {
    const bool undoes = !choice.deployment().empty();
    return DefinitionFile{
        absl::StrCat(target, QueryOfVerifiedRoute(flags.options()),
                     replace_volumes ? "replaceVolumes=true&" : "",
                     undoes ? "deployment=" : "version=",
                     http::PercentEncode(undoes ? choice.deployment()
                                                : choice.version()),
                     "&"),
        "",
        is_project ? answers::ToVector(project->services())
                   : std::vector{app.id},
        "POST"};
  };
  if (choice.has_operation()) {
    // A rollback that is refused must leave the commit alone.
    if (!version.empty()) RequireAdmission(session, request(), flags.options());
    CancelCommitInBuild(session, target, project_id, flags.options().dry_run,
                        choice);
  }
  if (!choice.obstacle().empty())
    session.Because(answers::ToVector(choice.codes()))
        .Fail(Printable(choice.obstacle()));
  session.Progress(Printable(DescribeRollback(choice, app.id)));
  const DeployResult result =
      RunDeployment(session, request(), flags.options());
  if (project_id != marathon::kRootId)
    AwaitOverruledPushes(session, project_id);
  ExitWith(session, result);
}

void RunJob(Session& session) {
  std::string arguments;
  bool detach = false;
  session.AddFlag(&arguments, "arguments");
  session.AddFlag(&detach, "detach");
  const std::string name = session.Parse({kRunUsage, 1, 1})[0];
  if (const auto project = LocalProject(session.shell());
      project && project->root["services"].members.contains(name) &&
      project->root["services"][name]["x-schedule"].is_null())
    session.Note(
        Printable("looking for a job; " +
                  problems::Advice(problems::Remedy::kRunService, name) +
                  " runs the service"));
  const Workload job = FindJob(session, name);
  const std::string request = QueueRun(session, job, arguments);
  if (detach) {
    return session.Show(FetchOwnRun(session, job, request).source,
                        {absl::StrCat("job ", job.id, ": queued")});
  }
  session.SetOngoingWork(
      "the run goes on without this command; with the job's name, 'mesos jobs' "
      "shows it, and 'mesos stop' ends it");
  const client::Run run = AwaitRun(session, job, request);
  session.Show(run.source, {});
  if (run.outcome == "succeeded") return;
  const std::string advice = problems::AdviceUnless(
      ObstaclesOfAgent(
          session, run.attempts.empty() ? "" : run.attempts.back().agent_id),
      "$ shows its output", problems::Remedy::kShowOutput, job.FullName());
  session.Note(advice.empty() ? "a host that does not answer has its output"
                              : advice);
  session
      .Because({run.outcome == "missed" ? client::kInUseCode
                                        : client::kInstanceFailedCode})
      .Exit(Session::kFailed);
}

}  // namespace quorate::cli::commands
