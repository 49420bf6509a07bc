#include "core/cli/commands/rebalance_command.h"

#include <algorithm>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/cli/drain/drain_client.h"
#include "core/cli/drain/rebalance.h"
#include "core/client/cluster.h"
#include "core/client/deployments.h"
#include "core/client/framework_client.h"
#include "core/client/maintenance.h"

namespace quorate::cli::commands {
namespace {

constexpr char kRebalanceUsage[] = R"(usage: mesos rebalance [flags] [APP]

Moves instances, within their upgradeStrategy, until they are spread over hosts
and zones, and as their GROUP_BY, UNIQUE and MAX_PER constraints ask. APP is an
app, a pod or a group; without it, all are rebalanced. Exits with 3 if the
spread of a constraint stays uneven.

  --dry-run         show the moves, and change nothing
  --wait=TIME       exit with 3 if the moves take longer; they go on
  --cancel          cancel the moves that are under way
)";

// Repeats a read through a failover. `send` returns a StatusOr.
template <typename Send>
auto ThroughFailover(Session& session, Send send) {
  const io::Instant deadline = session.clock().Now() + DrainClient::kMaxOutage;
  auto answer = send();
  while (absl::IsUnavailable(answer.status()) &&
         session.clock().Now() < deadline) {
    session.Sleep(DrainClient::kPollInterval);
    answer = send();
  }
  return session.Check(std::move(answer));
}

absl::StatusOr<client::Answer<client::RebalancePlan>> RequestMoves(
    Session& session, const std::string& path, bool dry_run) {
  const auto agents =
      session.AskMaster<client::AgentList>({.target = "/slaves"});
  if (!agents.ok()) return agents.status();
  const auto drains =
      session.AskMaster<client::DrainReport>({.target = "/maintenance/drains"});
  if (!drains.ok()) return drains.status();
  return session.AskMarathon<client::RebalancePlan>(
      {.method = "POST",
       .target = absl::StrCat("/v2/quorate/rebalance", path,
                              dry_run ? "?dryRun=true" : ""),
       .body = RebalanceBody(*agents, *drains)});
}

void AwaitMoves(Session& session, const std::string& path,
                const client::RebalancePlan& plan,
                std::optional<io::Duration> wait) {
  const io::Instant start = session.clock().Now();
  for (std::vector<std::string> shown;;) {
    std::vector<std::string> lines =
        UnfinishedMoves(plan, ThroughFailover(session, [&] {
                          return session.AskMarathon<client::AppList>(
                              {.target = "/v2/quorate/apps" + path});
                        }));
    if (lines.empty()) return;
    for (const std::string& line : lines) {
      if (std::ranges::count(shown, line) == 0) session.Progress(line);
    }
    shown = std::move(lines);
    if (wait && session.clock().Now() - start >= *wait) {
      session.Fail(
          "the moves have not ended within --wait; they go on, unless 'mesos "
          "rebalance --cancel' ends them",
          Session::kFailed);
    }
    session.Sleep(DrainClient::kPollInterval);
  }
}

}  // namespace

void Rebalance(Session& session) {
  bool dry_run = false;
  bool cancel = false;
  std::optional<io::Duration> wait;
  session.AddFlag(&dry_run, "dry_run");
  session.AddFlag(&wait, "wait");
  session.AddFlag(&cancel, "cancel");
  const std::vector<std::string> words = session.Parse({kRebalanceUsage, 0, 1});
  if (dry_run + cancel + wait.has_value() > 1)
    session.FailUsage("give only one of --dry-run, --wait and --cancel");
  const std::string path = words.empty() ? "" : client::IdPath(words.front());
  if (cancel) {
    const auto answer =
        session.Check(session.AskMarathon<client::CancelledMoves>(
            {.method = "DELETE", .target = "/v2/quorate/rebalance" + path}));
    return session.Show(answer.source, {absl::StrCat("cancelled moves: ",
                                                     answer.cancelled.size())});
  }
  const auto plan = session.Check(RequestMoves(session, path, dry_run));
  if (dry_run || plan.apps.empty())
    return session.Show(plan.source, RebalanceLines(plan));
  for (const std::string& line : RebalanceLines(plan)) session.Progress(line);
  AwaitMoves(session, path, plan, wait);
  // A replacement goes elsewhere if its destination makes no fitting offer.
  const auto rest = ThroughFailover(
      session, [&] { return RequestMoves(session, path, /*dry_run=*/true); });
  if (!rest.apps.empty()) {
    session.Fail(absl::StrCat("not every spread is even; what remains is:\n  ",
                              absl::StrJoin(RebalanceLines(rest), "\n  ")),
                 Session::kFailed);
  }
  session.Show(plan.source, {"The instances are spread evenly."});
}

}  // namespace quorate::cli::commands
