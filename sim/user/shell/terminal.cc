#include "sim/user/shell/terminal.h"

#include <glog/logging.h>

#include <algorithm>
#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "core/base/crypto/secret.h"
#include "core/cli/commands/account_commands.h"
#include "core/cli/commands/alerts_command.h"
#include "core/cli/commands/balancer_command.h"
#include "core/cli/commands/change_commands.h"
#include "core/cli/commands/cluster_commands.h"
#include "core/cli/commands/deploy_command.h"
#include "core/cli/commands/down_command.h"
#include "core/cli/commands/drain_command.h"
#include "core/cli/commands/follow_command.h"
#include "core/cli/commands/names.h"
#include "core/cli/commands/operations_command.h"
#include "core/cli/commands/project_commands.h"
#include "core/cli/commands/promote_command.h"
#include "core/cli/commands/ps_command.h"
#include "core/cli/commands/rebalance_command.h"
#include "core/cli/commands/replica_commands.h"
#include "core/cli/commands/secret_command.h"
#include "core/cli/commands/status_commands.h"
#include "core/cli/commands/view_commands.h"
#include "core/cli/commands/volume_command.h"
#include "core/coordination/election/master_url.h"
#include "core/definitions/compose/builders.h"
#include "core/definitions/compose/translate.h"
#include "core/hosts/endpoints.h"
#include "io/status_macros.h"
#include "sim/user/shell/fiber.h"
#include "sim/user/shell/readers.h"

namespace quorate::sim::stack {
namespace {

namespace commands = cli::commands;
using commands::Session;

constexpr int kInterrupted = 128 + 2;  // As if SIGINT had ended the process.

// Thrown to end a command.
struct Exited {
  int code;
};

void Dispatch(Terminal* terminal, const std::string& name, Session& session) {
  if (name == "backup") return terminal->backups.Run(session);
  const std::map<std::string, void (*)(Session&)> all = {
      {"agents", commands::ShowAgents},
      {"apps", commands::ShowApps},
      {"names", commands::ListNames},
      {"ps", commands::ShowContainers},
      {"projects", commands::ShowProjects},
      {"tasks", commands::ShowTasks},
      {"delete", commands::Delete},
      {"deploy", commands::Deploy},
      {"down", commands::TakeProjectDown},
      {"drain", commands::Drain},
      {"follow", commands::FollowRepository},
      {"logs", ReadLogs},
      {"stats", ReadUsage},
      {"maintain", commands::Maintain},
      {"operations", commands::ManageOperations},
      {"promote", commands::Promote},
      {"quorum", commands::ShowQuorum},
      {"replace", commands::ReplaceReplica},
      {"replicas", commands::ShowReplicas},
      {"rebalance", commands::Rebalance},
      {"registry", commands::RunRegistryCommand},
      {"restart", commands::Restart},
      {"rollback", commands::Rollback},
      {"run", commands::RunJob},
      {"scale", commands::Scale},
      {"secret", commands::RunSecretCommand},
      {"show", commands::ShowWorkload},
      {"start", commands::StartProject},
      {"files", commands::ShowProjectFiles},
      {"history", commands::ShowHistory},
      {"jobs", commands::ShowJobs},
      {"status", commands::ShowStatus},
      {"alerts", commands::RunAlertsCommand},
      {"balancer", commands::RunBalancerCommand},
      {"stop", commands::Stop},
      {"team", commands::RunTeamCommand},
      {"why", commands::Why},
      {"user", commands::RunUserCommand},
      {"volume", commands::RunVolumeCommand}};
  if (!all.contains(name))
    session.FailUsage("add this command to the terminal");
  all.at(name)(session);
}

// A write is sent only once, so a read first finds a server that answers.
Terminal::Answer Send(Session& session, Session::Client& client,
                      const http::Request& request) {
  if (request.method != "GET")
    session.Send(client, {.target = "/quorate/rights"}).IgnoreError();
  return session.Send(client, request);
}

class TerminalFiles final : public commands::UserFiles {
 public:
  TerminalFiles(const cli::compose::Files& files, std::string input)
      : files_(files), input_(std::move(input)) {}

  Kind KindOf(const std::string& path) const override {
    return files_.KindOf(path);
  }
  absl::StatusOr<std::string> Read(const std::string& path) const override {
    return files_.Read(path);
  }
  std::vector<Access> AccessOf(const std::string& path) const override {
    return files_.AccessOf(path);
  }
  absl::StatusOr<std::string> ReadUpTo(const std::optional<std::string>& path,
                                       size_t limit) const override {
    const absl::StatusOr<std::string> bytes = path ? Read(*path) : input_;
    RETURN_IF_ERROR(bytes.status());
    return bytes->substr(0, limit);
  }
  bool IsRegularFile(const std::string& path) const override {
    return KindOf(path) == Kind::kFile;
  }
  absl::StatusOr<std::vector<std::string>> List(
      const std::string&) const override {
    return absl::UnimplementedError(
        "the simulated terminal lists no directory");
  }
  absl::StatusOr<volumes::Archive> Pack(
      const std::string& path) const override {
    const absl::StatusOr<std::string> bytes = Read(path);
    RETURN_IF_ERROR(bytes.status());
    return volumes::Archive{{"", {.data = *bytes}}};
  }
  std::string RealPrefix(const std::string& path) const override {
    return KindOf(path) == Kind::kMissing ? "" : path + "/";
  }

 private:
  const cli::compose::Files& files_;
  const std::string input_;
};

class TerminalSources final : public cli::compose::MemorySources {
 public:
  explicit TerminalSources(const Terminal& terminal)
      : MemorySources(terminal.files), registry_(terminal.default_registry) {}

  std::map<std::string, std::string> PullSettingsOfHost() override {
    if (registry_.empty()) return {};
    return {{"registry", registry_}};
  }

 private:
  const std::string registry_;
};

}  // namespace

// The shell of one command.
class Terminal::Invocation : public commands::Shell {
 public:
  Invocation(Terminal& terminal, RunOptions options)
      : terminal_(terminal),
        options_(std::move(options)),
        files_(terminal.files, options_.input),
        exit_{.began = terminal.world_.now()} {}

  stack::Exit Run(const std::string& name, std::vector<std::string> arguments,
                  const std::function<void(Session&)>& command) {
    try {
      Session session(*this, name, std::move(arguments));
      command(session);
    } catch (const Exited& exited) {
      exit_.code = exited.code;
    }
    if (exit_.code == kInterrupted) {
      exit_.message = "it is interrupted after: " + exit_.message;
      exit_.status = absl::DeadlineExceededError(exit_.message);
    } else if (exit_.code != Session::kOk) {
      exit_.status = absl::UnknownError(exit_.message);
    }
    return exit_;
  }

  io::Clock& clock() override { return terminal_.host_.process().clock(); }
  void RunLoopUntil(const std::function<bool()>& done) override {
    World& world = terminal_.world_;
    if (std::exchange(has_printed_, false)) {
      const io::Instant paused = world.now();
      terminal_.on_wait();
      attended_since_ += world.now() - paused;
    }
    while (!done()) {
      const io::Instant deadline =
          std::min(attended_since_ + options_.interrupt_after,
                   std::max({attended_since_, uptime_began_,
                             terminal_.options_.last_progress()}) +
                       kWaitLimit);
      if (world.failure() || world.now() >= deadline) Exit(kInterrupted);
      world.RunUntil(done, deadline - world.now());
    }
  }
  void OnCauses(const std::set<std::string>& codes) override {
    exit_.codes = codes;
  }
  void Exit(int code) override { throw Exited{code}; }

  absl::Status Write(int, absl::string_view bytes) override {
    absl::StrAppend(&exit_.output, bytes);
    exit_.message = std::string(absl::StripTrailingAsciiWhitespace(bytes));
    LOG(INFO) << "terminal: " << exit_.message;
    options_.on_output(bytes);
    has_printed_ = true;
    // An instance that has opened its ports has made progress too.
    if (absl::StrContains(bytes, "not yet up for"))
      uptime_began_ = terminal_.world_.now();
    terminal_.on_step();
    return absl::OkStatus();
  }
  std::optional<bool> Confirm(absl::string_view) override {
    return options_.answer;
  }
  std::optional<std::string> PromptForSecret() override { return std::nullopt; }
  const commands::UserFiles& files() override { return files_; }
  absl::StatusOr<cli::compose::LoadOptions> LoadOptions() override {
    return cli::compose::LoadOptions();
  }
  std::string HostName() override { return "laptop"; }
  absl::StatusOr<std::string> BuildAndPush(
      const std::string&, const std::string&,
      const cli::compose::Build&) override {
    return absl::NotFoundError("the simulated terminal has no registry");
  }
  std::shared_ptr<cli::compose::BuildSources> NewBuildSources() override {
    if (!terminal_.reuses_images) return nullptr;
    return std::make_shared<TerminalSources>(terminal_);
  }
  // An inline Dockerfile becomes the upper of two layers, and the command.
  absl::StatusOr<commands::ExportedImage> BuildAndExport(
      const std::string&, const std::string&,
      const cli::compose::Build& build) override {
    RETURN_IF_ERROR(terminal_.before_build(build));
    std::map<std::string, std::string> blobs;
    const auto add = [&blobs](const std::string& bytes) {
      const std::string digest =
          "sha256:" + absl::BytesToHexString(crypto::Sha256(bytes));
      blobs[digest] = bytes;
      return absl::StrCat(R"({"digest":")", digest, R"(","size":)",
                          bytes.size(), "}");
    };
    const bool is_foreign =
        terminal_.builds_for_arm64 &&
        std::ranges::count(FlagsOfBuild(build, true, "aarch64"),
                           "--platform=linux/amd64") == 0;
    const std::string manifest = absl::StrCat(
        R"({"config":)", add("{}"), R"(,"layers":[)",
        add(is_foreign ? "arm64" : "base"), ",", add(build.input), "]}");
    return commands::ExportedImage{
        manifest,
        [blobs](const std::string& digest, uint64_t offset, size_t length) {
          return blobs.at(digest).substr(offset, length);
        }};
  }

  absl::Status FindServers(const std::optional<std::string>&,
                           commands::Servers& servers) override {
    const std::string named = servers.master;  // From --master.
    servers = terminal_.options_.servers;
    if (!named.empty()) servers.master = named;
    return absl::OkStatus();
  }
  absl::Status StoreMasters(const std::string& path,
                            const std::string& text) override {
    terminal_.files[path] = text;
    return absl::OkStatus();
  }
  absl::StatusOr<std::string> Authorization(
      const std::optional<std::string>&) override {
    return options_.user.empty() ? terminal_.login : LoginOf(options_.user);
  }
  absl::StatusOr<io::Environment*> NewEnvironment(bool) override {
    return &terminal_.host_.process();
  }
  absl::StatusOr<std::string> ResolveIp(const std::string& host) override {
    return host;
  }
  absl::StatusOr<election::MasterLocation> ResolveMasters(
      const std::string& masters, io::Duration) override {
    if (const auto url = election::ParseZooKeeperUrl(masters); url.ok())
      return election::MasterLocation{.zookeeper = *url};
    const auto endpoints = hosts::ParseEndpoints(masters);
    RETURN_IF_ERROR(endpoints.status());
    return election::MasterLocation{.masters = *endpoints};
  }

 private:
  Terminal& terminal_;
  const RunOptions options_;
  const TerminalFiles files_;
  stack::Exit exit_;
  // The command's start, plus the time for which it has stood still.
  io::Instant attended_since_ = exit_.began;
  io::Instant uptime_began_ = {};
  bool has_printed_ = false;
};

class Terminal::Background final : public Invocation, public io::Job {
 public:
  Background(Terminal& terminal, io::Environment& process,
             BackgroundCommand command)
      : Invocation(terminal, {}),
        masters_(terminal.options_.servers.master),
        process_(process),
        command_(std::move(command)) {
    ResumeLater();
  }
  ~Background() override {
    is_killed_ = true;
    if (awaited_ != nullptr) fiber_.Resume();
  }

  io::Clock& clock() override { return process_.clock(); }
  void RunLoopUntil(const std::function<bool()>& done) override {
    awaited_ = &done;
    if (!is_killed_) fiber_.Yield();
    awaited_ = nullptr;
    if (is_killed_) Exit(kInterrupted);
  }
  absl::Status Write(int, absl::string_view bytes) override {
    command_.on_output(bytes);
    return absl::OkStatus();
  }
  const commands::UserFiles& files() override { return own_files_; }
  absl::StatusOr<commands::ExportedImage> BuildAndExport(
      const std::string& builder, const std::string& repository,
      const cli::compose::Build& build) override {
    command_.on_output("the build has begun\n");
    const bool succeeds = command_.build_succeeds();
    const io::Instant end = clock().Now() + command_.build_time;
    RunLoopUntil([&] { return clock().Now() >= end; });
    if (!succeeds) return absl::UnknownError("a step has failed");
    return Invocation::BuildAndExport(builder, repository, build);
  }
  absl::StatusOr<std::map<std::string, std::string>> UnfetchedPaths() override {
    return command_.unfetched_paths;
  }
  absl::StatusOr<bool> IsCommitOnBranch() override {
    return command_.is_on_branch();
  }
  absl::Status FindServers(const std::optional<std::string>&,
                           commands::Servers& servers) override {
    servers = {.master = masters_, .master_is_named = true};
    return absl::OkStatus();
  }
  absl::StatusOr<std::string> Authorization(
      const std::optional<std::string>&) override {
    return command_.login;
  }
  absl::StatusOr<io::Environment*> NewEnvironment(bool) override {
    return &process_;
  }

 private:
  void ResumeLater() {
    timer_ = clock().RunAfter(std::chrono::milliseconds(40), [this] {
      if (awaited_ == nullptr || (*awaited_)()) fiber_.Resume();
      fiber_.has_ended() ? command_.on_exit(has_succeeded_) : ResumeLater();
    });
  }

  const std::string masters_;
  io::Environment& process_;
  const BackgroundCommand command_;
  const TerminalFiles own_files_{command_.files, ""};
  const std::function<bool()>* awaited_ = nullptr;
  bool is_killed_ = false;
  bool has_succeeded_ = false;
  Fiber fiber_{[this] {
    has_succeeded_ = Run("", command_.arguments, command_.main).status.ok();
  }};
  io::Timer timer_;
};

std::unique_ptr<io::Job> Terminal::Start(io::Environment& process,
                                         BackgroundCommand command) {
  return std::make_unique<Background>(*this, process, std::move(command));
}

std::string LoginOf(const std::string& user) {
  return crypto::BasicAuthorization({user, "pw"});
}

bool Exit::held() const { return absl::StrContains(message, " is held"); }

Terminal::Terminal(World& world, Network& network, Options options)
    : world_(world),
      options_(std::move(options)),
      host_(world, network, options_.client_number) {
  host_.process().host().ensemble = options_.ensemble;
}

Exit Terminal::Run(const std::string& line, const RunOptions& options) {
  const std::vector<std::string> words =
      absl::StrSplit(line, ' ', absl::SkipEmpty());
  options_.record("$ mesos " + line);
  on_step();
  Exit exit = Invocation(*this, options)
                  .Run(words.at(0), {words.begin() + 1, words.end()},
                       std::bind_front(Dispatch, this, words[0]));
  exit.command = "mesos " + line;
  options_.record(absl::StrCat("exit ", exit.code, ": ", exit.message));
  if (exit.status.ok()) world_.Note("mesos", "succeeds with", "", words[0]);
  // A command line that has become outdated must not pass for a refusal.
  if (exit.code == Session::kUsageError)
    world_.Fail(absl::StrCat(exit.command, ": ", exit.output));
  return exit;
}

Exit Terminal::Deploy(const std::string& name, const std::string& text,
                      const std::string& flags) {
  const std::string path = absl::StrCat("/", name, ".json");
  files[path] = text;
  return Run(absl::StrCat("deploy ", path, " ", flags));
}

template <typename T, typename Request>
absl::StatusOr<T> Terminal::Ask(const std::string& user,
                                const Request& request) {
  absl::StatusOr<T> answer;
  const Exit exit = Invocation(*this, {.user = user})
                        .Run("", {"--timeout=5secs"}, [&](Session& session) {
                          session.Parse({""});
                          answer = request(session);
                        });
  RETURN_IF_ERROR(exit.status);
  return answer;
}

Terminal::Answer Terminal::Marathon(const http::Request& request) {
  if (request.method != "GET") on_step();
  return Ask<json::Value>("", [&](Session& session) {
    return Send(session, session.marathon(), request);
  });
}

Terminal::Answer Terminal::Chronos(const http::Request& request) {
  if (request.method != "GET") on_step();
  return Ask<json::Value>("", [&](Session& session) {
    return Send(session, session.chronos(), request);
  });
}

absl::StatusOr<std::string> Terminal::Master(const http::Request& request,
                                             const std::string& user) {
  if (request.method != "GET") on_step();
  return Ask<std::string>(
      user, [&](Session& session) { return session.Master(request); });
}

absl::StatusOr<cli::State> Terminal::State() {
  return Ask<cli::State>("admin", commands::FetchState);
}

}  // namespace quorate::sim::stack
