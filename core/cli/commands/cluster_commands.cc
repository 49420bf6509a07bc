#include "core/cli/commands/cluster_commands.h"

#include <algorithm>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/json/writer.h"
#include "core/base/text/table.h"
#include "core/cli/commands/host_names.h"
#include "core/cli/disagreements.h"
#include "core/cli/status/full_disks.h"
#include "core/log/tool/client.h"
#include "core/log/tool/offline.h"
#include "core/log/tool/status.h"
#include "core/protocol/api/media.h"
#include "core/protocol/client/cluster.h"
#include "core/protocol/client/maintenance.h"
#include "core/security/auth/security.h"
#include "io/status_macros.h"

namespace quorate::cli::commands {
namespace {

using StatusReports = std::vector<StatusReport>;

constexpr char kQuorumUsage[] = R"(usage: mesos quorum [flags]
example: mesos quorum

Shows the members of the masters' log, and each problem with its remedy. Exits
with 3 if the masters serve but something needs attention, and with 4 if none
leads or they are not one cluster with one leader.
)";

constexpr char kMastersUsage[] = R"(usage: mesos masters [flags]
example: mesos masters

Lists the masters. Exits with 3 if one does not answer or a deposed leader still
claims to lead, and with 4 if they are not one cluster with one leader.
)";

constexpr char kAgentsUsage[] = R"(usage: mesos agents [flags]
example: mesos agents

Lists the agents with their state, and their used and total resources.
)";

constexpr char kTasksUsage[] = R"(usage: mesos tasks [flags]
example: mesos tasks --all

Lists the tasks of all frameworks.

  --all             includes those that have ended
)";

constexpr char kFrameworksUsage[] = R"(usage: mesos frameworks [flags]
example: mesos frameworks

Lists the frameworks with the resources that they use.

  --all             includes those that have ended
)";

constexpr char kRolesUsage[] = R"(usage: mesos roles [flags]
example: mesos roles

Lists each role with its weight, resources and quota.
)";

constexpr char kReplicatedLogUsage[] = R"(usage: mesos log [flags]
example: mesos log

Shows the masters' replicated log. 'mesos logs' shows the output of tasks.

  --replica-credential=FILE
                    if the masters' replicas authenticate
)";

constexpr char kReinitializeUsage[] = R"(usage: mesos reinitialize [flags]
example: mesos reinitialize

Lets masters whose log was removed or lost go on with an empty one, as the
cluster that ZooKeeper names. The agents return with their tasks. Quotas,
weights, the maintenance schedule, tokens and secrets are lost. All masters must
run.

  --confirm=VALUE   the value that the command prints without this flag
  --replica-credential=FILE
                    if the masters' replicas authenticate
)";

// Scripts pass --all and --replica_credential to any of these commands.
struct ClusterFlags {
  bool all = false;
  std::optional<std::string> replica_credential;
};

ClusterFlags ParseClusterFlags(Session& session, const char* usage) {
  ClusterFlags flags;
  session.AddFlag(&flags.all, "all");
  session.AddFlag(&flags.replica_credential, "replica_credential");
  if (!session.Parse({usage, 0, usage == kReplicatedLogUsage ? 1u : 0u})
           .empty()) {
    session.FailUsage(
        "'mesos log' shows the masters' replicated log; for the output of an "
        "app, a job or a task, use 'mesos logs NAME'");
  }
  return flags;
}

// Warns if the masters disagree, because the output covers only one leader.
void WarnAboutMasters(Session& session) {
  const StatusReports& reports = session.leader().reports();
  const StatusReport* leader = LeaderOf(reports);
  if (leader == nullptr) return;
  const std::vector<Problem> disagreements = DisagreementsOf(reports);
  for (const Problem& problem : disagreements) {
    for (const std::string& line : LinesOf(problem)) session.Note(line);
  }
  if (!disagreements.empty()) {
    session.Note(absl::StrCat("this is what ", leader->master.ToString(),
                              " says; it leads cluster ",
                              leader->Decoded().cluster_id));
  }
  for (const std::string& line : AgentProblemLines(*leader)) {
    session.Note(line);
  }
}

State StateToShow(Session& session) {
  State state = WithHostNames(session, session.Check(FetchState(session)));
  WarnAboutMasters(session);
  return state;
}

// Returns null without a file.
std::unique_ptr<auth::Security> ReplicaSecurity(
    Session& session, const std::optional<std::string>& credential_file) {
  if (!credential_file) return nullptr;
  const auto text = session.shell().files().Read(*credential_file);
  if (!text.ok()) {
    session.Fail(absl::StrCat("cannot read ", *credential_file, ": ",
                              text.status().message()));
  }
  auto config = std::make_shared<auth::Config>();
  config->replica_credential = auth::Source{*text};
  auto security =
      std::make_unique<auth::Security>(session.environment(), config, "");
  const absl::Status started = security->Start();
  if (!started.ok()) session.FailWith(started);
  return security;
}

}  // namespace

absl::StatusOr<StatusReports> SurveyMasters(Session& session,
                                            bool until_leader) {
  ASSIGN_OR_RETURN(const auto masters, session.MasterEndpoints());
  std::optional<Survey> survey;
  StatusReports reports = session.Await<StatusReports>([&](auto done) {
    survey.emplace(session.clock(), session.environment().network(),
                   Survey::Options{masters, session.timeout(), until_leader,
                                   session.authorization()},
                   done);
  });
  if (std::ranges::any_of(reports, [](auto& r) { return r.status.ok(); })) {
    return reports;
  }
  return session.WithMasterHint(NoLeader(reports));
}

absl::StatusOr<State> FetchState(Session& session) {
  ASSIGN_OR_RETURN(
      const std::string body,
      session.Master({.method = "POST",
                      .target = "/api/v1",
                      .headers = {{"Content-Type", "application/json"},
                                  {"Accept", "application/x-protobuf"}},
                      .body = R"({"type":"GET_STATE"})"}));
  mesos::v1::master::Response reply;
  const absl::Status parsed =
      api::ParseBody(api::MediaType::kProtobuf, body, &reply);
  if (parsed.ok() && !reply.has_get_state()) {
    return client::NotUnderstood("the master's state",
                                 "'get_state' is missing");
  }
  if (parsed.ok()) return std::move(*reply.mutable_get_state());
  return absl::UnknownError(absl::StrCat(
      "the leading master sent a malformed response: ", parsed.message()));
}

void ShowQuorum(Session& session) {
  ParseClusterFlags(session, kQuorumUsage);
  const StatusReports reports = session.Check(SurveyMasters(session));
  session.Print(session.json() ? Lines{SurveyJson(reports)}
                               : QuorumLines(reports));
  const Health health = HealthOf(reports);
  if (health == Health::kDegraded) session.Exit(Session::kFailed);
  if (health == Health::kUnavailable) session.Exit(Session::kDown);
}

void ShowMasters(Session& session) {
  ParseClusterFlags(session, kMastersUsage);
  StatusReports reports = session.Check(SurveyMasters(session));
  // Only a leader knows the names.
  const bool has_leader = LeaderOf(reports) != nullptr;
  for (StatusReport& report : reports) {
    if (has_leader && report.status.ok())
      report.quorum = WithHostNames(session, report.quorum);
  }
  session.Print(session.json() ? Lines{SurveyJson(reports)}
                               : MastersLines(reports));
  const std::vector<Problem> disagreements = DisagreementsOf(reports);
  if (IsCritical(disagreements)) session.Exit(Session::kDown);
  if (!disagreements.empty() ||
      std::ranges::any_of(reports, [](auto& r) { return !r.status.ok(); })) {
    session.Exit(Session::kFailed);
  }
}

void ShowAgents(Session& session) {
  ParseClusterFlags(session, kAgentsUsage);
  const State state = StateToShow(session);
  if (session.json()) return session.Print(AgentsJson(state));
  const auto maintenance = session.AskMaster<client::MaintenanceStatus>(
      {.target = "/maintenance/status"});
  if (!maintenance.ok()) {
    session.Note(absl::StrCat("maintenance is not shown: ",
                              maintenance.status().message()));
  }
  session.Print(AgentsLines(state, session.clock().WallNow(),
                            maintenance.ok()
                                ? WithHostNames(session, maintenance->source)
                                : json::Value()));
  auto drains =
      session.AskMaster<client::DrainReport>({.target = "/maintenance/drains"});
  if (drains.ok()) drains = WithHostNames(session, *drains);
  session.Print(FullDiskLines(drains));
}

void ShowTasks(Session& session) {
  const bool all = ParseClusterFlags(session, kTasksUsage).all;
  const State state = StateToShow(session);
  session.Print(session.json()
                    ? Lines{TasksJson(state)}
                    : TasksLines(state, all, session.clock().WallNow()));
}

void ShowFrameworks(Session& session) {
  const bool all = ParseClusterFlags(session, kFrameworksUsage).all;
  const State state = StateToShow(session);
  session.Print(session.json()
                    ? Lines{FrameworksJson(state)}
                    : FrameworksLines(state, all, session.clock().WallNow()));
}

void ShowRoles(Session& session) {
  ParseClusterFlags(session, kRolesUsage);
  const auto roles =
      session.Check(session.AskMaster<client::RoleList>({.target = "/roles"}));
  WarnAboutMasters(session);
  session.Show(roles.source, RolesLines(roles));
}

void ShowReplicatedLog(Session& session) {
  const ClusterFlags flags = ParseClusterFlags(session, kReplicatedLogUsage);
  const auto security = ReplicaSecurity(session, flags.replica_credential);
  const auto masters = session.Check(session.MasterEndpoints());
  std::optional<log_tool::StatusQuestion> question;
  const auto status =
      session.Await<absl::StatusOr<log::LogStatusProto>>([&](auto done) {
        question.emplace(session.environment(), masters, done,
                         security ? security->links() : nullptr);
      });
  if (!status.ok()) {
    session.FailWith(session.WithMasterHint(status.status()));
  }
  std::string text;
  json::JsonWriter writer(&text);
  writer.StartObject();
  log_tool::WriteStatus(*status, writer);
  writer.EndObject();
  session.Print(session.json() ? Lines{text} : log_tool::StatusLines(*status));
}

void Reinitialize(Session& session) {
  log::AdminRequest request;
  log::Reinitialize& wanted = *request.mutable_reinitialize();
  std::optional<std::string> credential_file;
  session.AddFlag(wanted.mutable_confirm(), "confirm");
  session.AddFlag(&credential_file, "replica_credential");
  session.Parse({kReinitializeUsage});
  // Only one master accepts the request, so no host has to be told apart.
  wanted.set_generation(log_tool::GenerationAt(session.clock().WallNow(), ""));
  const auto security = ReplicaSecurity(session, credential_file);
  log_tool::Client replicas(
      session.environment(),
      {.servers = session.Check(session.MasterEndpoints()),
       .authenticator = security ? security->links() : nullptr});
  const log::AdminReply reply =
      session.Check(session.Await<absl::StatusOr<log::AdminReply>>(
          [&](auto done) { replicas.Ask(request, done); }));
  if (reply.code() != 0) session.Fail(reply.message());
  const uint32_t generation =
      reply.has_status() ? reply.status().generation() : wanted.generation();
  if (session.json()) {
    return session.Print(absl::StrCat(R"({"generation":)", generation, "}"));
  }
  session.Print(generation == wanted.generation()
                    ? "The cluster has an empty log. The other masters and the "
                      "agents join within seconds; see 'mesos status'."
                    : "The masters had already begun a new log, so nothing was "
                      "changed; see 'mesos status'.");
}

}  // namespace quorate::cli::commands
