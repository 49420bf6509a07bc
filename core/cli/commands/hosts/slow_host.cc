#include "core/cli/commands/hosts/slow_host.h"

#include <chrono>
#include <cstdint>
#include <string>
#include <vector>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"

namespace quorate::cli::commands {
namespace {

// Zero if the kernel does not record it.
io::Duration TimeInRunQueue(io::LocalHost& host) {
  const std::vector<std::string> times =
      absl::StrSplit(host.ReadFile("/proc/self/schedstat").value_or(""), ' ');
  int64_t waiting = 0;
  if (times.size() < 2 || !absl::SimpleAtoi(times[1], &waiting)) return {};
  return std::chrono::nanoseconds(waiting);
}

}  // namespace

void AdaptTimeoutToHost(Session& session) {
  // A command that has started quickly does not pay for the measurement.
  if (TimeInRunQueue(session.host()) > std::chrono::milliseconds(80) &&
      session.host().IsShortOfCpu())
    session.set_fallback_timeout(std::chrono::minutes(1));
}

absl::Status RepeatWhileHostIsSlow(
    Session& session, const std::function<absl::Status()>& attempt) {
  const io::Instant deadline = session.clock().Now() + std::chrono::minutes(30);
  while (true) {
    absl::Status status = attempt();
    if ((!absl::IsUnavailable(status) && !absl::IsDeadlineExceeded(status)) ||
        session.clock().Now() > deadline || !session.host().IsShortOfCpu())
      return status;
    session.Note(
        absl::StrCat("still waiting, because this host is short of CPU: ",
                     status.message()));
    session.Sleep(std::chrono::seconds(5));
  }
}

}  // namespace quorate::cli::commands
