// Decides whether this load balancer serves the public certificates. It opens
// its HTTPS port for them only when one of its own apps has one, and never
// takes that port from an app or from another program.

#ifndef QUORATE_CORE_NETWORK_HAPROXY_HTTPS_PORT_H_
#define QUORATE_CORE_NETWORK_HAPROXY_HTTPS_PORT_H_

#include <string>

#include "core/network/haproxy/config.h"
#include "core/network/haproxy/haproxy.h"
#include "core/network/haproxy/settings.h"

namespace quorate::haproxy {

struct HttpsPort {
  // Puts the certificates that can be served into `settings`, from which
  // `built` was made. Returns true if that has changed them.
  bool Apply(const BuiltConfig& built, Haproxy& haproxy, Settings& settings);

  // Tells the apps with the label ACME what is in their way.
  void AddProblems(BuiltConfig& built) const;

  PublicCertificates available;
  std::string copy_error;       // Why `available` is out of date.
  bool open = false;            // The virtual hosts have the port.
  std::string obstacle;         // Why they cannot have it.
  Cause cause = Cause::kOther;  // That of the obstacle.
};

}  // namespace quorate::haproxy

#endif  // QUORATE_CORE_NETWORK_HAPROXY_HTTPS_PORT_H_
