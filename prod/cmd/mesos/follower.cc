#include "prod/cmd/mesos/follower.h"

#include <fcntl.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstdlib>
#include <filesystem>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "core/cli/commands/follow_command.h"
#include "core/json/copy.h"
#include "core/wire/followers.h"
#include "io/status_macros.h"
#include "prod/containers/tools/files.h"
#include "prod/containers/tools/tool_runner.h"

namespace quorate::prod {
namespace {

constexpr io::Duration kFollowerPoll = std::chrono::seconds(1);
// A successor gets a new token, and the masters' current addresses and keys.
constexpr io::Duration kFollowerPatience = std::chrono::minutes(1);
constexpr io::Duration kGitTimeLimit = std::chrono::minutes(10);
constexpr io::Duration kDeployTimeLimit = std::chrono::hours(1);

// No child inherits the variable, so no Compose file can refer to it.
std::string TakeVariable(const char* name) {
  const char* value = std::getenv(name);
  std::string text = value == nullptr ? "" : value;
  unsetenv(name);
  return text;
}

// The team's readers can read the sandbox, so keys stay in memory. The result
// is a path for this process and its children.
absl::StatusOr<std::string> FileInMemory(const std::string& content) {
  const int file = memfd_create("follower", MFD_CLOEXEC);
  if (file < 0 || fchmod(file, 0600) != 0)
    return ErrnoStatus(errno, "cannot make a file in memory");
  RETURN_IF_ERROR(WriteAll(file, content));
  std::error_code error;
  const auto self = std::filesystem::canonical("/proc/self", error);
  if (error) return ErrnoStatus(error.value(), "/proc/self");
  return absl::StrCat(self.string(), "/fd/", file);
}

absl::StatusOr<std::string> PathOfThisProgram() {
  std::error_code error;
  const auto path = std::filesystem::read_symlink("/proc/self/exe", error);
  if (error) return ErrnoStatus(error.value(), "/proc/self/exe");
  return path.string();
}

class Follower {
 public:
  // Precedes Session::Parse, which reads the variables that this sets.
  explicit Follower(Session& session)
      : session_(session),
        principal_(TakeVariable(wire::kFollowerPrincipal)),
        credentials_(absl::StripAsciiWhitespace(
            TakeVariable(wire::kFollowerCredentials))),
        home_(session.Check(ProcessLoadOptions()).working_directory) {
    std::string masters = TakeVariable(wire::kFollowerMasters);
    const bool has_tls = masters.starts_with("https:");
    masters = absl::StrReplaceAll(masters, {{"https://", ""}, {"http://", ""}});
    Export("MESOS_MASTER", masters);
    Export("LIBPROCESS_SSL_ENABLED", has_tls ? "true" : "false");
    if (const auto pem = TakeVariable(wire::kFollowerAuthority); !pem.empty())
      Export("LIBPROCESS_SSL_CA_FILE", session.Check(FileInMemory(pem)));
    if (const auto token = TakeVariable(wire::kFollowerToken); !token.empty())
      Export("MESOS_CREDENTIAL", session.Check(FileInMemory(token)));
    Export("HOME", home_);
    if (credentials_.starts_with("-----BEGIN"))
      key_file_ = session.Check(FileInMemory(credentials_ + "\n"));
  }

  void Run(const std::string& project) {
    project_ = project;
    const io::Instant end =
        Now() + wire::kFollowerTokenLifetime - std::chrono::days(1);
    for (; Now() < end; session_.Sleep(kFollowerPoll)) {
      source_ = Ask({.target = Path()});
      if (!principal_.empty() && Text("principal") != principal_)
        session_.Fail("the project has another team now");
      // A successor with another user or other credentials is about to start.
      if (version_ < Text("followerVersion")) continue;
      const std::string state = Text("state");
      const bool is_due =
          state != "deployed" && state != "failed" && state != "planned";
      const int64_t calls = source_["hookCalls"].AsInt();
      const bool looks =
          !Text("repository").empty() && !source_["hold"].AsBool() &&
          (std::exchange(hook_calls_, calls) != calls || Now() >= next_look_);
      if (is_due || looks) Update(is_due);
    }
  }

 private:
  io::Instant Now() { return session_.clock().Now(); }
  std::string Path() const { return wire::kSourcesPath + ("/" + project_); }
  std::string Text(const char* key) const {
    return std::string(source_[key].AsString());
  }

  void Export(const char* name, const std::string& value) {
    setenv(name, value.c_str(), 1);
    exported_.push_back(absl::StrCat(name, "=", value));
  }

  json::Value Ask(const http::Request& request) {
    for (const io::Instant began = Now();; session_.Sleep(kFollowerPoll)) {
      // The token needs a moment to reach all servers.
      absl::StatusOr<json::Value> answer =
          has_logged_in_ ? json::Value()
                         : session_.MasterJson({.target = "/frameworks"});
      if (answer.ok()) answer = session_.Marathon(request);
      has_logged_in_ |= answer.ok();
      if (answer.ok() || Now() - began > kFollowerPatience)
        return session_.Check(answer);
    }
  }

  void Report(const char* state, const std::string& commit, std::string log) {
    session_.Print(
        absl::StrCat(log, log.empty() ? "" : "\n", state, " ", commit));
    log.erase(0, log.size() - std::min(log.size(), wire::kSourceLogBytes));
    Send({{"state", json::Value(std::string(state))},
          {"commit", json::Value(commit)},
          {"log", json::Value(log)}});
  }

  void Send(json::Value::Object report) {
    report["request"] = source_["request"];
    Ask({.method = "PUT",
         .target = Path() + "::report",
         .body = json::ToText(json::Value(report))});
  }

  ToolResult RunTool(const ToolCall& call, io::Duration limit) {
    std::optional<ToolResult> result;
    const auto job =
        tools_.Run(call, [&](const ToolResult& end) { result = end; });
    const io::Timer timer = session_.clock().RunAfter(limit, [&] {
      result = {.status = absl::DeadlineExceededError(
                    absl::StrCat("it was stopped after ",
                                 limit / std::chrono::minutes(1), " minutes"))};
    });
    session_.shell().RunLoopUntil([&] { return result.has_value(); });
    return *result;
  }

  // The repository's data stays outside the tree, which is a build's context.
  absl::StatusOr<std::string> Git(std::vector<std::string> words) {
    const auto git = FindTool("git");
    if (!git.ok())
      return absl::NotFoundError("install the package git on all hosts");
    words.insert(words.begin(), *git);
    ToolCall call = {
        .arguments = std::move(words),
        .environment = {"GIT_DIR=" + home_ + "/git", "GIT_WORK_TREE=" + tree_,
                        "GIT_TERMINAL_PROMPT=0",
                        "GIT_ALLOW_PROTOCOL=https:http:ssh:git",
                        absl::StrCat("GIT_SSH_COMMAND=ssh -F none "
                                     "-oBatchMode=yes -oIdentitiesOnly=yes "
                                     "-oStrictHostKeyChecking=accept-new "
                                     "-oUserKnownHostsFile=../known_hosts -i ",
                                     key_file_)},
        .directory = tree_};
    if (!credentials_.empty() && !credentials_.starts_with("-----BEGIN")) {
      const bool has_user = absl::StrContains(credentials_, ':');
      call.environment.insert(
          call.environment.end(),
          {"GIT_CONFIG_COUNT=1", "GIT_CONFIG_KEY_0=http.extraHeader",
           "GIT_CONFIG_VALUE_0=Authorization: Basic " +
               absl::Base64Escape((has_user ? "" : "git:") + credentials_)});
    }
    const ToolResult result = RunTool(call, kGitTimeLimit);
    RETURN_IF_ERROR(result.status);
    return std::string(absl::StripAsciiWhitespace(result.output));
  }

  // Returns the commit, which is empty for a file.
  absl::StatusOr<std::string> Fetch() {
    RETURN_IF_ERROR(MakePrivateDirectory(tree_));
    if (Text("repository").empty()) return "";
    RETURN_IF_ERROR(Git({"init", "--quiet"}).status());
    const std::string branch = Text("branch");
    RETURN_IF_ERROR(Git({"fetch", "--quiet", "--depth=1", "--no-tags", "--",
                         Text("repository"),
                         absl::StrCat("+", branch.empty() ? "HEAD" : branch,
                                      ":refs/followed")})
                        .status());
    return Git({"rev-parse", "--verify", "refs/followed^{commit}"});
  }

  // Returns the path to deploy. The cluster's variables replace any .env.
  absl::StatusOr<std::string> CheckOut(const std::string& commit) {
    namespace fs = std::filesystem;
    std::error_code error;
    if (commit.empty()) {
      fs::remove_all(tree_, error);
      RETURN_IF_ERROR(MakePrivateDirectory(tree_));
      RETURN_IF_ERROR(
          WriteFileWithMode(tree_ + "/compose.yaml", Text("file"), 0644));
    } else {
      RETURN_IF_ERROR(
          Git({"checkout", "--quiet", "--force", "--detach", commit}).status());
      RETURN_IF_ERROR(Git({"clean", "--quiet", "-ffdx"}).status());
    }
    const fs::path path = fs::canonical(tree_ + "/" + Text("path"), error);
    if (error || !(path.string() + "/").starts_with(tree_ + "/"))
      return absl::NotFoundError("the repository has no '" + Text("path") +
                                 "'; correct the path");
    const fs::path variables =
        (fs::is_directory(path, error) ? path : path.parent_path()) / ".env";
    fs::remove_all(variables, error);
    // Neither the sandbox nor an image gets more than a link.
    if (!error) fs::create_symlink(variables_file_, variables, error);
    if (error) return ErrnoStatus(error.value(), variables.string());
    const UniqueFd file(
        open(variables_file_.c_str(), O_WRONLY | O_TRUNC | O_CLOEXEC));
    if (!file) return ErrnoStatus(errno, variables_file_);
    RETURN_IF_ERROR(WriteAll(file.get(), Text("variables")));
    return path.string();
  }

  // Both streams go to one file, which keeps their order.
  ToolResult Deploy(const std::string& path, const std::string& commit) {
    const bool builds = source_["builds"].AsBool();
    ToolCall call = {
        .arguments = {"/bin/sh", "-c", R"(exec "$@" 2>&1)", "sh", program_,
                      "deploy", path, "--project=" + project_, "--force",
                      "--remove-orphans",
                      builds ? "--registry=built.internal" : "--no-build"},
        .environment = exported_,
        .directory = tree_};
    if (!commit.empty()) call.arguments.push_back("--commit=" + commit);
    if (source_["hold"].AsBool()) call.arguments.emplace_back("--dry-run");
    // runc gives a build's steps cgroups of their own, and the task's network.
    call.environment.insert(
        call.environment.end(),
        {"BUILDAH_RUNTIME=runc", "TMPDIR=" + home_,
         "QUORATE_SOURCE_ROOT=" + tree_,
         "QUORATE_SOURCE_VARIABLES=" + variables_file_,
         "QUORATE_ORIGIN=" +
             (commit.empty() ? "a pasted file" : Text("repository")),
         absl::StrCat("QUORATE_BUILDAH_STORE=", home_, "/buildah"),
         absl::StrCat("QUORATE_BUILD_FLAGS=--network=host --memory=",
                      source_["mem"].AsInt(), "m --cpu-period=100000 ",
                      "--cpu-quota=", source_["cpus"].AsInt() * 100000)});
    ToolResult result = RunTool(call, kDeployTimeLimit);
    if (result.output.empty() && !result.status.ok())
      result.output = std::string(result.status.message());
    return result;
  }

  void Update(bool is_due) {
    const absl::StatusOr<std::string> commit = Fetch();
    next_look_ =
        Now() + std::chrono::seconds(source_["intervalSeconds"].AsInt(60));
    const std::string error =
        commit.ok() ? ""
                    : absl::StrCat("cannot fetch: ", commit.status().message());
    if (!commit.ok() && is_due) return Report("failed", "", error);
    if (error != Text("fetchError")) Send({{"fetchError", json::Value(error)}});
    if (!commit.ok() || (!is_due && *commit == Text("commit"))) return;
    const bool holds = source_["hold"].AsBool();
    Report(holds ? "planning" : "deploying", *commit, "");
    const absl::StatusOr<std::string> path = CheckOut(*commit);
    if (!path.ok())
      return Report("failed", *commit, std::string(path.status().message()));
    const ToolResult result = Deploy(*path, *commit);
    Report(!result.status.ok() ? "failed"
           : holds             ? "planned"
                               : "deployed",
           *commit, result.output);
  }

  Session& session_;
  ToolRunner tools_{&session_.loop()};
  const std::string principal_;
  const std::string credentials_;
  const std::string version_ = TakeVariable("MARATHON_APP_VERSION");
  // After a package upgrade, the link names the deleted old program.
  const std::string program_ = session_.Check(PathOfThisProgram());
  const std::string home_;
  const std::string tree_ = std::filesystem::weakly_canonical(home_) / "tree";
  const std::string variables_file_ = session_.Check(FileInMemory(""));
  std::string key_file_ = "/dev/null";
  std::vector<std::string> exported_;
  std::string project_;
  json::Value source_;
  bool has_logged_in_ = false;
  int64_t hook_calls_ = 0;
  io::Instant next_look_;
};

}  // namespace

void FollowOrServe(Session& session) {
  const std::vector<std::string>& words = session.arguments();
  if (words.size() != 1 || !words[0].starts_with("--follower="))
    return cli::commands::FollowRepository(session);
  Follower follower(session);
  std::string project;
  session.AddFlag(&project, "follower");
  session.Parse({""});
  follower.Run(project);
}

}  // namespace quorate::prod
