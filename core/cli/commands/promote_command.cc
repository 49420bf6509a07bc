#include "core/cli/commands/promote_command.h"

#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/base/text/table.h"
#include "core/cli/commands/deployments.h"
#include "core/cli/commands/names.h"
#include "core/protocol/client/deployments.h"
#include "core/protocol/client/framework_client.h"

namespace quorate::cli::commands {
namespace {

constexpr char kPromoteUsage[] = R"(usage: mesos promote [flags] NAME
example: mesos promote shop/web

Lets an upgrade that is held at its canaries replace the remaining instances,
and shows progress until it and the deployments that wait for it have ended. The
label QUORATE_CANARY_INSTANCES holds an upgrade. 'mesos rollback NAME' gives it
up instead.

  --force           promote although the canaries are not all available
  --detach          return without waiting for the upgrade
)";

}  // namespace

void Promote(Session& session) {
  bool force = false;
  bool detach = false;
  session.AddFlag(&force, "force");
  session.AddFlag(&detach, "detach");
  const std::vector<std::string> words = session.Parse({kPromoteUsage, 1, 1});
  const std::string id = FindApp(session, words.front()).id;
  const auto answer = session.Check(session.AskMarathon<client::AcceptedChange>(
      {.method = "POST",
       .target = absl::StrCat("/v2/quorate/promote", client::IdPath(id),
                              force ? "?force=true" : "")}));
  const std::string line = Printable(absl::StrCat(id, " is promoted"));
  if (detach) return session.Show(answer.source, {line});
  session.Progress(line);
  std::vector<std::string> pending = {answer.deployment_id};
  DeployResult result;
  while (!pending.empty() && result.kind == DeployResult::Kind::kSucceeded) {
    result = RunDeployment(session, {}, {.follow = pending.back()});
    pending.pop_back();
    for (const std::string& older : result.awaited_by) {
      session.Progress("the earlier deployment " + older + " goes on");
      pending.push_back(older);
    }
  }
  ExitWith(session, result);
}

}  // namespace quorate::cli::commands
