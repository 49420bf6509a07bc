// mesos-executor: the built-in executor, started by the agent for each pod and,
// with --command_executor=process, for each command task. Its configuration is
// in the environment variables of the executor API. Its subcommands are
// described in helpers.h.

#include <cstdio>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "core/framework/executor/command_executor.h"
#include "core/framework/executor/task_records.h"
#include "prod/cmd/executor/helpers.h"
#include "prod/environment.h"
#include "prod/event_loop.h"
#include "prod/platform/runtime/helper_version.h"
#include "prod/platform/tls/options.h"
#include "prod/program.h"

int main(int argc, char** argv) {
  if (quorate::prod::PrintVersionIfAsked("mesos-executor", argc, argv))
    return 0;
  using namespace quorate;
  const std::string first = argc > 1 ? argv[1] : "";
  if (first == "probe") return prod::ProbeMain({argv + 2, argv + argc});
  if (first == "relay") return prod::RelayMain({argv + 2, argv + argc});
  if (first == executor::kStandInCommand) {
    return prod::StandInMain({argv + 2, argv + argc});
  }

  // Always set, so that LIBPROCESS_SSL_* variables meant for the task do not
  // affect the executor.
  auto variables = prod::EnvironmentVariables();
  const prod::TlsOptions tls{.pinned_certificate =
                                 variables[prod::kAgentCertificateVariable]};
  variables.erase(prod::kAgentCertificateVariable);
  auto options = executor::OptionsFromEnvironment(std::move(variables));
  if (!options.ok()) {
    std::fprintf(stderr,
                 "%s: %s\nThis program is started by mesos-agent and not "
                 "meant to be run by hand.\n",
                 argv[0], std::string(options.status().message()).c_str());
    return io::kExitFailure;
  }
  if (absl::string_view directory = first;
      absl::ConsumePrefix(&directory, "--launcher_dir=")) {
    options->program = absl::StrCat(directory, "/mesos-executor");
  }
  // The executor shares the task's stderr, and the agent logs every update.
  prod::InitLogging("mesos-executor", {.logging_level = "WARNING"});

  prod::EventLoop loop;
  // Outside the sandbox's listing of files by its leading dot.
  prod::Environment environment(
      &loop,
      {.container_folder = options->sandbox + "/.containers", .tls = tls});
  executor::CommandExecutor executor(environment, *std::move(options));
  executor.Start();
  environment.Run();
}
