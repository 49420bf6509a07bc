#include "prod/cmd/mesos/jobs_command.h"

#include <cstdio>
#include <cstdlib>
#include <optional>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/base/version.h"
#include "core/cli/job_views.h"
#include "core/cli/survey.h"
#include "core/cli/table.h"
#include "core/flags/flags.h"
#include "core/flags/text.h"
#include "core/http/client.h"
#include "core/http/url.h"
#include "prod/environment.h"
#include "prod/event_loop.h"
#include "prod/options/common.h"
#include "prod/program.h"
#include "prod/security/secret_files.h"
#include "prod/tls/flags.h"

namespace quorate::prod {
namespace {

constexpr char kUsage[] = R"(usage: mesos jobs [NAME] [flags]

Lists the jobs of Chronos or, with a NAME, the recent runs of that job.

flags
  --chronos=WHERE   [https://]host:port of any Chronos instance, or
                    MESOS_CHRONOS in the environment (127.0.0.1:4400)
  --credential=FILE your principal and secret, or MESOS_CREDENTIAL
  --json            prints the response of Chronos
  --timeout=TIME    how long to wait for the response (15secs)

exit status
  0  done
  1  Chronos did not answer, or there is no such job
  2  a wrong command line
)";

enum Exit { kOk = 0, kError = 1, kUsageError = 2 };

struct Arguments {
  std::string job;
  std::string chronos = "127.0.0.1:4400";
  bool json = false;
  flags::Duration timeout = std::chrono::seconds(15);
  std::optional<std::string> credential;
};

[[noreturn]] void Fail(Exit code, absl::string_view message) {
  std::fprintf(stderr, "mesos jobs: %s\n", cli::Printable(message).c_str());
  std::_Exit(code);
}

[[noreturn]] void Print(const std::string& text) {
  if (std::fputs(text.c_str(), stdout) < 0 || std::fflush(stdout) != 0) {
    Fail(kError, "cannot write to standard output");
  }
  std::_Exit(kOk);
}

Arguments ParseArguments(const std::vector<std::string>& words) {
  Arguments arguments;
  flags::Sources sources;
  for (const std::string& word : words) {
    if (arguments.job.empty() && !absl::StartsWith(word, "--")) {
      arguments.job = word;
    } else {
      sources.arguments.push_back(word);
    }
  }
  for (const auto& variable : EnvironmentVariables()) {
    if (variable.first == "MESOS_CHRONOS") sources.environment.insert(variable);
  }
  flags::FlagSet flags({.name = "mesos jobs", .version = kVersion});
  flags.Add(&arguments.chronos, "chronos", "");
  flags.Add(&arguments.json, "json", "");
  flags.Add(&arguments.timeout, "timeout", "");
  flags.Add(&arguments.credential, "credential", "");
  const absl::Status loaded = flags.Load(sources);
  if (!loaded.ok()) Fail(kUsageError, loaded.message());
  if (flags.help_requested()) Print(kUsage);
  if (flags.version_requested()) Print(flags.VersionText());
  if (arguments.timeout <= io::Duration::zero()) {
    Fail(kUsageError, "--timeout must be more than 0");
  }
  return arguments;
}

io::Endpoint Locate(absl::string_view where) {
  const std::vector<std::string> items = flags::SplitList(where, ",\n");
  const auto url = items.size() == 1 ? http::ParseUrl(items[0]) : std::nullopt;
  if (!url || !url->is_origin()) {
    Fail(kUsageError, "--chronos: expected one host:port, like 127.0.0.1:4400");
  }
  const absl::StatusOr<std::string> ip = options::ResolveIp(url->host);
  if (!ip.ok()) {
    Fail(kError, absl::StrCat("--chronos: ", ip.status().message()));
  }
  // Existing command lines rely on this default even with a scheme.
  return {*ip, url->port.value_or(4400)};
}

[[noreturn]] void Show(const Arguments& arguments,
                       const absl::StatusOr<http::Response>& response) {
  if (!response.ok()) {
    Fail(kError, absl::StrCat("no answer from Chronos at ", arguments.chronos,
                              ": ", response.status().message(),
                              "; name a running instance with --chronos"));
  }
  const json::Value body = json::Parse(response->body).value_or(json::Value());
  if (!body[arguments.job.empty() ? "jobs" : "runs"].is_array()) {
    Fail(kError,
         absl::StrCat(arguments.chronos, " answered ", response->status, ": ",
                      body["message"].AsString("this is not Chronos")));
  }
  if (arguments.json) Print(response->body + "\n");
  Print(absl::StrJoin(
            arguments.job.empty() ? cli::JobLines(body) : cli::RunLines(body),
            "\n") +
        "\n");
}

}  // namespace

void RunJobsCommand(const std::vector<std::string>& words) {
  const Arguments arguments = ParseArguments(words);
  InitLogging("mesos", {.logging_level = "ERROR"});
  const io::Endpoint chronos = Locate(arguments.chronos);
  const auto authorization = ClientAuthorization(arguments.credential);
  if (!authorization.ok()) Fail(kUsageError, authorization.status().message());
  absl::StatusOr<TlsOptions> tls = TlsOptionsFromEnvironment();
  if (!tls.ok()) Fail(kUsageError, tls.status().message());
  tls->enabled |= absl::StrContains(arguments.chronos, "https://");
  EventLoop loop;
  Environment environment(&loop, {.tls = *tls});
  http::ClientConnection connection(environment.clock(), environment.network(),
                                    chronos,
                                    {.connect_timeout = arguments.timeout,
                                     .response_timeout = arguments.timeout});
  connection.Send(
      cli::Authorized(
          {.target =
               arguments.job.empty()
                   ? "/v1/scheduler/jobs/summary"
                   : absl::StrCat("/v1/scheduler/job/",
                                  http::PercentEncode(arguments.job), "/runs")},
          *authorization),
      [&](const auto& response) { Show(arguments, response); });
  environment.Run();
}

}  // namespace quorate::prod
