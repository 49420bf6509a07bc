#include "prod/cmd/mesos/follower.h"

#include <cstdlib>
#include <filesystem>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "core/cli/commands/follow_command.h"
#include "core/cli/deploy/follower.h"
#include "core/protocol/wire/followers.h"
#include "prod/cmd/mesos/follow/confinement.h"
#include "prod/cmd/mesos/follow/git_workspace.h"

namespace quorate::prod {
namespace {

// No child inherits the variable, so no Compose file can refer to it.
std::string TakeVariable(const char* name) {
  const char* value = std::getenv(name);
  std::string text = value == nullptr ? "" : value;
  unsetenv(name);
  return text;
}

absl::StatusOr<std::string> PathOfThisProgram() {
  std::error_code error;
  const auto path = std::filesystem::read_symlink("/proc/self/exe", error);
  if (error) return ErrnoStatus(error.value(), "/proc/self/exe");
  return path.string();
}

void GiveUpRoot(Session& session, GitWorkspaceOptions& options) {
  const auto variables = ContinueConfined(options.program);
  options.is_confined = variables.ok();
  if (variables.ok()) {
    options.environment = *variables;
    return;
  }
  if (const absl::Status left = ContinueAsNobody(); !left.ok())
    session.Fail(left.message());
  session.Note(
      absl::StrCat("warning: this host cannot confine builds, so only prebuilt "
                   "images are deployed: ",
                   variables.status().message()));
}

// Precedes Session::Parse, which reads these variables.
void ExportFollowerLogin(Session& session, GitWorkspaceOptions& options) {
  const auto add = [&](const char* name, const std::string& value) {
    setenv(name, value.c_str(), 1);
    options.environment.push_back(absl::StrCat(name, "=", value));
  };
  const std::string masters = TakeVariable(wire::kFollowerMasters);
  add("MESOS_MASTER",
      absl::StrReplaceAll(masters, {{"https://", ""}, {"http://", ""}}));
  add("LIBPROCESS_SSL_ENABLED",
      masters.starts_with("https:") ? "true" : "false");
  if (const auto pem = TakeVariable(wire::kFollowerAuthority); !pem.empty())
    add("LIBPROCESS_SSL_CA_FILE", session.Check(FileInMemory(pem)));
  if (const auto token = TakeVariable(wire::kFollowerToken); !token.empty())
    add("MESOS_CREDENTIAL", session.Check(FileInMemory(token)));
  add("HOME", options.home);
}

}  // namespace

void FollowOrServe(Session& session) {
  const std::vector<std::string>& words = session.arguments();
  // The task's shell asks this first; see
  // core/marathon/projects/routes/follower_app.cc.
  if (words.size() == 1 && words[0] == "--can-confine") return;
  if (words.size() != 1 || !words[0].starts_with("--follower="))
    return cli::commands::FollowRepository(session);
  // The path is read now, since an upgrade deletes the file behind the link.
  GitWorkspaceOptions options = {.program = session.Check(PathOfThisProgram())};
  if (!TakeVariable("QUORATE_CONFINE").empty()) GiveUpRoot(session, options);
  options.home = std::filesystem::weakly_canonical(
      session.Check(ProcessLoadOptions()).working_directory);
  options.credentials = TakeVariable(wire::kFollowerCredentials);
  absl::StripAsciiWhitespace(&options.credentials);
  ExportFollowerLogin(session, options);
  cli::follow::Identity identity = {
      .principal = TakeVariable(wire::kFollowerPrincipal),
      .version = TakeVariable("MARATHON_APP_VERSION"),
      .is_confined = options.is_confined};
  session.AddFlag(&identity.project, "follower");
  session.Parse({""});
  const auto workspace =
      session.Check(NewGitWorkspace(session.loop(), std::move(options)));
  cli::commands::ServeAsFollower(session, *workspace, identity);
}

}  // namespace quorate::prod
