#include "core/cli/commands/follow_command.h"

#include <algorithm>
#include <chrono>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "core/base/text/table.h"
#include "core/cli/commands/deployments.h"
#include "core/definitions/compose/names.h"
#include "core/definitions/json/object.h"
#include "core/protocol/answers/projects.pb.h"
#include "core/protocol/problems/remedies.h"
#include "core/protocol/wire/followers.h"

namespace quorate::cli::commands {
namespace {

constexpr char kFollowUsage[] =
    R"(usage: mesos follow [flags] PROJECT [URL]
       mesos follow [--now | --pause | --stop] PROJECT
       mesos follow
example: mesos follow shop https://git.example.com/shop.git --branch=main
         mesos follow shop --env-file=.env

Has the cluster fetch, build and deploy each new commit of a Git repository, and
waits for the first one. Without a URL, it changes only the settings that you
name, or shows the last commit and its log. With a URL, the branch, the path and
the interval return to their defaults. Without a project, it lists all that are
followed.

  --branch=NAME           by default the repository's own
  --path=PATH             the Compose file, or its directory, in the repository
  --git-credentials=FILE  holds USER:PASSWORD, an access token or a private SSH
                          key, which becomes the secret PROJECT/git
  --env-file=FILE         the project's variables, which replace its .env
  --every=TIME            how often to look for a commit (1m)
  --now                   ends a running build, and deploys the latest commit
  --replace-volumes       like --now, for a commit that was refused because a
                          service would leave the volume that has its data
  --pause                 holds commits until 'mesos start' or --now
  --stop                  stops following; the services stay
  --dry-run               shows which settings would change
  --detach                does not wait for the deployment
)";

constexpr size_t kMaxFollowFileBytes = 256 << 10;
constexpr io::Duration kFollowTimeout = std::chrono::minutes(5);

struct FollowFlags {
  bool has_settings() const {
    return branch || path || credentials || env_file || every;
  }

  std::optional<std::string> branch, path, credentials, env_file;
  std::optional<flags::Duration> every;
  bool now = false, pause = false, stop = false, detach = false;
  bool replace_volumes = false, dry_run = false;
};

std::string ShortCommit(const std::string& commit) {
  return Printable(commit.substr(0, 12));
}

std::string ReadFollowFile(Session& session, const std::string& path) {
  auto text = session.shell().files().ReadUpTo(path, kMaxFollowFileBytes + 1);
  if (text.ok() && text->size() > kMaxFollowFileBytes)
    text = absl::OutOfRangeError("it has more than 256 KiB");
  if (!text.ok())
    session.Fail(absl::StrCat(Printable(path), ": ", text.status().message()));
  return *text;
}

// The lines of the log after the first `shown`, which then counts these too.
std::vector<std::string> NewLogLines(const answers::Source& source,
                                     bool is_whole, int64_t& shown) {
  std::vector<absl::string_view> all = absl::StrSplit(source.log(), '\n');
  if (!is_whole) all.pop_back();
  std::vector<std::string> lines;
  int64_t number = source.skipped_lines();
  for (const absl::string_view line : all) {
    if (++number > shown && !line.empty())
      lines.push_back("  " + Printable(line));
  }
  shown = std::max(shown, number);
  return lines;
}

bool IsOverruled(const answers::Source& source) {
  return source.status() == "cancelled" || source.status() == "rolled back";
}

std::vector<std::string> SourceLines(const answers::Source& source,
                                     int64_t shown) {
  std::vector<std::string> lines = NewLogLines(source, true, shown);
  for (const std::string& text :
       {source.error(), source.fetch_error(), source.wait_reason()}) {
    if (source.log().find(text) == std::string::npos)
      lines.push_back(Printable(text));
  }
  for (const std::string& id : source.held_services())
    lines.push_back(Printable(absl::StrCat(
        id, " is held at its canaries until ",
        problems::Advice(problems::Remedy::kPromoteCanaries, id))));
  lines.push_back(
      Printable(absl::StrCat(source.id(), ": ", source.status(),
                             source.commit().empty() ? "" : ", commit ",
                             ShortCommit(source.commit()))));
  if (!source.running_commit().empty() &&
      source.running_commit() != source.commit())
    lines.push_back("the project's version is commit " +
                    ShortCommit(source.running_commit()));
  if (!source.waiting_commit().empty())
    lines.push_back(absl::StrCat(
        "commit ", ShortCommit(source.waiting_commit()),
        source.restored() ? " is not in the cluster's backup, and" : "",
        " waits; --now deploys it at once"));
  if (source.paused())
    lines.push_back(Printable(absl::StrCat(
        "commits are held until ",
        problems::Advice(problems::Remedy::kStartProject, source.id()))));
  if (source.attempt() > 1)
    lines.push_back(absl::StrCat("this is attempt ", source.attempt(),
                                 " to build the commit"));
  if (source.retries()) lines.emplace_back("the cluster will try again");
  if (IsOverruled(source))
    lines.emplace_back(
        "nothing is deployed, not even new variables, until the next commit or "
        "--now");
  if (!source.hook_url().empty())
    lines.push_back("give your Git server this webhook: " +
                    Printable(source.hook_url()));
  if (!source.hook().empty())
    lines.push_back("after a push, POST to this path at any master: " +
                    Printable(source.hook()));
  return lines;
}

void ListSources(Session& session, const json::Value& answer) {
  Table table({{"PROJECT"}, {"STATE"}, {"COMMIT"}, {"BRANCH"}, {"REPOSITORY"}});
  auto list = client::As<answers::SourceList>(answer);
  for (answers::Source& each : *list.mutable_sources()) {
    // Scripts split the rows at spaces.
    std::ranges::replace(*each.mutable_status(), ' ', '-');
    table.Add({Printable(each.id()), Printable(each.status()),
               ShortCommit(each.commit()), Printable(each.branch()),
               Printable(each.repository())});
  }
  session.Show(answer, table.Lines());
}

// Names each change, and asks a terminal before other code would be deployed.
void AnnounceSettings(Session& session, const answers::Source& before,
                      const answers::Source& after, bool asks) {
  const auto announce = [&](const char* name, const std::string& from,
                            const std::string& to) {
    if (from == to) return;
    session.Progress(Printable(absl::StrCat(
        "change the ", name, " from ", from.empty() ? "the default" : from,
        " to ", to.empty() ? "the default" : to)));
  };
  announce("repository", before.repository(), after.repository());
  announce("branch", before.branch(), after.branch());
  announce("path", before.path(), after.path());
  announce("interval", absl::StrCat(before.interval_seconds(), "s"),
           absl::StrCat(after.interval_seconds(), "s"));
  if (before.variables() != after.variables())
    session.Progress("change the variables");
  if (!before.credentials().empty() && after.credentials().empty())
    session.Progress("stop using the secret " +
                     Printable(before.credentials()));
  if (asks &&
      (before.branch() != after.branch() || before.path() != after.path()))
    RequireConsent(session,
                   "Other files will be deployed, and the services that they "
                   "lack will be deleted.");
}

// `url` may be empty.
http::Request FollowRequest(Session& session, const std::string& project,
                            const std::string& url, const FollowFlags& flags) {
  const std::string target = wire::kSourcesPath + ("/" + project);
  const auto earlier = session.AskMarathon<answers::Source>({.target = target});
  if (url.empty() || !absl::IsNotFound(earlier.status()))
    session.Check(earlier);
  const answers::Source before = earlier.value_or(answers::Source());
  answers::Source after = before;
  // Credentials are not sent to another server unasked.
  if (!url.empty()) {
    after.Clear();
    after.set_repository(url);
    if (before.repository() == url) after.set_credentials(before.credentials());
    after.set_variables(before.variables());
  }
  if (flags.branch) after.set_branch(*flags.branch);
  if (flags.path) after.set_path(*flags.path);
  if (flags.every)
    after.set_interval_seconds(io::Duration(*flags.every) /
                               std::chrono::seconds(1));
  if (flags.env_file)
    after.set_variables(ReadFollowFile(session, *flags.env_file));
  if (flags.credentials) after.set_credentials(project + "/git");
  const std::string secret =
      flags.credentials ? ReadFollowFile(session, *flags.credentials) : "";
  if (!before.repository().empty())
    AnnounceSettings(session, before, after, !flags.dry_run && !url.empty());
  if (flags.credentials && !flags.dry_run)
    session.Check(session.Master({.method = "PUT",
                                  .target = "/secrets/" + after.credentials(),
                                  .body = secret}));
  return {
      .method = "PUT",
      .target = target + (flags.dry_run ? "?dryRun=true"
                          : url.empty() ? "?keep=true"
                                        : ""),
      .body = marathon::ObjectText([&](marathon::ObjectWriter& out) {
        out.PutIfSet("repository", after.repository());
        out.PutIfSet("branch", after.branch()).PutIfSet("path", after.path());
        out.PutIfSet("credentials", after.credentials());
        out.PutIfSet("file", after.file()).Put("variables", after.variables());
        out.Put("intervalSeconds", after.interval_seconds());
        out.Put("hold", after.hold());
      })};
}

http::Request RequestOfSwitch(const std::string& target,
                              const FollowFlags& flags) {
  if (flags.stop) return {.method = "DELETE", .target = target};
  if (flags.pause) return {.method = "POST", .target = target + "::pause"};
  if (!flags.now) return {.target = target};
  return {.method = "POST",
          .target = absl::StrCat(
              target, "::deploy",
              flags.replace_volumes ? "?replaceVolumes=true" : "")};
}

// No value unless the project `id` follows a repository.
std::optional<answers::Source> FindFollowed(Session& session,
                                            absl::string_view id) {
  const auto source = session.AskMarathon<answers::Source>(
      {.target = absl::StrCat(wire::kSourcesPath, id)});
  if (!source.ok() || source->repository().empty()) return std::nullopt;
  return *source;
}

// A deployment that is no longer busy will not end by itself.
bool IsUnderWay(const answers::Source& source) {
  return !source.paused() &&
         (source.state() == "waiting" || follow::NeedsWork(source) ||
          (source.busy() &&
           !(source.restored() && source.operation().empty())));
}

// Prints the log as it grows. `shown` counts its lines.
answers::Source AwaitSource(Session& session, const std::string& target,
                            int64_t& shown) {
  std::string said, attempt;
  for (io::Instant heard = session.clock().Now();;
       session.Sleep(std::chrono::milliseconds(500))) {
    const auto answer =
        session.AskMarathon<answers::Source>({.target = target});
    const bool is_overdue = session.clock().Now() - heard > kFollowTimeout;
    if (absl::IsUnavailable(answer.status()) && !is_overdue) continue;
    answers::Source source = session.Check(answer);
    if (const std::string now = absl::StrCat(source.request(), source.commit());
        std::exchange(attempt, now) != now)
      shown = 0;
    if (!IsUnderWay(source) || is_overdue) return source;
    const bool waits =
        source.state() == "waiting" || !source.wait_reason().empty();
    if (!waits || source.busy()) heard = session.clock().Now();
    const std::string line = Printable(
        waits ? source.wait_reason() : "deploying commit " + source.commit());
    if (!line.empty() && std::exchange(said, line) != line)
      session.Progress(line);
    for (const std::string& each : NewLogLines(source, false, shown))
      session.Progress(each);
  }
}

}  // namespace

// Without an answer, the wait has ended by the time that Marathon is back.
void AwaitOverruledPushes(Session& session, const std::string& project) {
  while (
      FindFollowed(session, project).value_or(answers::Source()).overruling())
    session.Sleep(std::chrono::milliseconds(200));
}

void NoteThatCommitsWait(Session& session, const std::string& project) {
  if (FindFollowed(session, project))
    session.Progress("after this stop, commits wait for 'mesos start'");
}

void NoteThatCommitsResume(Session& session, const std::string& project) {
  if (FindFollowed(session, project).value_or(answers::Source()).paused())
    session.Progress("commits go on after this start");
}

void CancelCommitInBuild(Session& session, const std::string& target,
                         const std::string& project, bool dry_run,
                         answers::RollbackChoice& choice) {
  const std::string& commit = choice.commit();
  session.Progress(commit.empty()
                       ? "cancel the deployment that was asked for"
                       : "cancel the build of commit " + ShortCommit(commit));
  const json::Value answer = session.Check(session.Marathon(
      {.method = "POST",
       .target = absl::StrCat(
           target, dry_run ? "?dryRun=true&" : "?",
           "operation=", http::PercentEncode(choice.operation()))}));
  if (std::exchange(*choice.mutable_obstacle(), "").empty()) return;
  choice.set_deployment(
      client::As<answers::RollbackChoice>(answer).deployment());
  if (!choice.deployment().empty()) return;
  if (!dry_run) AwaitOverruledPushes(session, project);
  ExitWith(session,
           {.message = dry_run ? "dry run: nothing was changed"
                               : "the running version stays; another rollback "
                                 "returns to the one before it"});
}

void FollowRepository(Session& session) {
  FollowFlags flags;
  session.AddFlag(&flags.branch, "branch");
  session.AddFlag(&flags.path, "path");
  session.AddFlag(&flags.credentials, "git_credentials");
  session.AddFlag(&flags.env_file, "env_file");
  session.AddFlag(&flags.every, "every");
  session.AddFlag(&flags.now, "now");
  session.AddFlag(&flags.pause, "pause");
  session.AddFlag(&flags.stop, "stop");
  session.AddFlag(&flags.detach, "detach");
  session.AddFlag(&flags.replace_volumes, "replace_volumes");
  session.AddFlag(&flags.dry_run, "dry_run");
  const std::vector<std::string> words = session.Parse({kFollowUsage, 0, 2});
  const bool sets = flags.has_settings() || words.size() == 2;
  flags.now |= flags.replace_volumes;
  if (sets && words.empty()) session.FailUsage("a setting needs PROJECT");
  if (flags.dry_run && !sets)
    session.FailUsage("--dry-run needs a URL or a setting");
  if (flags.now + flags.pause + flags.stop >
      (words.size() == 1 && !sets ? 1 : 0))
    session.FailUsage(
        "give one of --now, --pause and --stop, and only PROJECT");
  if (words.empty()) {
    return ListSources(
        session,
        session.Check(session.Marathon({.target = wire::kSourcesPath})));
  }
  const std::string project = compose::IdSegment(words[0]);
  if (project.empty() || words[0].find_first_of("/:", 1) != std::string::npos)
    session.FailUsage("the first word is the project's name, such as shop");
  const std::string target = wire::kSourcesPath + ("/" + project);
  const http::Request request =
      sets ? FollowRequest(session, project, words.size() == 2 ? words[1] : "",
                           flags)
           : RequestOfSwitch(target, flags);
  const json::Value answer = session.Check(session.Marathon(request));
  if (flags.dry_run)
    return session.Show(answer, {"dry run: nothing was changed"});
  if (flags.stop)
    return session.Show(answer, {"/" + project + " is no longer followed"});
  answers::Source source =
      session.Check(client::Decode<answers::Source>(answer));
  const bool waits =
      request.method != "GET" && !flags.detach && IsUnderWay(source);
  int64_t shown = 0;
  if (waits) source = AwaitSource(session, target, shown);
  session.Show(client::SourceOf(source), SourceLines(source, shown));
  if (waits && ((source.state() != "deployed" && source.state() != "planned") ||
                IsOverruled(source)))
    session.Exit(Session::kFailed);
}

}  // namespace quorate::cli::commands
