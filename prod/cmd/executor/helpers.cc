#include "prod/cmd/executor/helpers.h"

#include <unistd.h>

#include <csignal>
#include <cstdint>
#include <cstdio>
#include <filesystem>
#include <memory>
#include <system_error>

#include "absl/strings/numbers.h"
#include "core/executor/checks/probe.h"
#include "io/environment.h"
#include "prod/containers/stdio/log_daemon.h"
#include "prod/containers/stdio/log_forwarder.h"
#include "prod/containers/stdio/log_relay.h"
#include "prod/event_loop.h"
#include "prod/network/network.h"

namespace quorate::prod {
namespace {

int Usage(const char* synopsis) {
  std::fprintf(stderr, "usage: mesos-executor %s\n", synopsis);
  return io::kExitFailure;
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
