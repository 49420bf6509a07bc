#include "core/cli/commands/marathon_port.h"

#include <algorithm>
#include <chrono>

#include "absl/strings/str_cat.h"
#include "core/base/json/copy.h"
#include "core/cli/commands/settings_commands.h"
#include "core/hosts/setting_values.h"
#include "core/protocol/client/codes.h"

namespace quorate::cli::commands {
namespace {

constexpr io::Duration kMaxWaitForMovedMarathon = std::chrono::minutes(1);
// A load balancer keeps off the former port until its host's next renewal.
constexpr io::Duration kTimeToReleasePort = std::chrono::seconds(5);

// Marathon knows best whether it is in the way. The deployment itself reports
// any other error of this request.
bool IsRefusedForMarathonsPort(Session& session,
                               const compose::Translation& draft) {
  const auto trial =
      session.Marathon({.method = "PUT",
                        .target = "/v2/apps?partialUpdate=false&dryRun=true",
                        .body = json::ToText(json::Value(draft.apps))});
  return client::CodesOf(trial.status()).contains(client::kMarathonPortCode);
}

}  // namespace

bool MustMoveMarathon(Session& session, const compose::Translation& draft) {
  const int usual = settings::MarathonPort({});
  const bool needs_port =
      std::ranges::any_of(draft.apps, [&](const auto& each) {
        return std::ranges::any_of(
            each["container"]["portMappings"].items(),
            [&](const json::Value& port) {
              return port["protocol"].AsString() == "tcp" &&
                     (port["servicePort"].AsInt(0) == usual ||
                      port["hostPort"].AsInt(0) == usual);
            });
      });
  return needs_port && session.FindsMarathonAtMasters() &&
         MayChooseSetting(session, settings::kMarathonPortName) &&
         IsRefusedForMarathonsPort(session, draft);
}

std::string MoveMarathon(Session& session) {
  std::string warning = absl::StrCat(
      "warning: the project takes port ", settings::MarathonPort({}),
      " from Marathon, which moves to ", settings::kSpareMarathonPort,
      "; change your own scripts and firewall rules that name its port");
  session.Progress(warning);
  if (!session.shell().Confirm("Move Marathon now?").value_or(true))
    session.Fail("nothing was changed; publish another port");
  ApplySetting(session, settings::kMarathonPortName,
               absl::StrCat(settings::kSpareMarathonPort));
  session.Sleep(kTimeToReleasePort);
  const io::Instant deadline = session.clock().Now() + kMaxWaitForMovedMarathon;
  for (; session.clock().Now() < deadline;
       session.Sleep(std::chrono::seconds(1))) {
    session.ForgetMarathon();
    const Session::Client* found = session.FindMarathon();
    if (found != nullptr &&
        found->server().port == settings::kSpareMarathonPort &&
        session.Marathon({.target = "/v2/info"}).ok())
      return warning;
  }
  session.Fail(absl::StrCat("Marathon has moved, but does not answer at port ",
                            settings::kSpareMarathonPort,
                            "; open that in the firewalls, and deploy again"));
}

}  // namespace quorate::cli::commands
