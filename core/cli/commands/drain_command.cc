#include "core/cli/commands/drain_command.h"

#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/cli/commands/transfer_commands.h"
#include "core/cli/drain/drain_client.h"
#include "core/cli/drain/service_mover.h"
#include "core/cli/table.h"
#include "core/client/cluster.h"
#include "core/client/maintenance.h"
#include "core/client/refusal.h"

namespace quorate::cli::commands {
namespace {

constexpr char kDrainUsage[] = R"(usage: mesos drain [flags] [AGENT]

Empties AGENT. It stops offering the agent, has Marathon replace the agent's
instances within their upgradeStrategy, waits for its Chronos runs, and then
kills what is left, such as instances with persistent volumes. If the command is
interrupted, run it again. AGENT is an id or a host name. Without AGENT, lists
the agents that are not active and the machines of the maintenance schedule.
If no Marathon answers, it warns and kills the instances without moving them.

  --now             kill all tasks at once, without moving any
  --max_grace_period=TIME
                    give each Chronos run at most TIME to end, and each killed
                    task at most TIME to exit, such as 30secs
  --wait=TIME       exit with 3 if the moves take longer; they go on
  --mark_gone       remove the agent for good once it is drained; with --now,
                    also one that is not connected
  --move_volumes    first move its volumes, with their apps, to other agents
  --leave_volumes   let --mark_gone go on although the agent has persistent
                    volumes; their apps stay down
  --detach          return after the moves, as soon as the kills have begun
  --no-kill         stop after the moves; what is left keeps running
  --deactivate      only stop offering the agent; its tasks keep running
  --reactivate      offer the agent again, and cancel its moves
)";

void FailUnlessOk(Session& session, const absl::Status& status) {
  if (!status.ok()) session.Fail(session.WithMasterHint(status).message());
}

// Returns the last report on the agent.
std::string ChangeAgent(Session& session, const DrainClient::Options& options) {
  std::optional<DrainClient> client;
  const auto report =
      session.Await<absl::StatusOr<std::string>>([&](auto done) {
        client.emplace(session.clock(), session.leader(), options,
                       DrainClient::Callbacks{[&](const std::string& line) {
                                                session.Progress(line);
                                              },
                                              done});
      });
  FailUnlessOk(session, report.status());
  return *report;
}

ServiceMover::Outcome RunMover(Session& session, Session::Client* marathon,
                               const ServiceMover::Options& options) {
  std::optional<ServiceMover> mover;
  const auto outcome =
      session.Await<absl::StatusOr<ServiceMover::Outcome>>([&](auto done) {
        mover.emplace(session.clock(), session.leader(), marathon, options,
                      ServiceMover::Callbacks{[&](const std::string& line) {
                                                session.Progress(line);
                                              },
                                              done});
      });
  FailUnlessOk(session, outcome.status());
  return *outcome;
}

// Returns only if the remaining tasks may be killed.
void MoveServices(Session& session, ServiceMover::Options options) {
  using State = ServiceMover::Outcome::State;
  ServiceMover::Outcome outcome = RunMover(session, nullptr, options);
  if (outcome.state == State::kNeedsMarathon) {
    options.marathon_is_optional = true;
    outcome = RunMover(
        session,
        session.servers().chosen ? session.FindMarathon() : &session.marathon(),
        options);
  }
  if (outcome.state == State::kDone) return;
  session.Fail(
      absl::StrCat(
          "the agent is deactivated, but not empty:\n  ",
          absl::StrJoin(outcome.remaining, "\n  "), "\n",
          outcome.state == State::kWaiting
              ? "Run the command again to go on waiting. "
              : "",
          "--now kills what is left, and --reactivate ends the drain."),
      Session::kFailed);
}

// The agent is active even if this fails, and a move causes no outage.
void CancelMoves(Session& session, const std::string& report) {
  const client::AgentDrain agent = session.Check(DecodeAgentReport(report));
  if (!MayRunServices(agent)) return;
  Session::Client* const marathon = session.FindMarathon();
  const absl::Status status =
      marathon == nullptr
          ? absl::NotFoundError("name Marathon with --marathon")
          : session
                .Send(*marathon,
                      {.method = "DELETE", .target = DrainTarget(agent.id)})
                .status();
  if (status.ok()) return;
  session.Note(
      absl::StrCat("any moves that a drain has started will go on, unless "
                   "'mesos rebalance --cancel' ends them: ",
                   status.message()));
}

client::AgentDrain AskAboutDrain(Session& session, const std::string& name) {
  const auto agent = DecodeAgentReport(session.Master(ReportRequest(name)));
  FailUnlessOk(session, agent.status());
  return *agent;
}

// Empty in a cluster without a Marathon that lists volumes.
std::vector<client::VolumeRecord> RecordedVolumes(Session& session,
                                                  const std::string& agent_id) {
  if (session.FindMarathon() == nullptr) return {};
  auto volumes = VolumesOnAgent(session, agent_id);
  if (volumes.ok()) return *std::move(volumes);
  if (absl::IsNotFound(volumes.status())) return {};
  // Retiring an agent needs only the masters, and deletes nothing on its disk.
  if (client::NobodyListens(volumes.status()) ||
      client::IsDenied(volumes.status())) {
    session.Note(absl::StrCat(
        "Marathon does not list the agent's volumes, so look into its "
        "WORK_DIR/volumes before you give up the disk: ",
        volumes.status().message()));
    return {};
  }
  session.Fail(
      absl::StrCat("cannot ask Marathon for the agent's volumes; "
                   "--leave_volumes skips that: ",
                   volumes.status().message()));
}

// The action for --mark_gone. An agent that is not connected cannot be drained.
DrainClient::Action PlanRetirement(Session& session, const std::string& name,
                                   bool now, bool leave_volumes) {
  const client::AgentDrain agent = AskAboutDrain(session, name);
  if (!leave_volumes) RequireNoVolumes(session, agent.id);
  if (agent.connected) return DrainClient::Action::kDrain;
  if (!now && agent.state != "DRAINED" && agent.state != "GONE") {
    session.Fail(
        "the agent is not connected, and may still run tasks; start it, or add "
        "--now to give them up");
  }
  return DrainClient::Action::kMarkGone;
}

}  // namespace

void RequireNoVolumes(Session& session, const std::string& agent_id) {
  const auto list = session.Check(session.AskMaster<client::AgentList>(
      {.target = "/slaves?slave_id=" + http::PercentEncode(agent_id)}));
  std::string host;
  std::set<std::string> left;
  for (const client::Agent& agent : list.agents) {
    host = agent.hostname;
    for (const std::string& id : agent.VolumeIds())
      left.insert("persistent volume " + id);
  }
  // Only Marathon knows named volumes, and those of an agent that is away.
  for (const client::VolumeRecord& each : RecordedVolumes(session, agent_id)) {
    host = each.host;
    const std::string text = absl::StrCat(
        each.kind, " volume ",
        each.kind == "persistent" ? each.persistence_id : each.name);
    if (!IsFormerCopy(each)) {
      left.insert(text);
    } else if (each.kind == "persistent") {
      left.erase(text);
    }
  }
  if (left.empty()) return;
  session.Fail(Printable(absl::StrCat(
      host, " still has the ", *left.begin(),
      left.size() > 1 ? absl::StrCat(" and ", left.size() - 1, " more") : "",
      ", so nothing was changed; see 'mesos volume list'. 'mesos drain "
      "--move_volumes' moves them. --leave_volumes retires it anyway, and its "
      "apps stay down")));
}

void EmptyAgent(Session& session, const std::string& agent_id,
                std::optional<io::Duration> wait) {
  MoveServices(session, {.agent = agent_id, .limit = wait});
  ChangeAgent(session, {.agent = agent_id});
}

void Drain(Session& session) {
  DrainClient::Options options;
  std::optional<io::Duration> wait;
  bool now = false, kill = true, detach = false;
  bool leave_volumes = false, move_volumes = false;
  bool deactivate = false, reactivate = false;
  session.AddFlag(&kill, "kill");
  session.AddFlag(&now, "now");
  session.AddFlag(&options.max_grace_period, "max_grace_period");
  session.AddFlag(&wait, "wait");
  session.AddFlag(&options.mark_gone, "mark_gone");
  session.AddFlag(&leave_volumes, "leave_volumes");
  session.AddFlag(&move_volumes, "move_volumes");
  session.AddFlag(&detach, "detach");
  session.AddFlag(&deactivate, "deactivate");
  session.AddFlag(&reactivate, "reactivate");
  const std::vector<std::string> words = session.Parse({kDrainUsage, 0, 1});
  const bool tunes = now || options.max_grace_period || wait ||
                     options.mark_gone || detach || move_volumes || !kill;
  if (deactivate + reactivate + tunes > 1) {
    session.FailUsage("--deactivate and --reactivate take no other drain flag");
  }
  if (wait && now) session.FailUsage("--wait cannot be used with --now");
  if (!kill && (now || options.mark_gone))
    session.FailUsage("--no-kill cannot be used with --now or --mark_gone");
  if (leave_volumes && !options.mark_gone)
    session.FailUsage("--leave_volumes needs --mark_gone");
  if (words.empty()) {
    if (tunes || deactivate || reactivate)
      session.FailUsage("AGENT is missing");
    const auto drains = session.Check(session.AskMaster<client::DrainReport>(
        {.target = "/maintenance/drains"}));
    return session.Show(drains.source, DrainsLines(drains));
  }
  options.agent = words.front();
  options.wait = !detach;
  if (move_volumes)
    MoveVolumesOff(session, AskAboutDrain(session, options.agent).id, wait);
  if (options.mark_gone)
    options.action = PlanRetirement(session, options.agent, now, leave_volumes);
  if (deactivate) {
    options.action = DrainClient::Action::kDeactivate;
  } else if (reactivate) {
    options.action = DrainClient::Action::kReactivate;
  } else if (!now && options.action == DrainClient::Action::kDrain) {
    // Also with --detach: the master finishes a drain only from its kills on.
    MoveServices(session, {options.agent, options.max_grace_period, wait});
  }
  if (!kill) options.action = DrainClient::Action::kDeactivate;
  const std::string report = ChangeAgent(session, options);
  if (reactivate) CancelMoves(session, report);
  if (session.json()) session.Print(report);
}

}  // namespace quorate::cli::commands
