#include "prod/cmd/mesos/marathon_commands.h"

#include <cerrno>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <optional>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "core/base/version.h"
#include "core/flags/flags.h"
#include "core/flags/text.h"
#include "core/http/url.h"
#include "core/marathon/client/deployer.h"
#include "core/marathon/client/lines.h"
#include "core/marathon/json/object.h"
#include "core/marathon/json/text.h"
#include "prod/environment.h"
#include "prod/event_loop.h"
#include "prod/options/common.h"
#include "prod/program.h"
#include "prod/security/secret_files.h"
#include "prod/tls/flags.h"

namespace quorate::prod {
namespace {

namespace client = marathon::client;

constexpr char kUsage[] = R"(usage: mesos apps [ID] [flags]
       mesos deploy FILE [--dry-run] [--force] [--wait=TIME] [flags]

apps lists Marathon's apps and pods, or those of the group ID, and says why any
of them is not running as defined. Warnings below the table name what is not
served as written, such as a host name that another app has.

deploy creates or replaces the app, array of apps, pod or group in FILE ('-' is
standard input), and shows progress until the deployment ends. Fields that FILE
leaves out return to their defaults, and a group loses the apps that its `apps`
does not list.

flags
  --marathon=WHERE  host:port,... or http[s]://host:port; or MARATHON_URL in
                    the environment (127.0.0.1:8080)
  --credential=FILE your principal and secret, or MESOS_CREDENTIAL
  --json            for scripts: one JSON object on standard output
  --timeout=TIME    for each answer of Marathon (30secs)
  --dry-run         shows the changed fields and the steps, and changes nothing
  --force           cancels a running deployment of the same apps
  --wait=TIME       stops waiting after this time; the deployment goes on

exit status
  0  done
  1  Marathon does not answer or rejects the definition, or FILE is unreadable
  2  a wrong command line
  3  the deployment failed, was cancelled, or did not end within --wait, or no
     instance of the definition can start
)";

enum ExitCode { kOk = 0, kError = 1, kUsageError = 2, kDeploymentFailed = 3 };

// Marathon's own limit on the body of a request.
constexpr size_t kMaxFileBytes = 64 << 20;

struct CommandLine {
  std::string marathon = "127.0.0.1:8080";
  flags::Duration timeout = std::chrono::seconds(30);
  bool json = false;
  client::DeployOptions deploy;
  std::vector<std::string> words;
  std::optional<std::string> credential;
};

[[noreturn]] void End(int code) {
  if (std::fflush(stdout) != 0 || std::ferror(stdout) != 0) {
    std::fputs("mesos: cannot write to standard output\n", stderr);
    code = kError;
  }
  std::_Exit(code);
}

void PrintTo(std::FILE* file, const std::string& line) {
  std::fprintf(file, "%s\n", line.c_str());
  std::fflush(file);
}

[[noreturn]] void Fail(const CommandLine& line, absl::string_view message) {
  if (line.json) {
    PrintTo(stdout, marathon::ObjectText([&](marathon::ObjectWriter& out) {
              out.Put("error", message);
            }));
  }
  PrintTo(stderr, absl::StrCat("mesos: ", message));
  End(kError);
}

[[noreturn]] void RejectUsage(absl::string_view message) {
  PrintTo(stderr,
          absl::StrCat("mesos: ", message, "\nTry 'mesos deploy --help'."));
  End(kUsageError);
}

CommandLine Parse(bool is_deploy, const std::vector<std::string>& arguments) {
  CommandLine line;
  flags::Sources sources;
  for (const std::string& argument : arguments) {
    if (argument == "-" || !absl::StartsWith(argument, "-")) {
      line.words.push_back(argument);
    } else {
      sources.arguments.push_back(argument == "--dry-run" ? "--dry_run"
                                                          : argument);
    }
  }
  const auto environment = EnvironmentVariables();
  if (const auto url = environment.find("MARATHON_URL");
      url != environment.end() && !url->second.empty()) {
    line.marathon = url->second;
  }
  flags::FlagSet flags({.name = "mesos", .version = kVersion});
  flags.Add(&line.marathon, "marathon", "");
  flags.Add(&line.timeout, "timeout", "");
  flags.Add(&line.json, "json", "");
  flags.Add(&line.credential, "credential", "");
  if (is_deploy) {
    flags.Add(&line.deploy.dry_run, "dry_run", "");
    flags.Add(&line.deploy.force, "force", "");
    flags.Add(&line.deploy.wait, "wait", "");
  }
  if (const absl::Status loaded = flags.Load(sources); !loaded.ok()) {
    RejectUsage(loaded.message());
  }
  if (flags.help_requested() || flags.version_requested()) {
    std::fputs(flags.help_requested() ? kUsage : flags.VersionText().c_str(),
               stdout);
    End(kOk);
  }
  if (line.timeout <= io::Duration::zero() ||
      line.deploy.wait.value_or(line.timeout) <= io::Duration::zero()) {
    RejectUsage("--timeout and --wait must be more than 0");
  }
  if (is_deploy ? line.words.size() != 1 : line.words.size() > 1) {
    RejectUsage(is_deploy ? "deploy takes exactly one file"
                          : "apps takes at most one id");
  }
  return line;
}

// Instances whose names do not resolve are skipped while any other does.
std::vector<io::Endpoint> ResolveServers(const CommandLine& line) {
  std::vector<io::Endpoint> servers;
  absl::Status error;
  for (absl::string_view text : absl::StrSplit(line.marathon, ',')) {
    const auto url = http::ParseUrl(flags::Trim(text));
    if (!url || !url->is_origin()) {
      RejectUsage(
          "--marathon or MARATHON_URL must be host:port,... or "
          "http://host:port, without a path or credentials");
    }
    const absl::StatusOr<std::string> ip = options::ResolveIp(url->host);
    if (ip.ok()) servers.push_back({*ip, url->EffectivePort(8080)});
    error.Update(ip.status());
  }
  if (servers.empty())
    Fail(line, absl::StrCat("--marathon: ", error.message()));
  return servers;
}

absl::StatusOr<client::DefinitionFile> Load(const std::string& path) {
  std::FILE* file = path == "-" ? stdin : std::fopen(path.c_str(), "rb");
  if (file == nullptr) return absl::NotFoundError(std::strerror(errno));
  std::string text;
  char buffer[1 << 16];
  while (text.size() <= kMaxFileBytes) {
    const size_t size = std::fread(buffer, 1, sizeof(buffer), file);
    if (size == 0) break;
    text.append(buffer, size);
  }
  const int error = std::ferror(file) != 0 ? errno : 0;
  std::fclose(file);
  if (error != 0) return absl::DataLossError(std::strerror(error));
  if (text.size() > kMaxFileBytes) {
    return absl::InvalidArgumentError("a definition may have at most 64 MiB");
  }
  return client::ReadDefinitionFile(text);
}

void ListApps(const CommandLine& line, client::Client& connection) {
  http::Request request;
  request.target =
      absl::StrCat("/v2/quorate/apps",
                   line.words.empty() ? "" : client::IdPath(line.words[0]));
  connection.Read(request, [&line](const absl::StatusOr<json::Value>& answer) {
    if (!answer.ok()) Fail(line, answer.status().message());
    for (const std::string& text : line.json
                                       ? std::vector{marathon::ToText(*answer)}
                                       : client::AppsLines(*answer)) {
      std::puts(text.c_str());
    }
    End(kOk);
  });
}

[[noreturn]] void OnDeployed(const CommandLine& line,
                             const client::DeployResult& result) {
  using Kind = client::DeployResult::Kind;
  if (result.kind == Kind::kError) Fail(line, result.message);
  const bool succeeded = result.kind == Kind::kSucceeded;
  if (line.json) {
    PrintTo(stdout, marathon::ObjectText([&](marathon::ObjectWriter& out) {
              out.Put("succeeded", succeeded).Put("message", result.message);
              out.PutIfSet("deploymentId", result.deployment_id);
              out.PutIfSet("warnings", result.warnings);
              out.Key("plan").Raw(marathon::ToText(result.dry_run));
            }));
  }
  if (!succeeded) {
    PrintTo(stderr, absl::StrCat("mesos: ", result.message));
  } else if (!line.json) {
    PrintTo(stdout, result.message);
  }
  End(succeeded ? kOk : kDeploymentFailed);
}

}  // namespace

void RunMarathonCommand(const std::string& command,
                        const std::vector<std::string>& arguments) {
  const CommandLine line = Parse(command == "deploy", arguments);
  InitLogging("mesos", {.logging_level = "ERROR"});
  const auto authorization = ClientAuthorization(line.credential);
  if (!authorization.ok()) RejectUsage(authorization.status().message());
  absl::StatusOr<TlsOptions> tls = TlsOptionsFromEnvironment();
  if (!tls.ok()) RejectUsage(tls.status().message());
  tls->enabled |= absl::StrContains(line.marathon, "https://");
  EventLoop loop;
  Environment environment(&loop, {.tls = *tls});
  client::Client connection(environment.clock(), environment.network(),
                            ResolveServers(line), line.timeout, *authorization);
  std::optional<client::Deployer> deployer;
  if (command == "deploy") {
    absl::StatusOr<client::DefinitionFile> file = Load(line.words[0]);
    if (!file.ok()) {
      Fail(line, absl::StrCat(line.words[0], ": ", file.status().message()));
    }
    deployer.emplace(
        environment.clock(), connection, *std::move(file), line.deploy,
        [&](const std::string& text) {
          PrintTo(line.json ? stderr : stdout, text);
        },
        [&](const client::DeployResult& result) { OnDeployed(line, result); });
  } else {
    ListApps(line, connection);
  }
  environment.Run();
}

}  // namespace quorate::prod
