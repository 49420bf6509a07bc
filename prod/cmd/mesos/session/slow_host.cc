#include "prod/cmd/mesos/session/slow_host.h"

#include <chrono>
#include <cstdint>
#include <ctime>
#include <fstream>

#include "absl/strings/str_cat.h"

namespace quorate::prod {
namespace {

// Whether this process gets less than a tenth of a core. It computes for up to
// 50 ms to find out, which covers quotas, other processes and a hypervisor.
bool IsShortOfCpu(io::Clock& clock) {
  const io::Instant deadline = clock.Now() + std::chrono::milliseconds(500);
  const std::clock_t enough = std::clock() + CLOCKS_PER_SEC / 20;
  while (clock.Now() < deadline) {
    if (std::clock() >= enough) return false;
  }
  return true;
}

// Zero if the kernel does not record it.
io::Duration TimeInRunQueue() {
  int64_t running = 0;
  int64_t waiting = 0;
  std::ifstream("/proc/self/schedstat") >> running >> waiting;
  return std::chrono::nanoseconds(waiting);
}

}  // namespace

void AdaptTimeoutToHost(Session& session) {
  // A command that has started quickly does not pay for the measurement.
  if (TimeInRunQueue() > std::chrono::milliseconds(80) &&
      IsShortOfCpu(session.clock()))
    session.set_fallback_timeout(std::chrono::minutes(1));
}

absl::Status RepeatWhileHostIsSlow(
    Session& session, const std::function<absl::Status()>& attempt) {
  const io::Instant deadline = session.clock().Now() + std::chrono::minutes(30);
  while (true) {
    absl::Status status = attempt();
    if ((!absl::IsUnavailable(status) && !absl::IsDeadlineExceeded(status)) ||
        session.clock().Now() > deadline || !IsShortOfCpu(session.clock()))
      return status;
    session.Note(
        absl::StrCat("still waiting, because this host is short of CPU: ",
                     status.message()));
    session.Sleep(std::chrono::seconds(5));
  }
}

}  // namespace quorate::prod
