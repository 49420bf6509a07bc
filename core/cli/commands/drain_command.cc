#include "core/cli/commands/drain_command.h"

#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/base/text/table.h"
#include "core/cli/commands/client_moves.h"
#include "core/cli/commands/host_names.h"
#include "core/cli/commands/operations_command.h"
#include "core/protocol/answers/lists.h"
#include "core/protocol/answers/meanings.h"
#include "core/protocol/answers/operations.pb.h"
#include "core/protocol/answers/volumes.pb.h"
#include "core/protocol/client/decode.h"

namespace quorate::cli::commands {
namespace {

constexpr char kDrainUsage[] = R"(usage: mesos drain [flags] [HOST]
example: mesos drain host2 --move-volumes
         mesos drain host2 --reactivate

Moves the services off HOST. It gives the host nothing new, replaces its
instances on other hosts as an upgrade would, waits for its running jobs, and
then kills what is left, such as instances with volumes. The masters do the
work, so it goes on if the command is interrupted; see 'mesos operations'. It
refuses while Marathon is down, and exits with 3 if it has stopped a service for
which no other host has room. HOST is a name, or an id from 'mesos agents'.
Without HOST, lists the hosts that are not active and the machines of the
maintenance schedule.

  --now             kill all instances at once, without moving any
  --max-grace-period=TIME
                    give each running job at most TIME to end, and each killed
                    instance at most TIME to exit, such as 30secs
  --wait=TIME       exit with 3 if the moves take longer; they go on
  --mark-gone       remove the host for good once it is drained; with --now,
                    also one that is not connected
  --move-volumes    first move its volumes, with their services, to other hosts
  --leave-volumes   let --mark-gone go on although the host has volumes; their
                    services stay down
  --detach          return after the moves, as soon as the kills have begun
  --no-kill         stop after the moves; what is left keeps running
  --deactivate      only keep new instances away; the host's own keep running
  --reactivate      let the host take instances again, and cancel its drain
)";

// A cancellation waits 3 s for a Marathon that is away, and then reactivates.
constexpr io::Duration kReactivationWait = std::chrono::seconds(10);

struct AgentReport {
  std::string text;
  client::AgentDrain agent;
  answers::List<answers::Operation> operations;
};

AgentReport CheckReport(Session& session,
                        const absl::StatusOr<std::string>& body) {
  if (!body.ok()) session.FailWith(session.WithMasterHint(body.status()));
  client::AgentDrain agent = session.Check(DecodeAgentReport(body));
  agent.hostname = session.HostName(agent.hostname);
  return {*body, agent,
          session.Check(client::DecodeText<answers::OperationList>(body))
              .operations()};
}

AgentReport ReportAgain(Session& session, const std::string& agent_id) {
  return CheckReport(session, ThroughFailover(session, [&] {
                       return session.Master(ReportRequest(agent_id));
                     }));
}

json::Value::Object DrainBody(const DrainFlags& flags) {
  json::Value::Object body{
      {"agent", json::Value(flags.client.agent)},
      {"now", json::Value(flags.now)},
      {"kill", json::Value(flags.kill)},
      {"mark_gone", json::Value(flags.client.mark_gone)},
      {"move_volumes", json::Value(flags.move_volumes)},
      {"leave_volumes", json::Value(flags.leave_volumes)},
      // Otherwise a master of release 3.5 may go on without Marathon.
      {"require_marathon", json::Value(true)}};
  if (const auto& period = flags.client.max_grace_period) {
    body["max_grace_period_seconds"] =
        json::Value(std::chrono::duration<double>(*period).count());
  }
  return body;
}

// The master warns of the same, but cannot ask.
void ConfirmOutages(Session& session, const std::string& agent_id) {
  if (!session.shell().IsInteractive() || session.FindMarathon() == nullptr)
    return;
  const auto list = session.AskMarathon<answers::VolumeList>(
      {.target = "/v2/quorate/volumes"});
  // The drain itself deals with a Marathon that does not answer.
  if (!list.ok()) return;
  std::set<std::string> here, elsewhere;
  for (const answers::Volume& volume : list->volumes()) {
    if (volume.state() != "in-use") continue;
    std::set<std::string>& apps =
        volume.agent_id() == agent_id ? here : elsewhere;
    apps.insert(volume.apps().begin(), volume.apps().end());
    if (!volume.app_id().empty()) apps.insert(volume.app_id());
  }
  for (const std::string& app : elsewhere) here.erase(app);
  if (here.empty()) return;
  RequireConsent(session,
                 absl::StrCat(Printable(absl::StrJoin(here, ", ")),
                              " will be down until the agent is reactivated, "
                              "because the data is there. "
                              "--move-volumes avoids that."));
}

// This and the next return the last report on the agent.
std::string DrainAgent(Session& session, DrainFlags flags) {
  const auto found = session.Master(ReportRequest(flags.client.agent));
  if (absl::IsNotFound(found.status()) && flags.now && flags.client.mark_gone) {
    // A framework may still wait for a task on an agent that the masters have
    // forgotten. They refuse whatever is not an agent's id.
    RequireConsent(session, "The masters know no agent " +
                                Printable(flags.client.agent) +
                                ", so check that id for a mistake.");
    DrainClient::Options mark = flags.client;
    mark.action = DrainClient::Action::kMarkGone;
    const auto marked = session.Master(ChangeRequest(mark));
    if (marked.ok()) {
      session.Note("the masters had no record of " + Printable(mark.agent) +
                   ", and have marked that id as gone");
      return ReportAgain(session, mark.agent).text;
    }
    if (absl::IsUnavailable(marked.status())) session.FailWith(marked.status());
  }
  AgentReport report = CheckReport(session, found);
  const std::string id = flags.client.agent = report.agent.id;
  if (flags.kill && !flags.now && !flags.move_volumes &&
      !flags.client.mark_gone)
    ConfirmOutages(session, id);
  const answers::Operation drain = RunOnMaster(
      session, DrainBody(flags),
      {.wait = flags.wait, .agent_id = id, .until_kills = !flags.client.wait});
  if (drain.state() == "unsupported") {
    session.Note(
        "not every server can take part in a stored drain, so this command "
        "runs the steps; if it is interrupted, run it again");
    return DrainFromClient(session, flags);
  }
  RequireNoFailure(session, drain);
  report = ReportAgain(session, id);
  session.Progress(ProgressLine(report.agent));
  RequireNoneLeftDown(session, drain);
  return report.text;
}

std::string ReactivateAgent(Session& session, const std::string& name) {
  AgentReport report =
      CheckReport(session, session.Master(ReportRequest(name)));
  bool cancelled = false;
  for (const answers::Operation& each : report.operations) {
    if (!each.cancellable() || each.step() == answers::kStoppingStep) continue;
    CancelOperation(session, each, kReactivationWait);
    cancelled = true;
  }
  if (cancelled) report = ReportAgain(session, report.agent.id);
  if (cancelled && report.agent.state == "ACTIVE") {
    session.Progress(ProgressLine(report.agent));
    return report.text;
  }
  std::string text =
      ChangeAgent(session, {.agent = report.agent.id,
                            .action = DrainClient::Action::kReactivate,
                            .host_name = report.agent.hostname});
  if (!cancelled) CancelMoves(session, text);
  return text;
}

}  // namespace

void EmptyAgent(Session& session, const std::string& agent_id,
                std::optional<io::Duration> wait) {
  DrainAgent(session, {.client = {.agent = agent_id}, .wait = wait});
}

void Drain(Session& session) {
  DrainFlags flags;
  auto& [options, wait, now, kill, leave_volumes, move_volumes] = flags;
  bool require_marathon = true;  // It is accepted, and has no effect.
  bool detach = false, deactivate = false, reactivate = false;
  session.AddFlag(&kill, "kill");
  session.AddFlag(&now, "now");
  session.AddFlag(&options.max_grace_period, "max_grace_period");
  session.AddFlag(&wait, "wait");
  session.AddFlag(&options.mark_gone, "mark_gone");
  session.AddFlag(&leave_volumes, "leave_volumes");
  session.AddFlag(&move_volumes, "move_volumes");
  session.AddFlag(&require_marathon, "require_marathon");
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
    session.FailUsage("--no-kill cannot be used with --now or --mark-gone");
  if (leave_volumes && !options.mark_gone)
    session.FailUsage("--leave-volumes needs --mark-gone");
  if (words.empty()) {
    if (tunes || deactivate || reactivate) session.FailUsage("HOST is missing");
    const auto drains = session.Check(session.AskMaster<client::DrainReport>(
        {.target = "/maintenance/drains"}));
    return session.Show(drains.source,
                        DrainsLines(WithHostNames(session, drains)));
  }
  options.agent = words.front();
  if (const client::JoinedHost* host = session.FindHost(options.agent))
    options.host_name = host->name;
  options.wait = !detach;
  if (deactivate) options.action = DrainClient::Action::kDeactivate;
  const std::string report = deactivate ? ChangeAgent(session, options)
                             : reactivate
                                 ? ReactivateAgent(session, options.agent)
                                 : DrainAgent(session, flags);
  if (session.json()) session.Print(report);
}

}  // namespace quorate::cli::commands
