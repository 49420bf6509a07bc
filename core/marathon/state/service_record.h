// What Marathon stores of its observations of a Compose service, so that a new
// leader forgets neither a failure nor a port that has answered.

#ifndef QUORATE_CORE_MARATHON_STATE_SERVICE_RECORD_H_
#define QUORATE_CORE_MARATHON_STATE_SERVICE_RECORD_H_

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "core/definitions/spec/run_spec.h"

namespace quorate::marathon {

// Why a service is not known to serve. The numbers are stored.
enum class ServiceCause : uint8_t {
  kNone = 0,
  kLaunching = 1,
  kMinUptime = 2,
  kCheckPending = 3,
  kCrashing = 4,
  kUnhealthy = 5,
  kHostSilent = 6,
  kPortAwaited = 7,  // The port is given up if it stays closed.
  kNoPort = 8,
  kPortClosed = 9,  // Another port is open.
  kNameUnserved = 10,
  kRouteRefused = 11,
  kUnreachable = 12,  // No load balancer can connect to an open port.
  kBalancersSilent = 13,
  kBalancersLoading = 14,
  kBalancersProbing = 15,
  kHookRunning = 16,
  kPortTaken = 17,  // Another program holds a port on a load balancer's host.
  kJobUnverified = 18,  // Its project has yet to work.
  kJobUnconfirmed = 19,
  kJobRefused = 20,
  kNoPrimary = 21,
  // These two are only ever waived.
  kPortsHidden = 22,        // An agent cannot list the sockets.
  kConnectionUntried = 23,  // No load balancer can probe it.
  kLast = kConnectionUntried,
};

// The TCP ports on which all instances of one configuration last listened.
struct PortRecord {
  bool operator==(const PortRecord&) const = default;

  ConfigId config;
  std::set<int> open = {};
  // The rest describes ports of `open`.
  std::set<int> steady = {};    // The program does not open them on demand.
  std::set<int> declared = {};  // The definition names them.
  std::map<std::string, int> routes = {};  // By what a client asks for.
};

struct ServiceRecord {
  // The active definition has not yet been seen to serve. That outlasts a
  // deployment which fails or is cancelled.
  bool unproven = false;
  // A failure of its ports or routes, until it is seen to serve again.
  ServiceCause failure = ServiceCause::kNone;
  std::string failure_text;
  // The configuration that has served most recently comes last.
  std::vector<PortRecord> ports;
  // Some instance has got requests, so an upgrade must find a primary.
  bool was_reachable = false;
  // The evidence that the active definition was not asked for.
  std::set<ServiceCause> waived = {};
};

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_MARATHON_STATE_SERVICE_RECORD_H_
