#include "core/cli/commands/rebalance_command.h"

#include <chrono>
#include <optional>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/cli/commands/host_names.h"
#include "core/cli/commands/operations_command.h"
#include "core/cli/drain/rebalance.h"
#include "core/protocol/answers/operations.pb.h"
#include "core/protocol/client/framework_client.h"
#include "core/protocol/client/refusal.h"

namespace quorate::cli::commands {
namespace {

constexpr char kRebalanceUsage[] = R"(usage: mesos rebalance [flags] [NAME]
example: mesos rebalance shop --dry-run

Moves instances, as many at a time as in an upgrade, until they are spread over
hosts and zones, and as their constraints (GROUP_BY, UNIQUE, MAX_PER) ask. NAME
is a project or a service; without it, all are rebalanced. Exits with 3 if the
spread of a constraint stays uneven. Marathon does the work, so it goes on if
the command is interrupted; see 'mesos operations'.

  --dry-run         show the moves, and change nothing
  --wait=TIME       exit with 3 if the moves take longer; they go on
  --cancel          cancel the moves that are under way
)";

// A new leader refuses with 422 until the master has listed the agents to it.
absl::StatusOr<answers::RebalancePlan> RequestPlan(Session& session,
                                                   const std::string& path,
                                                   bool dry_run) {
  constexpr io::Duration kMaxWaitForAgents = std::chrono::seconds(30);
  const io::Instant deadline = session.clock().Now() + kMaxWaitForAgents;
  for (;; session.Sleep(DrainClient::kPollInterval)) {
    auto answer = session.AskMarathon<answers::RebalancePlan>(
        {.method = "POST",
         .target = absl::StrCat("/v2/quorate/rebalance", path,
                                dry_run ? "?dryRun=true" : ""),
         .body = "{}"});
    if (client::HttpStatusOf(answer.status()) != 422 ||
        session.clock().Now() >= deadline)
      return answer;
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
        session.Check(session.AskMarathon<answers::CancelledMoves>(
            {.method = "DELETE", .target = "/v2/quorate/rebalance" + path}));
    return session.Show(
        client::SourceOf(answer),
        {absl::StrCat("cancelled moves: ", answer.cancelled().size())});
  }
  const auto plan = WithHostNames(
      session, session.Check(RequestPlan(session, path, dry_run)));
  if (dry_run || plan.apps().empty())
    return session.Show(client::SourceOf(plan), RebalanceLines(plan));
  for (const std::string& line : RebalanceLines(plan)) session.Progress(line);
  const std::string& id = plan.operation();
  RequireNoFailure(
      session,
      FollowOperation(session, id, {.wait = wait, .waits_for_moves = false}));
  session.Show(client::SourceOf(plan), {"The instances are spread evenly."});
}

}  // namespace quorate::cli::commands
