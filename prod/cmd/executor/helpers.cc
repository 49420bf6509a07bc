#include "prod/cmd/executor/helpers.h"

#include <poll.h>
#include <sys/stat.h>
#include <unistd.h>

#include <csignal>
#include <cstdint>
#include <cstdio>
#include <filesystem>
#include <memory>
#include <system_error>

#include "absl/strings/numbers.h"
#include "core/framework/executor/probe.h"
#include "core/framework/executor/stand_in.h"
#include "io/environment.h"
#include "prod/containers/stdio/log_daemon.h"
#include "prod/containers/stdio/log_forwarder.h"
#include "prod/containers/stdio/log_relay.h"
#include "prod/environment.h"
#include "prod/event_loop.h"
#include "prod/platform/network/network.h"
#include "prod/platform/runtime/descriptors.h"
#include "prod/platform/runtime/posix.h"
#include "prod/program.h"

namespace quorate::prod {
namespace {

int Usage(const char* synopsis) {
  std::fprintf(stderr, "usage: mesos-executor %s\n", synopsis);
  return io::kExitFailure;
}

// A shell does the waiting, in a fiftieth of this program's memory, and then
// starts this program again. After an upgrade, that is the new release.
void AwaitEndOfInput(const std::vector<std::string>& arguments) {
  pollfd input = {.fd = STDIN_FILENO};
  if (poll(&input, 1, 0) > 0) return;
  std::error_code error;
  const std::string self =
      std::filesystem::read_symlink("/proc/self/exe", error);
  if (!error) {
    execl("/bin/sh", "sh", "-c", R"(read _; exec "$0" "$@")", self.c_str(),
          executor::kStandInCommand, arguments[0].c_str(), arguments[1].c_str(),
          nullptr);
  }
  Retry([&] { return poll(&input, 1, -1); });
}

}  // namespace

int ProbeMain(const std::vector<std::string>& arguments) {
  uint32_t port = 0;
  if (arguments.empty() || arguments.size() > 2 ||
      !absl::SimpleAtoi(arguments[0], &port) || port > UINT16_MAX) {
    return Usage("probe PORT [HTTP_PATH]");
  }
  EventLoop loop;
  TcpNetwork network(&loop);
  const auto probe = executor::ProbePort(
      loop, network, port, arguments.size() == 2 ? arguments[1] : "",
      [&](const executor::ProbeResult& result) {
        std::puts(executor::FormatPortResult(result).c_str());
        loop.Stop();
      });
  loop.Run();
  return io::kExitOk;
}

int StandInMain(const std::vector<std::string>& arguments) {
  if (arguments.size() != 2) return Usage("stand-in WORK_DIR RUNTIME_DIR");
  if (struct stat info;
      fstat(STDIN_FILENO, &info) != 0 || !S_ISFIFO(info.st_mode)) {
    return Usage("stand-in WORK_DIR RUNTIME_DIR < PIPE_FROM_THE_AGENT");
  }
  AwaitEndOfInput(arguments);
  const absl::StatusOr<std::string> owner = OwnerOfDirectory(arguments[0]);
  if (!owner.ok()) {
    std::fprintf(stderr, "mesos-executor: %s\n",
                 std::string(owner.status().message()).c_str());
    return io::kExitFailure;
  }
  InitLogging("mesos-executor", {.logging_level = "WARNING"});
  RaiseDescriptorLimit();
  EventLoop loop;
  Environment environment(
      &loop, {.container_folder = arguments[1] + "/containers",
              .containers = {{.supervisor = FindSupervisor(), .owner = *owner}},
              .tls = TlsOptions()});
  executor::StandIn stand_in(environment, arguments[0]);
  stand_in.Start();
  environment.Run();
}

int RelayMain(const std::vector<std::string>& arguments) {
  Rotation rotation;
  if (arguments.size() < 4 ||
      !absl::SimpleAtoi(arguments[1], &rotation.max_bytes) ||
      !absl::SimpleAtoi(arguments[2], &rotation.max_files) ||
      rotation.max_files < 1) {
    return Usage("relay STREAMS MAX_BYTES MAX_FILES SUFFIX [DRIVER...]");
  }
  std::error_code error;
  if (!std::filesystem::current_path(error).string().ends_with(arguments[3])) {
    std::fputs("mesos-executor: a link leads out of the sandbox\n", stderr);
    return io::kExitFailure;
  }
  // The relay ends with its input, so that the last output is kept.
  std::signal(SIGTERM, SIG_IGN);
  const std::vector<std::string> driver(arguments.begin() + 4, arguments.end());
  if (!driver.empty() && driver[0] == "none") {
    DiscardLogs(STDIN_FILENO);
    return io::kExitOk;
  }
  std::unique_ptr<LogForwarder> forwarder;
  if (!driver.empty()) {
    const absl::StatusOr<LogDaemon> daemon = ParseLogDaemon(driver);
    if (!daemon.ok()) return Usage("relay ... [none|syslog ...|journald ...]");
    forwarder = std::make_unique<LogForwarder>(*daemon);
  }
  RelayLogs(STDIN_FILENO, arguments[0] == "2" ? STDOUT_FILENO : -1, ".",
            rotation, forwarder.get());
  return io::kExitOk;
}

}  // namespace quorate::prod
