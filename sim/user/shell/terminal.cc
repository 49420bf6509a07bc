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
#include "core/cli/commands/cluster_commands.h"
#include "core/cli/table/command_table.h"
#include "core/definitions/compose/builders.h"
#include "core/definitions/compose/translate.h"
#include "io/status_macros.h"
#include "sim/user/shell/fiber.h"
#include "sim/user/shell/simulated_shell.h"
#include "sim/user/shell/terminal_files.h"
#include "sim/user/terminal/scripted_terminal.h"

namespace quorate::sim::stack {
namespace {

namespace commands = cli::commands;
using commands::Session;

// A user who only answers questions has redirected the other two streams.
std::set<int> StreamsOnTerminal(const RunOptions& options) {
  if (options.has_terminal) return {io::kStdin, io::kStdout, io::kStderr};
  return options.answer ? std::set{io::kStderr} : std::set<int>();
}

// A write is sent only once, so a read first finds a server that answers.
Terminal::Answer Send(Session& session, Session::Client& client,
                      const http::Request& request) {
  if (request.method != "GET")
    session.Send(client, {.target = "/quorate/rights"}).IgnoreError();
  return session.Send(client, request);
}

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
class Terminal::Invocation : public SimulatedShell {
 public:
  Invocation(Terminal& terminal, RunOptions options)
      : SimulatedShell(terminal.host_.process()),
        terminal_(terminal),
        options_(std::move(options)),
        files_(terminal.files, options_.input),
        exit_{.began = terminal.world_.now()} {
    if (options_.answer) streams_.set_answer(*options_.answer ? "y\n" : "n\n");
  }

  // Runs `main` in a session that is in no row of the table.
  stack::Exit Run(std::vector<std::string> arguments,
                  const std::function<void(Session&)>& main) {
    return Run([&] {
      Session session(*this, "", std::move(arguments));
      main(session);
    });
  }

  stack::Exit Run(const std::function<void()>& command) {
    for (const auto& [name, value] : Variables())
      host().SetVariable(name, value);
    streams_.Type(options_.input);
    exit_.code = StatusOf(command);
    if (exit_.code == kInterrupted) {
      exit_.output += streams_.last_words();
      exit_.message = "it is interrupted after: " + exit_.message;
      exit_.status = absl::DeadlineExceededError(exit_.message);
    } else if (exit_.code != Session::kOk) {
      exit_.status = absl::UnknownError(exit_.message);
    }
    return exit_;
  }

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
      if (world.failure()) Exit(kInterrupted);
      if (world.now() < deadline) {
        world.RunUntil(done, deadline - world.now());
        continue;
      }
      // A command that handles the signal gets the time to clean up, once.
      if (std::exchange(was_interrupted_, true) ||
          !streams_.Raise(io::Terminal::Signal::kInterrupt))
        Exit(kInterrupted);
      attended_since_ = world.now();
    }
  }
  void OnCauses(const std::set<std::string>& codes) override {
    exit_.codes = codes;
  }

  io::Terminal& terminal() override { return streams_; }
  std::shared_ptr<commands::BackupHost> OtherBackupHost() override {
    return terminal_.backups.NewHost();
  }
  const commands::UserFiles& files() override { return files_; }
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

  // A terminal without a login leaves it to the variables and files.
  absl::StatusOr<std::string> Authorization(
      const std::optional<std::string>& credential) override {
    if (!options_.user.empty()) return LoginOf(options_.user);
    if (credential || terminal_.login.empty())
      return Shell::Authorization(credential);
    return terminal_.login;
  }

 private:
  virtual cli::Variables Variables() { return terminal_.options_.variables; }

  virtual void Show(int fd, absl::string_view bytes) {
    absl::StrAppend(&exit_.output, bytes);
    if (fd == io::kStdout) absl::StrAppend(&exit_.standard_output, bytes);
    exit_.message = std::string(absl::StripTrailingAsciiWhitespace(bytes));
    LOG(INFO) << "terminal: " << exit_.message;
    options_.on_output(bytes);
    has_printed_ = true;
    // An instance that has opened its ports has made progress too.
    if (absl::StrContains(bytes, "not yet up for"))
      uptime_began_ = terminal_.world_.now();
    terminal_.on_step();
  }

  Terminal& terminal_;
  const RunOptions options_;
  ScriptedTerminal streams_{StreamsOnTerminal(options_),
                            std::bind_front(&Invocation::Show, this)};
  const TerminalFiles files_;
  stack::Exit exit_;
  // The command's start, plus the time for which it has stood still.
  io::Instant attended_since_ = exit_.began;
  io::Instant uptime_began_ = {};
  bool has_printed_ = false;
  bool was_interrupted_ = false;
};

class Terminal::Background final : public Invocation, public io::Job {
 public:
  Background(Terminal& terminal, io::Environment& process,
             BackgroundCommand command)
      : Invocation(terminal, {}),
        masters_(terminal.options_.variables.at("MESOS_MASTER")),
        process_(process),
        command_(std::move(command)) {}

  io::Clock& clock() override { return process_.clock(); }
  void RunLoopUntil(const std::function<bool()>& done) override {
    if (!fiber_.Await(done)) Exit(kInterrupted);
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
  absl::StatusOr<std::string> Authorization(
      const std::optional<std::string>&) override {
    return command_.login;
  }
  absl::StatusOr<io::Environment*> NewEnvironment(bool,
                                                  const std::string&) override {
    return &process_;
  }

 private:
  cli::Variables Variables() override { return {{"MESOS_MASTER", masters_}}; }
  void Show(int, absl::string_view bytes) override {
    command_.on_output(bytes);
  }

  const std::string masters_;
  io::Environment& process_;
  const BackgroundCommand command_;
  const TerminalFiles own_files_{command_.files, ""};
  bool has_succeeded_ = false;
  ProcessFiber fiber_{process_.clock(),
                      [this] {
                        has_succeeded_ =
                            Run(command_.arguments, command_.main).status.ok();
                      },
                      [this] { command_.on_exit(has_succeeded_); }};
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
  CHECK(host_.process().disk().MakeDirectories("/run").ok());
}

Exit Terminal::Run(const std::string& line, const RunOptions& options) {
  std::vector<std::string> words = absl::StrSplit(line, ' ', absl::SkipEmpty());
  if (!options.last_word.empty()) words.push_back(options.last_word);
  options_.record("$ mesos " + line);
  on_step();
  Invocation shell(*this, options);
  Exit exit = shell.Run([&] { commands::RunCommandLine(shell, words); });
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
                        .Run({"--timeout=5secs"}, [&](Session& session) {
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
