#include "core/cli/commands/client_moves.h"

#include <algorithm>
#include <set>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/base/text/table.h"
#include "core/cli/commands/drain_command.h"
#include "core/cli/commands/operations_command.h"
#include "core/cli/commands/transfer_commands.h"
#include "core/cli/drain/service_mover.h"
#include "core/protocol/answers/meanings.h"
#include "core/protocol/answers/volumes.pb.h"
#include "core/protocol/client/causes.h"
#include "core/protocol/client/refusal.h"
#include "io/status_macros.h"

namespace quorate::cli::commands {
namespace {

void FailUnlessOk(Session& session, const absl::Status& status) {
  if (!status.ok()) session.FailWith(session.WithMasterHint(status));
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
void MoveServices(Session& session, const ServiceMover::Options& options) {
  using State = ServiceMover::Outcome::State;
  ServiceMover::Outcome outcome = RunMover(session, nullptr, options);
  if (outcome.state == State::kNeedsMarathon)
    outcome = RunMover(session, &session.marathon(), options);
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

client::AgentDrain AskAboutDrain(Session& session, const std::string& name) {
  const auto agent = DecodeAgentReport(session.Master(ReportRequest(name)));
  FailUnlessOk(session, agent.status());
  return *agent;
}

// Empty in a cluster without a Marathon that lists volumes.
std::vector<answers::Volume> RecordedVolumes(Session& session,
                                             const std::string& agent_id) {
  if (session.FindMarathon() == nullptr) return {};
  auto volumes = VolumesOnAgent(session, agent_id);
  if (volumes.ok()) return *std::move(volumes);
  if (absl::IsNotFound(volumes.status())) return {};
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
    session.Because({client::kSilentHostCode})
        .Fail(
            "the agent is not connected, and may still run tasks; start it, or "
            "add "
            "--now to give them up");
  }
  return DrainClient::Action::kMarkGone;
}

}  // namespace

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
  for (const answers::Volume& each : RecordedVolumes(session, agent_id)) {
    host = HostOf(each);
    const std::string text = absl::StrCat(
        each.kind(), " volume ",
        each.kind() == "persistent" ? each.persistence_id() : each.name());
    if (!IsFormerCopy(each)) {
      left.insert(text);
    } else if (each.kind() == "persistent") {
      left.erase(text);
    }
  }
  if (left.empty()) return;
  session.Because({client::kLosesDataCode})
      .Fail(Printable(absl::StrCat(
          host, " still has the ", *left.begin(),
          left.size() > 1 ? absl::StrCat(" and ", left.size() - 1, " more")
                          : "",
          ", so nothing was changed; see 'mesos volume list'. 'mesos drain "
          "--move_volumes' moves them. --leave_volumes retires it anyway, and "
          "its "
          "apps stay down")));
}

std::string DrainFromClient(Session& session, DrainFlags flags) {
  DrainClient::Options& options = flags.client;
  if (flags.move_volumes) MoveVolumesOff(session, options.agent, flags.wait);
  if (options.mark_gone)
    options.action =
        PlanRetirement(session, options.agent, flags.now, flags.leave_volumes);
  if (!flags.now && options.action == DrainClient::Action::kDrain)
    MoveServices(session,
                 {options.agent, options.max_grace_period, flags.wait});
  if (!flags.kill) options.action = DrainClient::Action::kDeactivate;
  return ChangeAgent(session, options);
}

}  // namespace quorate::cli::commands
