#include "core/cli/commands/promote_command.h"

#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/cli/commands/deployments.h"
#include "core/cli/commands/names.h"
#include "core/cli/table.h"
#include "core/client/deployments.h"
#include "core/client/framework_client.h"

namespace quorate::cli::commands {
namespace {

constexpr char kPromoteUsage[] = R"(usage: mesos promote [flags] APP

Lets an upgrade that is held at its canaries replace the remaining instances,
and shows progress until it ends. The label QUORATE_CANARY_INSTANCES holds an
upgrade. 'mesos rollback APP' gives it up instead.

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
  FollowDeployment(session, answer.deployment_id);
}

}  // namespace quorate::cli::commands
