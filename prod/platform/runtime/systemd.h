// Notifies systemd, if that has started the program (sd_notify(3)), when the
// program is ready and when it stops. If the unit sets WatchdogSec=, the event
// loop also sends periodic keep-alives, so that systemd restarts a program
// whose loop hangs.
//
//   SystemdNotifier systemd(&loop, EnvironmentVariables());
//   ... start the role ...
//   systemd.Ready();

#ifndef QUORATE_PROD_PLATFORM_RUNTIME_SYSTEMD_H_
#define QUORATE_PROD_PLATFORM_RUNTIME_SYSTEMD_H_

#include <map>
#include <string>

#include "absl/strings/string_view.h"
#include "io/clock.h"
#include "prod/event_loop.h"
#include "prod/platform/runtime/posix.h"

namespace quorate::prod {

class SystemdNotifier {
 public:
  // Takes NOTIFY_SOCKET and WATCHDOG_USEC from `environment`, and does nothing
  // without them. Removes them from this process' environment, so that children
  // do not inherit them. `loop` must outlive the notifier.
  SystemdNotifier(EventLoop* loop,
                  const std::map<std::string, std::string>& environment);

  // Reports that the program serves. The message is repeated until systemd has
  // taken it; from then on the watchdog is fed.
  void Ready();
  // Reports that a requested shutdown has begun.
  void Stopping();

 private:
  void Feed();
  // False if the socket is full, so that a later attempt may succeed.
  bool Send(absl::string_view message);

  EventLoop* const loop_;
  std::string address_;      // Empty without systemd.
  io::Duration interval_{};  // Zero without a watchdog.
  UniqueFd socket_;
  io::Timer timer_;
};

}  // namespace quorate::prod

#endif  // QUORATE_PROD_PLATFORM_RUNTIME_SYSTEMD_H_
