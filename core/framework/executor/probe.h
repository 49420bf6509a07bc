// One attempt of a check: a command, an HTTP request or a TCP connection.

#ifndef QUORATE_CORE_FRAMEWORK_EXECUTOR_PROBE_H_
#define QUORATE_CORE_FRAMEWORK_EXECUTOR_PROBE_H_

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "io/clock.h"
#include "io/network.h"

namespace quorate::executor {

struct ProbeResult {
  // The exit code of a command, the status of an HTTP response, or 0 for an
  // established TCP connection. Absent if the probe failed without one.
  std::optional<int> code;
  std::string error;  // Why `code` is absent.
  // The attempt says nothing about the task, for example because the agent was
  // needed and is restarting. It is not counted.
  bool inconclusive = false;
  // The end of the task may have caused this failure.
  bool may_be_stale = false;
  std::string output;  // The beginning of a command's standard output, if kept.
};

// Destroying a probe cancels it and kills its command.
class Probe {
 public:
  // Runs once, from the event loop, and may destroy the probe.
  using Done = std::function<void(const ProbeResult&)>;

  virtual ~Probe() = default;

  // False while the probe waits for the agent. A timeout is then inconclusive.
  virtual bool reached_task() const { return true; }
};

// Probes 127.0.0.1:`port`: with a GET of `http_path` if that is not empty,
// otherwise by connecting. Redirects are not followed. The caller limits the
// time.
std::unique_ptr<Probe> ProbePort(io::Clock& clock, io::Network& network,
                                 uint16_t port, const std::string& http_path,
                                 Probe::Done done);

// What ProbePort found, as the line that `mesos-executor probe` prints.
std::string FormatPortResult(const ProbeResult& result);
// The reverse, from the result of running that command.
ProbeResult ParsePortResult(const ProbeResult& command);

// The result of a command that ended with this wait(2) status.
ProbeResult CommandResult(std::optional<int> wait_status);

}  // namespace quorate::executor

#endif  // QUORATE_CORE_FRAMEWORK_EXECUTOR_PROBE_H_
