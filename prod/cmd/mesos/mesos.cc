// mesos: shows the state of a cluster to people and scripts.

#include <algorithm>
#include <cstdio>
#include <cstdlib>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/api/media.h"
#include "core/auth/security.h"
#include "core/base/version.h"
#include "core/cli/disagreements.h"
#include "core/cli/survey.h"
#include "core/cli/views.h"
#include "core/cli/zookeeper_masters.h"
#include "core/flags/flags.h"
#include "core/http/client.h"
#include "core/json/writer.h"
#include "core/log/tool/status.h"
#include "prod/cmd/mesos/jobs_command.h"
#include "prod/cmd/mesos/marathon_commands.h"
#include "prod/cmd/mesos/offers/offer_commands.h"
#include "prod/cmd/mesos/security_command.h"
#include "prod/cmd/mesos/task_commands.h"
#include "prod/environment.h"
#include "prod/event_loop.h"
#include "prod/options/common.h"
#include "prod/program.h"
#include "prod/security/secret_files.h"

namespace quorate {
namespace {

constexpr char kUsage[] = R"(usage: mesos COMMAND [flags]

  quorum      the health of the cluster and of each master, with advice
  masters     the masters that answer, and the leader
  agents      the agents of the cluster
  tasks       the running tasks (--all: the ended ones too)
  frameworks  the frameworks (--all: the ended ones too)
  apps        Marathon's apps and pods; see 'mesos apps --help'
  deploy      deploys a file to Marathon; see 'mesos deploy --help'
  roles       each role with its weight, resources and quota
  why         why a framework gets no offers; see 'mesos why --help'
  drain       moves the tasks off an agent; see 'mesos drain --help'
  jobs        the jobs of Chronos and their runs; see 'mesos jobs --help'
  logs        the output of a task; see 'mesos logs --help'
  exec        runs a command inside a task; see 'mesos exec --help'
  log         the masters' replicated log
  security    certificates, credentials and ACLs; see 'mesos security --help'
  version     the versions of this program and of the masters

flags
  --master=WHERE    host:port,... of masters, not necessarily all, or
                    zk://host:port,.../path; or MESOS_MASTER in the environment
                    (127.0.0.1:5050)
  --credential=FILE your principal and secret, or MESOS_CREDENTIAL. For TLS, set
                    LIBPROCESS_SSL_ENABLED=true and LIBPROCESS_SSL_CA_FILE
  --replica_credential=FILE
                    for `log`, if the masters' replicas authenticate
  --json            for scripts: one JSON object on standard output
  --timeout=TIME    for each master to answer (5secs)
  --all             includes ended tasks and frameworks

exit status
  0  done; quorum: healthy; masters: all answer
  1  no master answers, there is no leader, or the output cannot be written
  2  a wrong command line
  3  quorum: degraded (it serves, and something needs attention);
     masters: a known master does not answer, or a deposed leader still claims
     to lead
  4  quorum: unavailable (masters answer, but none leads);
     quorum, masters: the masters are not one cluster with one leader
)";

enum ExitCode {
  kOk = 0,
  kError = 1,
  kUsageError = 2,
  kDegraded = 3,
  kDown = 4
};

struct Flags {
  std::string master = "127.0.0.1:5050";
  flags::Duration timeout = std::chrono::seconds(5);
  bool json = false;
  bool all = false;
  std::string authorization;
  std::optional<std::string> replica_credential;
};

// A failed write to standard output turns any exit code into an error.
[[noreturn]] void End(int code) {
  if (std::fflush(stdout) != 0 || std::ferror(stdout) != 0) {
    std::fprintf(stderr, "mesos: cannot write to standard output\n");
    code = kError;
  }
  std::_Exit(code);
}

[[noreturn]] void Fail(const Flags& flags, absl::string_view message) {
  if (flags.json) {
    std::string text;
    json::JsonWriter writer(&text);
    writer.StartObject();
    writer.Key("error").String(message);
    writer.EndObject();
    std::printf("%s\n", text.c_str());
  }
  std::fprintf(stderr, "mesos: %s\n", std::string(message).c_str());
  End(kError);
}

[[noreturn]] void FailUsage(absl::string_view message) {
  std::fprintf(stderr, "mesos: %s\nTry 'mesos --help'.\n",
               std::string(message).c_str());
  End(kUsageError);
}

void Print(const cli::Lines& lines) {
  for (const std::string& line : lines) std::printf("%s\n", line.c_str());
}

// Runs one command: queries the masters and prints the result.
class Command {
 public:
  Command(std::string name, Flags flags, election::MasterLocation location)
      : name_(std::move(name)),
        flags_(std::move(flags)),
        location_(std::move(location)),
        environment_(&loop_, {}) {}

  [[noreturn]] void Run() {
    if (!location_.zookeeper) {
      AskMasters(location_.masters);
    } else {
      zookeeper_ = std::make_unique<cli::ZooKeeperMasters>(
          environment_, *location_.zookeeper, flags_.timeout,
          [this](const auto& masters) {
            if (!masters.ok()) Failed(masters.status());
            AskMasters(*masters);
          });
    }
    environment_.Run();
  }

 private:
  using StatusReports = std::vector<cli::StatusReport>;

  // Printing the program's own version needs no master.
  void Failed(const absl::Status& status) {
    if (name_ == "version") ShowVersions({});
    Fail(flags_, status.message());
  }

  void AskMasters(const std::vector<io::Endpoint>& masters) {
    if (name_ == "log") return AskLog(masters);
    const bool all =
        name_ == "quorum" || name_ == "masters" || name_ == "version";
    survey_ = std::make_unique<cli::Survey>(
        environment_.clock(), environment_.network(),
        cli::Survey::Options{.masters = masters,
                             .timeout = flags_.timeout,
                             .until_leader = !all,
                             .authorization = flags_.authorization},
        [this, all](const StatusReports& reports) {
          if (all) ShowSurvey(reports);
          AskLeader(reports);
        });
  }

  [[noreturn]] void ShowSurvey(const StatusReports& reports) {
    if (name_ == "version") ShowVersions(reports);
    const bool any =
        std::any_of(reports.begin(), reports.end(),
                    [](const auto& one) { return one.status.ok(); });
    if (!any) Fail(flags_, cli::NoLeader(reports).message());
    if (flags_.json) {
      std::printf("%s\n", cli::SurveyJson(reports).c_str());
    } else {
      Print(name_ == "quorum" ? cli::QuorumLines(reports)
                              : cli::MastersLines(reports));
    }
    if (name_ == "masters") End(MastersCode(reports));
    switch (cli::HealthOf(reports)) {
      case cli::Health::kHealthy:
        End(kOk);
      case cli::Health::kDegraded:
        End(kDegraded);
      case cli::Health::kUnavailable:
        End(kDown);
    }
    End(kError);
  }

  static ExitCode MastersCode(const StatusReports& reports) {
    const auto disagreements = cli::DisagreementsOf(reports);
    if (cli::IsCritical(disagreements)) return kDown;
    const bool whole =
        std::all_of(reports.begin(), reports.end(),
                    [](const auto& one) { return one.status.ok(); });
    return whole && disagreements.empty() ? kOk : kDegraded;
  }

  [[noreturn]] void ShowVersions(const StatusReports& reports) {
    std::string text;
    json::JsonWriter writer(&text);
    cli::Lines lines = {absl::StrCat("mesos ", kVersion)};
    writer.StartObject();
    writer.Key("version").String(kVersion);
    writer.Key("masters").StartObject();
    for (const cli::StatusReport& report : reports) {
      const std::string address = report.master.ToString();
      const auto version = report.quorum["master"]["version"].AsString();
      if (report.status.ok()) writer.Key(address).String(version);
      lines.push_back(absl::StrCat(
          "master ", report.status.ok() ? version : report.status.message(),
          ", ", address));
    }
    writer.EndObject().EndObject();
    Print(flags_.json ? cli::Lines{text} : lines);
    End(kOk);
  }

  void AskLeader(const StatusReports& reports) {
    const cli::StatusReport* leader = cli::LeaderOf(reports);
    if (leader == nullptr) {
      Fail(flags_, cli::NoLeader(reports).message());
    }
    Warn(reports, *leader);
    for (const std::string& line : cli::AgentProblemLines(*leader)) {
      std::fprintf(stderr, "mesos: %s\n", line.c_str());
    }
    connection_ = std::make_unique<http::ClientConnection>(
        environment_.clock(), environment_.network(), leader->master,
        http::ClientOptions{.connect_timeout = flags_.timeout,
                            .response_timeout = flags_.timeout,
                            .max_body_bytes = 1 << 30});
    connection_->Send(
        cli::Authorized(name_ == "roles" ? AskRoles() : AskState(),
                        flags_.authorization),
        [this](const auto& response) { ShowState(response); });
  }

  static http::Request AskRoles() { return {.target = "/roles"}; }
  static http::Request AskState() {
    return {.method = "POST",
            .target = "/api/v1",
            .headers = {{"Content-Type", "application/json"},
                        {"Accept", "application/x-protobuf"}},
            .body = R"({"type":"GET_STATE"})"};
  }

  // Warns if the masters disagree, because the output covers only one leader.
  static void Warn(const StatusReports& reports,
                   const cli::StatusReport& leader) {
    const auto disagreements = cli::DisagreementsOf(reports);
    if (disagreements.empty()) return;
    for (const cli::Problem& problem : disagreements) {
      for (const std::string& line : cli::LinesOf(problem)) {
        std::fprintf(stderr, "mesos: %s\n", line.c_str());
      }
    }
    std::fprintf(stderr, "mesos: this is what %s says; it leads cluster %s\n",
                 leader.master.ToString().c_str(),
                 std::string(leader.quorum["cluster_id"].AsString()).c_str());
  }

  [[noreturn]] void ShowState(const absl::StatusOr<http::Response>& response) {
    const std::string leader = connection_->server().ToString();
    if (!response.ok()) {
      Fail(flags_, absl::StrCat("the leading master at ", leader, ": ",
                                response.status().message()));
    }
    if (response->status == 401 || response->status == 403) {
      Fail(flags_, absl::StrCat("the master at ", leader, " refuses: ",
                                response->body, "; check MESOS_CREDENTIAL"));
    }
    if (response->status != 200) {
      Fail(flags_, absl::StrCat("the master at ", leader,
                                " no longer leads; try again (",
                                response->status, " ", response->body, ")"));
    }
    if (name_ == "roles") ShowRoles(leader, response->body);
    mesos::v1::master::Response reply;
    if (auto parsed =
            api::ParseBody(api::MediaType::kProtobuf, response->body, &reply);
        !parsed.ok()) {
      Fail(flags_,
           absl::StrCat("the leading master at ", leader,
                        " sent a malformed response: ", parsed.message()));
    }
    Show(reply.get_state());
    End(kOk);
  }

  [[noreturn]] void ShowRoles(const std::string& leader,
                              const std::string& body) {
    const absl::StatusOr<json::Value> roles = json::Parse(body);
    if (!roles.ok()) {
      Fail(flags_, absl::StrCat("the leading master at ", leader,
                                " sent a malformed response: ",
                                roles.status().message()));
    }
    Print(flags_.json ? cli::Lines{body} : cli::RolesLines(*roles));
    End(kOk);
  }

  void Show(const cli::State& state) {
    const io::WallTime now = environment_.clock().WallNow();
    if (name_ == "agents") {
      return flags_.json ? Print({cli::AgentsJson(state)})
                         : Print(cli::AgentsLines(state, now));
    }
    if (name_ == "tasks") {
      return flags_.json ? Print({cli::TasksJson(state)})
                         : Print(cli::TasksLines(state, flags_.all, now));
    }
    return flags_.json ? Print({cli::FrameworksJson(state)})
                       : Print(cli::FrameworksLines(state, flags_.all, now));
  }

  // Null without --replica_credential.
  wire::Authenticator* ReplicaAuthenticator() {
    if (!flags_.replica_credential) return nullptr;
    const auto text = prod::ReadSecretFile(*flags_.replica_credential);
    if (!text.ok()) Fail(flags_, text.status().message());
    auto config = std::make_shared<auth::Config>();
    config->replica_credential = auth::Source{*text};
    security_ = std::make_unique<auth::Security>(environment_, config, "");
    const absl::Status started = security_->Start();
    if (!started.ok()) Fail(flags_, started.message());
    return security_->links();
  }

  void AskLog(const std::vector<io::Endpoint>& masters) {
    log_ = std::make_unique<log_tool::StatusQuestion>(
        environment_, masters,
        [this](const absl::StatusOr<log::LogStatusProto>& status) {
          if (!status.ok()) Fail(flags_, status.status().message());
          std::string text;
          json::JsonWriter writer(&text);
          writer.StartObject();
          log_tool::WriteStatus(*status, writer);
          writer.EndObject();
          Print(flags_.json ? cli::Lines{text}
                            : log_tool::StatusLines(*status));
          End(kOk);
        },
        ReplicaAuthenticator());
  }

  const std::string name_;
  const Flags flags_;
  const election::MasterLocation location_;
  prod::EventLoop loop_;
  prod::Environment environment_;
  std::unique_ptr<cli::ZooKeeperMasters> zookeeper_;
  std::unique_ptr<cli::Survey> survey_;
  std::unique_ptr<http::ClientConnection> connection_;
  std::unique_ptr<auth::Security> security_;
  std::unique_ptr<log_tool::StatusQuestion> log_;
};

// Removes the command word from `arguments` and returns it.
std::string TakeCommand(std::vector<std::string>* arguments) {
  const auto word = std::find_if(
      arguments->begin(), arguments->end(),
      [](const std::string& one) { return !absl::StartsWith(one, "-"); });
  if (word == arguments->end()) return "";
  std::string command = *word;
  arguments->erase(word);
  return command;
}

void LoadFlags(std::vector<std::string> arguments, Flags* values) {
  flags::FlagSet flags({.name = "mesos", .version = kVersion});
  flags.Add(&values->master, "master", "");
  flags.Add(&values->timeout, "timeout", "");
  flags.Add(&values->json, "json", "");
  flags.Add(&values->all, "all", "");
  std::optional<std::string> credential;
  flags.Add(&credential, "credential", "");
  flags.Add(&values->replica_credential, "replica_credential", "");
  // Takes only MESOS_MASTER, since the daemons' settings share the prefix.
  std::map<std::string, std::string> environment = prod::EnvironmentVariables();
  std::map<std::string, std::string> relevant;
  for (const auto& variable : environment) {
    if (absl::EqualsIgnoreCase(variable.first, "MESOS_MASTER")) {
      relevant.insert(variable);
    }
  }
  const absl::Status loaded = flags.Load(
      {.arguments = std::move(arguments), .environment = std::move(relevant)});
  if (!loaded.ok()) FailUsage(loaded.message());
  if (flags.help_requested()) {
    std::fputs(kUsage, stdout);
    End(kOk);
  }
  if (flags.version_requested()) {
    std::fputs(flags.VersionText().c_str(), stdout);
    End(kOk);
  }
  if (values->timeout <= io::Duration::zero()) {
    FailUsage("--timeout must be more than 0");
  }
  const auto authorization = prod::ClientAuthorization(credential);
  if (!authorization.ok()) FailUsage(authorization.status().message());
  values->authorization = *authorization;
}

[[noreturn]] void Main(std::vector<std::string> arguments) {
  const std::string command = TakeCommand(&arguments);
  if (command == "jobs") prod::RunJobsCommand(arguments);
  if (command == "security") prod::RunSecurityCommand(arguments);
  if (command == "drain" || command == "why") {
    prod::RunOfferCommand(command, arguments);
  }
  if (command == "apps" || command == "deploy") {
    prod::RunMarathonCommand(command, arguments);
  }
  if (command == "logs" || command == "exec") {
    prod::RunTaskCommand(command, arguments);
  }
  Flags flags;
  LoadFlags(std::move(arguments), &flags);
  const std::vector<std::string> commands = {"quorum",     "masters", "agents",
                                             "frameworks", "tasks",   "roles",
                                             "log",        "version", "help"};
  if (command.empty()) {
    std::fputs(kUsage, stderr);
    End(kUsageError);
  }
  if (std::count(commands.begin(), commands.end(), command) == 0) {
    FailUsage(absl::StrCat("there is no command '", command, "'"));
  }
  if (command == "help") {
    std::fputs(kUsage, stdout);
    End(kOk);
  }
  auto location = options::ResolveMasters(flags.master, flags.timeout);
  if (absl::IsNotFound(location.status())) {
    Fail(flags, absl::StrCat("--master: ", location.status().message()));
  }
  if (!location.ok()) {
    FailUsage(absl::StrCat("--master: ", location.status().message()));
  }
  prod::InitLogging("mesos", {.logging_level = "ERROR"});
  Command(command, flags, *std::move(location)).Run();
}

}  // namespace
}  // namespace quorate

int main(int argc, char** argv) { quorate::Main({argv + 1, argv + argc}); }
