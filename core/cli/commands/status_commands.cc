#include "core/cli/commands/status_commands.h"

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/base/json/copy.h"
#include "core/cli/commands/cluster_commands.h"
#include "core/cli/commands/host_names.h"
#include "core/cli/commands/settings_commands.h"
#include "core/cli/commands/transfer_commands.h"
#include "core/cli/status/full_disks.h"
#include "core/cli/status/maintenance.h"
#include "core/cli/status/network.h"
#include "core/cli/status/problems.h"
#include "core/cli/status/status_view.h"
#include "core/coordination/election/cluster_record.h"
#include "core/coordination/election/ensemble_survey.h"
#include "core/coordination/election/master_url.h"
#include "core/protocol/answers/apps.pb.h"
#include "core/protocol/answers/ingress.pb.h"
#include "core/protocol/answers/lists.h"
#include "core/protocol/client/cluster.h"
#include "core/protocol/client/decode.h"
#include "core/protocol/client/jobs.h"
#include "core/protocol/client/maintenance.h"
#include "core/protocol/client/quorum.h"
#include "core/protocol/client/refusal.h"
#include "core/protocol/wire/followers.h"

namespace quorate::cli::commands {
namespace {

constexpr char kStatusUsage[] = R"(usage: mesos status [flags]
example: mesos status

Shows the masters, the hosts, Marathon, Chronos and the load balancers, and each
problem with its remedy. Exits with 3 if a part is degraded or unknown or a
service is down, and with 4 if a part is unavailable. Other problems of services
and jobs are listed, and do not count. 'mesos alerts' sends problems to a
webhook.

  --ignore-apps   a service that is down does not count either
)";

constexpr char kMaintainUsage[] = R"(usage: mesos maintain [flags] [HOST...]
example: mesos maintain host2 --in=2h --duration=30m

Schedules the maintenance of each HOST, which is an agent's host name, address
or id. Marathon then moves its instances to other agents before the start.
Without HOST, shows the schedule.

  --in=TIME         the maintenance starts after this time, not now
  --duration=TIME   how long it is expected to last
  --down            shuts down the agents of scheduled hosts once they are empty
  --force           with --down: also if they still have tasks, which are killed
  --up              ends the maintenance of hosts that are down
  --cancel          removes hosts that are not down from the schedule
)";

constexpr io::Duration kLastAnswers = std::chrono::milliseconds(800);

// Returns whether the framework can answer further requests.
bool AddFramework(Session& session, const char* name,
                  Session::Client* framework, const State& state,
                  std::vector<Part>& parts) {
  const bool is_registered = std::ranges::any_of(
      state.get_frameworks().frameworks(),
      [&](const auto& each) { return each.framework_info().name() == name; });
  if (framework == nullptr) {
    if (!is_registered) return false;
    parts.push_back({name, Health::kDegraded,
                     absl::StrCat("its address is not known; pass --", name)});
    return false;
  }
  const auto replicas = client::Decode<client::ReplicaList>(
      session.Send(*framework, {.target = "/quorate/replicas"}));
  if (absl::IsNotFound(replicas.status())) {
    parts.push_back(
        {name, Health::kHealthy, "answers, but does not report replicas"});
  } else if (replicas.ok()) {
    parts.push_back(FrameworkPart(name, *replicas));
  } else {
    // Any other program may have a default port.
    const int http_status = client::HttpStatusOf(replicas.status());
    if (session.guesses() && !is_registered &&
        (client::NobodyListens(replicas.status()) || http_status == 200 ||
         http_status == 404))
      return false;
    parts.push_back(UnavailablePart(name, replicas.status()));
    return false;
  }
  CheckSubscription(state, parts.back());
  return parts.back().health != Health::kUnavailable;
}

// Asks each server of the ensemble that --master names. Once half of them have
// answered, the others get about a second.
std::optional<Part> SurveyZooKeeper(Session& session) {
  const auto url = election::ParseZooKeeperUrl(session.servers().master);
  if (!url.ok() || url->servers.size() < 2) return std::nullopt;
  const std::string anchor = election::ClusterRecordPath(*url);
  io::Clock& clock = session.clock();
  const io::Instant began = clock.Now();
  std::optional<election::EnsembleSurvey> survey;
  io::Timer end;
  session.Await<bool>([&](auto done) {
    const auto end_after = [&, done](io::Duration delay) {
      end = clock.RunAfter(delay, [done] { done(true); });
    };
    end_after(session.timeout());
    survey.emplace(session.environment(), *url, anchor, [&, end_after] {
      if (survey->is_complete() || survey->was_refused()) return end_after({});
      // Slow answers suggest that the last ones are only slower.
      if (survey->has_half())
        end_after(std::max(kLastAnswers, 2 * (clock.Now() - began)));
    });
  });
  if (survey->was_refused()) {
    return Part{"zookeeper", Health::kUnavailable,
                "refuses this client; check the user and password in the "
                "zk:// URL, and the servers' enforce.auth settings"};
  }
  return ZooKeeperPart(url->servers, survey->views(), anchor);
}

// Returns nothing unless a leader has answered.
std::optional<State> AddMastersAndAgents(Session& session,
                                         std::vector<Part>& parts) {
  const auto reports = SurveyMasters(session);
  // A login that only Marathon and Chronos know says nothing about the masters.
  if (client::IsDenied(reports.status())) {
    const std::string denial(reports.status().message());
    if (session.FindMarathon() == nullptr ||
        !session.Marathon({.target = "/quorate/rights"}).ok()) {
      session.Fail(denial);
    }
    session.Note("the masters and agents are not shown: " + denial);
    return {};
  }
  parts.push_back(reports.ok() ? MastersPart(*reports)
                               : UnavailablePart("masters", reports.status()));
  if (!reports.ok() || !HasOneLeader(*reports)) return {};
  absl::StatusOr<State> state = FetchState(session);
  if (!state.ok()) {
    parts.push_back(UnavailablePart("agents", state.status()));
    return {};
  }
  const auto metrics =
      session.AskMaster<client::MasterMetrics>({.target = "/metrics/snapshot"});
  parts.push_back(
      AgentsPart(WithHostNames(session, *state),
                 metrics.value_or(client::Answer<client::MasterMetrics>()),
                 metrics.status()));
  AddFullDisks(
      session.AskMaster<client::DrainReport>({.target = "/maintenance/drains"}),
      parts.back());
  AddNetwork(session.AskMaster<client::NetworkReport>({.target = "/network"}),
             parts);
  return *std::move(state);
}

// Notes in the last part why there is no answer.
template <typename T>
std::optional<client::Decoded<T>> AskForPart(Session& session,
                                             Session::Client& framework,
                                             const char* target,
                                             const char* subject,
                                             std::vector<Part>& parts) {
  const auto answer =
      client::Decode<T>(session.Send(framework, {.target = target}));
  if (answer.ok()) return *answer;
  // A user may lack the right to a list, and the original program its route.
  if (!client::IsDenied(answer.status()) &&
      !absl::IsNotFound(answer.status())) {
    parts.back().health = std::max(parts.back().health, Health::kDegraded);
  }
  parts.back().details.push_back(
      absl::StrCat(subject, " are not shown: ", answer.status().message()));
  return std::nullopt;
}

// The apps that have instances, and the projects of those that are services.
std::set<std::string> StartedIds(const answers::AppList& list) {
  std::set<std::string> ids;
  for (const answers::AppSummary& each : list.apps()) {
    if (each.instances() == 0) continue;
    ids.insert(each.id());
    if (!each.id().ends_with(wire::kFollowerSuffix))
      ids.insert(each.id().substr(0, each.id().rfind('/')));
  }
  return ids;
}

// Returns the health of the whole.
Health ShowWithProblems(Session& session, std::vector<Part> parts,
                        bool has_leader, bool apps_count,
                        const std::set<std::string>& started) {
  absl::StatusOr<client::Answer<client::ProblemList>> list;
  if (has_leader) {
    list = session.AskMaster<client::ProblemList>(
        {.target = "/ui/problems?fresh=true&notices=true"});
  }
  if (list.ok()) AddTrial(list->source["trial"], parts, started);
  json::Value::Object answer =
      session.Check(json::Parse(StatusJson(parts))).members();
  ProblemSummary summary{
      .lines = {"problems   unknown      only the leading master lists them"}};
  if (has_leader) {
    summary =
        SummarizeProblems(list, session.clock().WallNow(), apps_count, parts);
    if (list.ok()) answer["problems"] = list->source["problems"];
    if (list.ok()) answer["unknown"] = list->source["unknown"];
  }
  const Health health = std::max(WorstHealth(parts), summary.health);
  answer["status"] = json::Value(std::string(ToString(health)));
  Lines lines = StatusLines(parts);
  lines.insert(lines.end(), summary.lines.begin(), summary.lines.end());
  session.Show(json::Value(std::move(answer)), lines);
  return health;
}

void PostToMaster(Session& session, const char* target,
                  const json::Value& body) {
  session.Check(
      session.Master({.method = "POST",
                      .target = target,
                      .headers = {{"Content-Type", "application/json"}},
                      .body = json::ToText(body)}));
}

void ShowSchedule(Session& session) {
  const json::Value schedule = session
                                   .Check(session.AskMaster<client::Schedule>(
                                       {.target = "/maintenance/schedule"}))
                                   .source;
  const json::Value status =
      session
          .Check(session.AskMaster<client::MaintenanceStatus>(
              {.target = "/maintenance/status"}))
          .source;
  session.Show(json::Value(json::Value::Object{{"schedule", schedule},
                                               {"status", status}}),
               ScheduleLines(WithHostNames(session, schedule),
                             WithHostNames(session, status)));
}

}  // namespace

void ShowStatus(Session& session) {
  bool ignore_apps = false;
  session.AddFlag(&ignore_apps, "ignore_apps");
  session.Parse({kStatusUsage});
  const std::optional<Part> zookeeper = SurveyZooKeeper(session);
  std::vector<Part> parts;
  std::optional<State> of_leader;
  if (session.HasMaster()) of_leader = AddMastersAndAgents(session, parts);
  const bool has_leader = of_leader.has_value();
  const State state = std::move(of_leader).value_or(State());
  if (has_leader) AddSettingsNotes(session, parts.front());
  // ZooKeeper's trouble comes first, because it may cause that of the masters.
  if (zookeeper) {
    parts.insert(
        zookeeper->health == Health::kHealthy ? parts.end() : parts.begin(),
        *zookeeper);
  }
  if (AddFramework(session, "chronos", session.FindChronos(), state, parts)) {
    const auto jobs = AskForPart<client::JobSummaryList>(
        session, session.chronos(), "/v1/scheduler/jobs/summary", "jobs",
        parts);
    if (jobs) AddJobs(*jobs, parts.back());
  }
  std::set<std::string> started;
  if (AddFramework(session, "marathon", session.FindMarathon(), state, parts)) {
    const auto apps = AskForPart<answers::AppList>(
        session, session.marathon(), "/v2/quorate/apps", "apps", parts);
    if (apps) started = StartedIds(*apps);
    if (apps) AddApps(*apps, parts.back());
    if (apps) AddCrowdedApps(answers::ToVector(apps->crowded()), parts.back());
    const auto balancers = AskForPart<answers::BalancerList>(
        session, session.marathon(), "/v2/quorate/balancers", "load balancers",
        parts);
    if (balancers) parts.push_back(BalancersPart(*balancers));
    AddVolumesPart(session, session.marathon(), parts);
    AddBackupsPart(session, session.marathon(), parts);
  }
  const Health health =
      ShowWithProblems(session, parts, has_leader, !ignore_apps, started);
  if (health == Health::kDegraded) session.Exit(Session::kFailed);
  if (health == Health::kUnavailable) session.Exit(Session::kDown);
}

void Maintain(Session& session) {
  std::optional<flags::Duration> delay;
  std::optional<flags::Duration> duration;
  bool down = false;
  bool force = false;
  bool up = false;
  bool cancel = false;
  session.AddFlag(&delay, "in");
  session.AddFlag(&duration, "duration");
  session.AddFlag(&down, "down");
  session.AddFlag(&force, "force");
  session.AddFlag(&up, "up");
  session.AddFlag(&cancel, "cancel");
  const auto hosts = session.Parse({kMaintainUsage, 0, SIZE_MAX});
  const int actions = down + up + cancel + (delay || duration);
  if (actions > 1 || (force && !down)) {
    session.FailUsage(
        "give one of --down [--force], --up, --cancel and the times");
  }
  if (hosts.empty() && actions > 0) session.FailUsage("HOST is missing");
  if (hosts.empty()) return ShowSchedule(session);
  if (delay.value_or(io::Duration()) > std::chrono::years(100)) {
    session.FailUsage("--in may be at most 100 years");
  }
  const json::Value agents =
      session.Check(session.AskMaster<client::AgentList>({.target = "/slaves"}))
          .source;
  const json::Value schedule = session
                                   .Check(session.AskMaster<client::Schedule>(
                                       {.target = "/maintenance/schedule"}))
                                   .source;
  json::Value::Array machines;
  for (const std::string& host : hosts) {
    machines.push_back(session.Check(
        FindMachine(HostAddress(session, host), schedule, agents)));
    if (!down || force || !IsInUse(machines.back(), agents)) continue;
    session.Fail(
        host +
        " still has tasks, or a new leader has not heard every agent that may "
        "be there; repeat this once 'mesos agents' lists them and 'mesos "
        "tasks' shows no task there, or kill its tasks with --force");
  }
  if (down || up) {
    PostToMaster(session, down ? "/machine/down" : "/machine/up",
                 json::Value(machines));
  } else {
    const io::WallTime start =
        session.clock().WallNow() + delay.value_or(io::Duration());
    PostToMaster(session, "/maintenance/schedule",
                 cancel ? Unscheduled(schedule, machines)
                        : Scheduled(schedule, machines, start, duration));
  }
  ShowSchedule(session);
}

}  // namespace quorate::cli::commands
