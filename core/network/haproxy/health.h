// Decides whether clients should be sent to this load balancer, and which of
// its servers are dead.

#ifndef QUORATE_CORE_NETWORK_HAPROXY_HEALTH_H_
#define QUORATE_CORE_NETWORK_HAPROXY_HEALTH_H_

#include <chrono>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "core/network/haproxy/health_path.h"
#include "io/clock.h"

namespace quorate::haproxy {

// kHealthPath answers 503 while the first variable is 1, and sets the second.
inline constexpr char kUnfitVariable[] = "proc.unfit";
inline constexpr char kProbedVariable[] = "proc.probed";
// A reload clears those. Without the first, the path answers 503 until the Unix
// time in this environment variable, and 200 afterwards.
inline constexpr char kStartingUntil[] = "QUORATE_STARTING_UNTIL";

// `servers` is the output of HAProxy's `show servers state`.
//
// One broken app, or the loss of the masters, must not take all balancers out
// of use. A balancer is therefore unfit only if it reaches none of its servers,
// or seems cut off: it has lost Marathon, most of its servers, and all of one
// port. HAProxy calls a server up before its first check, which counts only if
// the balancer `was_fit`.
bool CanServe(absl::string_view servers, bool follows_marathon,
              bool was_fit = true);

// Applies CanServe to successive listings. When a balancer's network comes up,
// one server passes its check before the others have had theirs again. A
// balancer that was unfit therefore stays so for another round of checks, or
// until it reaches every app.
class Fitness {
 public:
  static constexpr io::Duration kRoundOfChecks = std::chrono::seconds(3);

  bool Judge(absl::string_view servers, bool follows_marathon, io::Instant now);

 private:
  bool fit_ = false;
  io::Instant earliest_return_ = io::Instant::min();
};

// Whether that output lists a server of any app, even a retired one.
bool HasServers(absl::string_view servers);

// Returns BACKEND/SERVER for each server that is down or retired, and whose
// host has acknowledged nothing on a connection for about 13 s. `sockets` is
// the text of /proc/net/tcp.
//
// Keep-alives do not cover a connection with unacknowledged data, and
// HAProxy 2.6 refuses `tcp-ut` for a server that is added at run time.
std::vector<std::string> DeadServers(absl::string_view servers,
                                     absl::string_view sockets);

// Whether a listed server has acknowledged nothing on a connection for more
// than a second, so that DeadServers may soon return it.
bool HasSilentServer(absl::string_view servers, absl::string_view sockets);

}  // namespace quorate::haproxy

#endif  // QUORATE_CORE_NETWORK_HAPROXY_HEALTH_H_
