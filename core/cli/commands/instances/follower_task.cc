#include "core/cli/commands/instances/follower_task.h"

#include <string>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "core/cli/commands/follow_command.h"
#include "core/cli/commands/host_tools.h"
#include "core/cli/commands/user_paths.h"
#include "core/cli/deploy/follower.h"
#include "core/protocol/wire/followers.h"

namespace quorate::cli::commands {
namespace {

// No child inherits the variable, so no Compose file can refer to it.
std::string TakeVariable(Session& session, const char* name) {
  std::string text = session.host().Variable(name).value_or("");
  session.host().SetVariable(name, std::nullopt);
  return text;
}

void GiveUpRoot(Session& session, follow::GitWorkspaceOptions& options) {
  const auto variables =
      session.shell().tools().ContinueConfined(options.program);
  options.is_confined = variables.ok();
  if (variables.ok()) {
    options.environment = *variables;
    return;
  }
  if (const absl::Status left = session.shell().tools().ContinueAsNobody();
      !left.ok())
    session.Fail(left.message());
  session.Note(
      absl::StrCat("warning: this host cannot confine builds, so only prebuilt "
                   "images are deployed: ",
                   variables.status().message()));
}

// Precedes Session::Parse, which reads these variables.
void ExportFollowerLogin(Session& session,
                         follow::GitWorkspaceOptions& options) {
  const auto add = [&](const char* name, const std::string& value) {
    session.host().SetVariable(name, value);
    options.environment.push_back(absl::StrCat(name, "=", value));
  };
  const std::string masters = TakeVariable(session, wire::kFollowerMasters);
  add("MESOS_MASTER",
      absl::StrReplaceAll(masters, {{"https://", ""}, {"http://", ""}}));
  add("LIBPROCESS_SSL_ENABLED",
      masters.starts_with("https:") ? "true" : "false");
  if (const auto pem = TakeVariable(session, wire::kFollowerAuthority);
      !pem.empty())
    add("LIBPROCESS_SSL_CA_FILE",
        session.Check(session.shell().tools().FileInMemory(pem)));
  if (const auto token = TakeVariable(session, wire::kFollowerToken);
      !token.empty())
    add("MESOS_CREDENTIAL",
        session.Check(session.shell().tools().FileInMemory(token)));
  add("HOME", options.home);
}

}  // namespace

void FollowOrServe(Session& session) {
  const std::vector<std::string>& words = session.arguments();
  // The task's shell asks this first; see
  // core/marathon/projects/routes/follower_app.cc.
  if (words.size() == 1 && words[0] == "--can-confine") return;
  if (words.size() != 1 || !words[0].starts_with("--follower="))
    return FollowRepository(session);
  // The path is read now, since an upgrade deletes the file behind the link.
  follow::GitWorkspaceOptions options = {
      .program = session.Check(PathOfThisProgram(session.host()))};
  if (!TakeVariable(session, "QUORATE_CONFINE").empty())
    GiveUpRoot(session, options);
  options.home = session.Check(session.host().WorkingDirectory());
  options.credentials = TakeVariable(session, wire::kFollowerCredentials);
  absl::StripAsciiWhitespace(&options.credentials);
  ExportFollowerLogin(session, options);
  follow::Identity identity = {
      .principal = TakeVariable(session, wire::kFollowerPrincipal),
      .version = TakeVariable(session, "MARATHON_APP_VERSION"),
      .is_confined = options.is_confined};
  session.AddFlag(&identity.project, "follower");
  session.Parse({""});
  const auto workspace = session.Check(
      session.shell().tools().NewGitWorkspace(std::move(options)));
  ServeAsFollower(session, *workspace, identity);
}

}  // namespace quorate::cli::commands
