#include "prod/cmd/mesos/offers/offer_commands.h"

#include <cstdio>
#include <cstdlib>
#include <map>
#include <optional>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/base/version.h"
#include "core/cli/drain/drain_client.h"
#include "core/cli/why/why_view.h"
#include "core/flags/flags.h"
#include "core/json/writer.h"
#include "prod/environment.h"
#include "prod/event_loop.h"
#include "prod/options/common.h"
#include "prod/program.h"
#include "prod/security/secret_files.h"

namespace quorate::prod {
namespace {

constexpr char kDrainUsage[] = R"(usage: mesos drain [flags] [AGENT]

Stops offering AGENT, kills its tasks and shows progress until it is drained.
Interrupting the command does not stop the drain. AGENT is an id or a host name.
Without AGENT, lists the agents that are deactivated, draining or drained.

  --max_grace_period=TIME
                    give each task at most TIME to exit, such as 30secs
  --mark_gone       remove the agent for good once it is drained
  --detach          return as soon as the drain has begun
  --deactivate      only stop offering the agent; its tasks keep running
  --reactivate      offer a deactivated or drained agent again
)";

constexpr char kWhyUsage[] = R"(usage: mesos why [flags] FRAMEWORK

Explains, for each role, why FRAMEWORK gets no offers. FRAMEWORK is an id or a
name.

  --role=ROLE       only this role
)";

constexpr char kCommonUsage[] =
    R"(  --master=WHERE    the masters, or MESOS_MASTER; see 'mesos --help'
  --credential=FILE your principal and secret, or MESOS_CREDENTIAL
  --timeout=TIME    for each master to answer (5secs)
  --json            print one JSON object; progress goes to standard error
)";

constexpr int kUsageError = 2;

struct CommandLine {
  std::string command;
  std::string subject;  // The agent or the framework; may be empty.
  std::string master = "127.0.0.1:5050";
  flags::Duration timeout = std::chrono::seconds(5);
  std::optional<std::string> credential;
  bool json = false;
  std::optional<std::string> role;
  std::optional<flags::Duration> max_grace_period;
  bool mark_gone = false;
  bool detach = false;
  bool deactivate = false;
  bool reactivate = false;
};

[[noreturn]] void FailUsage(const CommandLine& line, absl::string_view text) {
  std::fprintf(stderr, "mesos: %s\nTry 'mesos %s --help'.\n",
               std::string(text).c_str(), line.command.c_str());
  std::_Exit(kUsageError);
}

[[noreturn]] void End(int code) {
  if (std::fflush(stdout) != 0 || std::ferror(stdout) != 0) {
    std::fputs("mesos: cannot write to standard output\n", stderr);
    code = io::kExitFailure;
  }
  std::_Exit(code);
}

void Validate(const CommandLine& line) {
  const bool tunes_drain =
      line.max_grace_period || line.mark_gone || line.detach;
  if (line.deactivate + line.reactivate + tunes_drain > 1) {
    FailUsage(line, "--deactivate and --reactivate take no other drain flag");
  }
  if (line.subject.empty() && line.command == "why") {
    FailUsage(line, "FRAMEWORK is missing");
  }
  if (line.subject.empty() &&
      (tunes_drain || line.deactivate || line.reactivate)) {
    FailUsage(line, "AGENT is missing");
  }
  if (line.timeout <= io::Duration::zero()) {
    FailUsage(line, "--timeout must be more than 0");
  }
}

CommandLine Parse(const std::string& command,
                  const std::vector<std::string>& arguments) {
  CommandLine line{.command = command};
  flags::FlagSet flags({.name = "mesos", .version = kVersion});
  flags.Add(&line.master, "master", "");
  flags.Add(&line.timeout, "timeout", "");
  flags.Add(&line.credential, "credential", "");
  flags.Add(&line.json, "json", "");
  if (command == "why") {
    flags.Add(&line.role, "role", "");
  } else {
    flags.Add(&line.max_grace_period, "max_grace_period", "");
    flags.Add(&line.mark_gone, "mark_gone", "");
    flags.Add(&line.detach, "detach", "");
    flags.Add(&line.deactivate, "deactivate", "");
    flags.Add(&line.reactivate, "reactivate", "");
  }
  std::vector<std::string> given;
  for (const std::string& argument : arguments) {
    if (absl::StartsWith(argument, "-")) {
      given.push_back(argument);
    } else if (argument.empty() || !line.subject.empty()) {
      FailUsage(line, "give one id or name");
    } else {
      line.subject = argument;
    }
  }
  std::map<std::string, std::string> variables = EnvironmentVariables();
  std::erase_if(variables, [](const auto& variable) {
    return !absl::EqualsIgnoreCase(variable.first, "MESOS_MASTER");
  });
  const absl::Status loaded =
      flags.Load({.arguments = given, .environment = variables});
  if (!loaded.ok()) FailUsage(line, loaded.message());
  if (flags.help_requested()) {
    std::printf("%s%s", command == "why" ? kWhyUsage : kDrainUsage,
                kCommonUsage);
    End(io::kExitOk);
  }
  Validate(line);
  return line;
}

class OfferCommand {
 public:
  explicit OfferCommand(CommandLine line)
      : line_(std::move(line)), environment_(&loop_, {}) {}

  [[noreturn]] void Run() {
    const auto authorization = ClientAuthorization(line_.credential);
    if (!authorization.ok()) FailUsage(line_, authorization.status().message());
    const auto masters = options::ResolveMasters(line_.master, line_.timeout);
    if (!masters.ok()) {
      Fail(absl::StrCat("--master: ", masters.status().message()));
    }
    leader_.emplace(environment_, cli::LeaderClient::Options{
                                      *masters, line_.timeout, *authorization});
    if (line_.command == "why") {
      Show(WhyTarget(), cli::WhyLines);
    } else if (line_.subject.empty()) {
      Show("/maintenance/drains", cli::DrainsLines);
    } else {
      Drain();
    }
    environment_.Run();
  }

 private:
  using View = std::vector<std::string> (*)(const json::Value&);

  std::string WhyTarget() const {
    return absl::StrCat("/why?framework=", http::PercentEncode(line_.subject),
                        line_.role ? "&role=" : "",
                        http::PercentEncode(line_.role.value_or("")));
  }

  void Show(const std::string& target, View view) {
    leader_->Send({.target = target}, [this, view](const auto& body) {
      if (!body.ok()) Fail(body.status().message());
      const absl::StatusOr<json::Value> report = json::Parse(*body);
      if (!report.ok()) Fail("the master's answer is not JSON");
      for (const std::string& text :
           line_.json ? std::vector{*body} : view(*report)) {
        std::printf("%s\n", text.c_str());
      }
      End(io::kExitOk);
    });
  }

  void Drain() {
    cli::DrainClient::Options options{
        .agent = line_.subject,
        .max_grace_period = line_.max_grace_period,
        .mark_gone = line_.mark_gone,
        .wait = !line_.detach};
    if (line_.deactivate)
      options.action = cli::DrainClient::Action::kDeactivate;
    if (line_.reactivate)
      options.action = cli::DrainClient::Action::kReactivate;
    const auto on_progress = [this](const std::string& text) {
      std::FILE* out = line_.json ? stderr : stdout;
      std::fprintf(out, "%s\n", text.c_str());
      std::fflush(out);
    };
    const auto on_done = [this](const absl::StatusOr<std::string>& body) {
      if (!body.ok()) Fail(body.status().message());
      if (line_.json) std::printf("%s\n", body->c_str());
      End(io::kExitOk);
    };
    drain_.emplace(environment_.clock(), *leader_, std::move(options),
                   cli::DrainClient::Callbacks{on_progress, on_done});
  }

  [[noreturn]] void Fail(absl::string_view message) const {
    if (line_.json) {
      std::string text;
      json::JsonWriter writer(&text);
      writer.StartObject().Key("error").String(message).EndObject();
      std::printf("%s\n", text.c_str());
    }
    std::fprintf(stderr, "mesos: %s\n", std::string(message).c_str());
    End(io::kExitFailure);
  }

  const CommandLine line_;
  EventLoop loop_;
  Environment environment_;
  std::optional<cli::LeaderClient> leader_;
  std::optional<cli::DrainClient> drain_;
};

}  // namespace

void RunOfferCommand(const std::string& command,
                     const std::vector<std::string>& arguments) {
  CommandLine line = Parse(command, arguments);
  InitLogging("mesos", {.logging_level = "ERROR"});
  OfferCommand(std::move(line)).Run();
}

}  // namespace quorate::prod
