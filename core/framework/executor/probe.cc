#include "core/framework/executor/probe.h"

#include <sys/wait.h>

#include <chrono>
#include <csignal>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "core/base/http/client.h"

namespace quorate::executor {
namespace {

constexpr char kLoopback[] = "127.0.0.1";
constexpr io::Duration kNoTimeout = std::chrono::hours(24 * 365);

class TcpProbe final : public Probe {
 public:
  TcpProbe(io::Network& network, uint16_t port, Done done)
      : connector_(network.Connect(
            {kLoopback, port}, kNoTimeout,
            [done = std::move(done)](const auto& connection) {
              // A copy, because the callback may destroy this lambda.
              const Done callback = done;
              if (connection.ok()) return callback({.code = 0});
              callback({.error = std::string(connection.status().message())});
            })) {}

 private:
  const std::unique_ptr<io::Connector> connector_;
};

// Reads the whole response, so that the server does not log a broken pipe.
class HttpProbe final : public Probe {
 public:
  HttpProbe(io::Clock& clock, io::Network& network, uint16_t port,
            const std::string& path, Done done)
      : connection_(
            clock, network, {kLoopback, port},
            {.connect_timeout = kNoTimeout, .response_timeout = kNoTimeout}),
        done_(std::move(done)) {
    connection_.SendForStream(
        {.target = path,
         .headers = {{"User-Agent", "mesos-executor"}, {"Accept", "*/*"}}},
        {.on_head = [this](const auto& head) { status_ = head.status; },
         .on_data = [](absl::string_view) {},
         .on_closed = [this](const absl::Status& end) { OnClosed(end); }});
  }

 private:
  void OnClosed(const absl::Status& end) {
    const Done done = std::move(done_);
    if (end.ok()) return done({.code = status_});
    done({.error = std::string(end.message())});
  }

  http::ClientConnection connection_;
  Done done_;
  int status_ = 0;
};

}  // namespace

std::unique_ptr<Probe> ProbePort(io::Clock& clock, io::Network& network,
                                 uint16_t port, const std::string& http_path,
                                 Probe::Done done) {
  if (http_path.empty()) {
    return std::make_unique<TcpProbe>(network, port, std::move(done));
  }
  return std::make_unique<HttpProbe>(clock, network, port, http_path,
                                     std::move(done));
}

std::string FormatPortResult(const ProbeResult& result) {
  return result.code.has_value() ? absl::StrCat(*result.code) : result.error;
}

ProbeResult ParsePortResult(const ProbeResult& command) {
  if (!command.code.has_value()) return command;
  int code = 0;
  if (absl::SimpleAtoi(command.output, &code)) return {.code = code};
  if (command.output.empty()) {
    return {.error =
                absl::StrCat("the probe exited with status ", *command.code)};
  }
  return {.error = std::string(absl::StripAsciiWhitespace(command.output))};
}

ProbeResult CommandResult(std::optional<int> wait_status) {
  if (!wait_status.has_value()) {
    return {.error = "the command's exit status was lost",
            .inconclusive = true};
  }
  if (WIFEXITED(*wait_status)) return {.code = WEXITSTATUS(*wait_status)};
  return {.error = absl::StrCat("the command was killed by signal ",
                                WTERMSIG(*wait_status)),
          .may_be_stale = WTERMSIG(*wait_status) == SIGKILL};
}

}  // namespace quorate::executor
