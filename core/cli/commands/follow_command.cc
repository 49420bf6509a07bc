#include "core/cli/commands/follow_command.h"

#include <chrono>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "core/cli/compose/names.h"
#include "core/cli/table.h"
#include "core/json/copy.h"
#include "core/problems/remedies.h"
#include "core/wire/followers.h"

namespace quorate::cli::commands {
namespace {

constexpr char kFollowUsage[] =
    R"(usage: mesos follow [flags] PROJECT URL
       mesos follow [--now | --stop] PROJECT
       mesos follow
example: mesos follow shop https://git.example.com/shop.git --branch=main

Has the cluster fetch, build and deploy each new commit of a Git repository, and
waits for the first one. Repeat the command to change a setting; the variables
and the credentials stay unless you give them again. Without a URL, it shows the
last commit and its log, and without a project, all that are followed.

  --branch=NAME           by default the repository's own
  --path=PATH             the Compose file, or its directory, in the repository
  --git-credentials=FILE  holds USER:PASSWORD, an access token or a private SSH
                          key, which becomes the secret PROJECT/git
  --env-file=FILE         the project's variables, which replace its .env
  --every=TIME            how often to look for a commit (1m)
  --now                   deploys the latest commit again
  --stop                  stops following; the services stay
  --detach                does not wait for the deployment
)";

constexpr size_t kMaxFollowFileBytes = 256 << 10;
constexpr io::Duration kFollowPatience = std::chrono::minutes(5);

struct FollowFlags {
  bool has_settings() const {
    return branch || path || credentials || env_file || every;
  }

  std::optional<std::string> branch, path, credentials, env_file;
  std::optional<flags::Duration> every;
  bool now = false, stop = false, detach = false;
};

std::string FieldOfSource(const json::Value& source, const char* key) {
  return Printable(source[key].AsString());
}

std::string StateOfSource(const json::Value& source) {
  return source["heldServices"].items().empty() ? FieldOfSource(source, "state")
                                                : "held";
}

std::string ReadFollowFile(Session& session, const std::string& path) {
  auto text = session.shell().files().ReadUpTo(path, kMaxFollowFileBytes + 1);
  if (text.ok() && text->size() > kMaxFollowFileBytes)
    text = absl::OutOfRangeError("it has more than 256 KiB");
  if (!text.ok())
    session.Fail(absl::StrCat(Printable(path), ": ", text.status().message()));
  return *text;
}

std::vector<std::string> SourceLines(const json::Value& source) {
  std::vector<std::string> lines;
  for (const absl::string_view line :
       absl::StrSplit(source["log"].AsString(), '\n', absl::SkipEmpty()))
    lines.push_back("  " + Printable(line));
  for (const char* key : {"fetchError", "waitReason"}) {
    if (source[key].is_string()) lines.push_back(FieldOfSource(source, key));
  }
  for (const json::Value& each : source["heldServices"].items()) {
    const std::string id = Printable(each.AsString());
    lines.push_back(
        absl::StrCat(id, " is held at its canaries until ",
                     problems::Advice(problems::Remedy::kPromoteCanaries, id)));
  }
  const std::string commit = FieldOfSource(source, "commit").substr(0, 12);
  lines.push_back(absl::StrCat(FieldOfSource(source, "id"), ": ",
                               StateOfSource(source),
                               commit.empty() ? "" : ", commit ", commit));
  if (source["hook"].is_string())
    lines.push_back("after a push, POST to this path at any master: " +
                    FieldOfSource(source, "hook"));
  return lines;
}

void ListSources(Session& session, const json::Value& answer) {
  Table table({{"PROJECT"}, {"STATE"}, {"COMMIT"}, {"BRANCH"}, {"REPOSITORY"}});
  for (const json::Value& source : answer["sources"].items()) {
    table.Add({FieldOfSource(source, "id"), StateOfSource(source),
               FieldOfSource(source, "commit").substr(0, 12),
               FieldOfSource(source, "branch"),
               FieldOfSource(source, "repository")});
  }
  session.Show(answer, table.Lines());
}

http::Request FollowRequest(Session& session, const std::string& project,
                            const std::string& url, const FollowFlags& flags) {
  const std::string target = wire::kSourcesPath + ("/" + project);
  const auto earlier = session.Marathon({.target = target});
  if (!absl::IsNotFound(earlier.status())) session.Check(earlier);
  json::Value::Object body = {{"repository", json::Value(url)}};
  for (const char* key : {"variables", "credentials"}) {
    // Credentials are not sent to another server unasked.
    if (earlier.ok() && (*earlier)[key].is_string() &&
        (key[0] == 'v' || (*earlier)["repository"].AsString() == url))
      body[key] = (*earlier)[key];
  }
  if (flags.branch) body["branch"] = json::Value(*flags.branch);
  if (flags.path) body["path"] = json::Value(*flags.path);
  if (flags.every)
    body["intervalSeconds"] = json::Value(
        int64_t{io::Duration(*flags.every) / std::chrono::seconds(1)});
  if (flags.env_file)
    body["variables"] = json::Value(ReadFollowFile(session, *flags.env_file));
  if (flags.credentials) {
    body["credentials"] = json::Value(project + "/git");
    session.Check(
        session.Master({.method = "PUT",
                        .target = "/secrets/" + project + "/git",
                        .body = ReadFollowFile(session, *flags.credentials)}));
  }
  return {.method = "PUT",
          .target = target,
          .body = json::ToText(json::Value(body))};
}

json::Value AwaitSource(Session& session, const std::string& target) {
  std::string said;
  for (io::Instant heard = session.clock().Now();;
       session.Sleep(std::chrono::milliseconds(500))) {
    const auto source = session.Marathon({.target = target});
    const bool is_overdue = session.clock().Now() - heard > kFollowPatience;
    if (absl::IsUnavailable(source.status()) && !is_overdue) continue;
    const std::string state = FieldOfSource(session.Check(source), "state");
    if (state == "deployed" || state == "failed" || is_overdue) return *source;
    if (state != "waiting") heard = session.clock().Now();
    const std::string line =
        state == "waiting"
            ? FieldOfSource(*source, "waitReason")
            : "deploying commit " + FieldOfSource(*source, "commit");
    if (!line.empty() && std::exchange(said, line) != line)
      session.Progress(line);
  }
}

}  // namespace

void FollowRepository(Session& session) {
  FollowFlags flags;
  session.AddFlag(&flags.branch, "branch");
  session.AddFlag(&flags.path, "path");
  session.AddFlag(&flags.credentials, "git_credentials");
  session.AddFlag(&flags.env_file, "env_file");
  session.AddFlag(&flags.every, "every");
  session.AddFlag(&flags.now, "now");
  session.AddFlag(&flags.stop, "stop");
  session.AddFlag(&flags.detach, "detach");
  const std::vector<std::string> words = session.Parse({kFollowUsage, 0, 2});
  if (flags.has_settings() && words.size() < 2)
    session.FailUsage("a setting needs PROJECT and URL");
  if (flags.now + flags.stop > (words.size() == 1 ? 1 : 0))
    session.FailUsage("give either --now or --stop, and only PROJECT");
  const auto all = session.Marathon({.target = wire::kSourcesPath});
  if (absl::IsNotFound(all.status()))
    session.Fail("following needs a Marathon of release 3.3 or later");
  if (words.empty()) return ListSources(session, session.Check(all));
  const std::string project = compose::IdSegment(words[0]);
  if (project.empty() || words[0].find_first_of("/:", 1) != std::string::npos)
    session.FailUsage("the first word is the project's name, such as shop");
  const std::string target = wire::kSourcesPath + ("/" + project);
  http::Request request = {.target = target};
  if (flags.stop) request.method = "DELETE";
  if (flags.now) request = {.method = "POST", .target = target + "::deploy"};
  if (words.size() == 2)
    request = FollowRequest(session, project, words[1], flags);
  json::Value source = session.Check(session.Marathon(request));
  if (flags.stop)
    return session.Show(source, {"/" + project + " is no longer followed"});
  const bool waits = request.method != "GET" && !flags.detach;
  if (waits) source = AwaitSource(session, target);
  session.Show(source, SourceLines(source));
  if (waits && source["state"].AsString() != "deployed")
    session.Exit(Session::kFailed);
}

}  // namespace quorate::cli::commands
