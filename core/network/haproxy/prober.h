// Begins a TCP handshake with each server of the apps that are being deployed,
// and reports which ones this load balancer can reach. HAProxy's own checks
// would delay each deployment: they run every 2 s, and count a server as up
// before the first one.
//
// A server is tried until it answers once.
// After its deployment, an app stays in the report while no server is reached.

#ifndef QUORATE_CORE_NETWORK_HAPROXY_PROBER_H_
#define QUORATE_CORE_NETWORK_HAPROXY_PROBER_H_

#include <cstddef>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "core/network/discovery/service.h"
#include "core/network/haproxy/config.h"
#include "core/network/haproxy/reporter.h"
#include "io/clock.h"
#include "io/network.h"

namespace quorate::haproxy {

class Prober {
 public:
  // The arguments outlive the prober. `network` must not complete a handshake,
  // or a program that awaits one client would take the probe for it.
  Prober(io::Clock& clock, io::Network& network, Reporter& reporter)
      : clock_(clock), network_(network), reporter_(reporter) {}

  // HAProxy runs with `config`, which was built from `services`.
  void OnSettled(const discovery::Services& services, const Config& config);

 private:
  struct Probe {
    std::optional<bool> connected;  // No value until the first attempt ends.
    std::unique_ptr<io::Connector> attempt;
    io::Timer retry;
  };
  struct App {
    // True if an attempt has failed, and none has succeeded.
    bool IsUnreached() const;

    bool is_deploying = false;
    std::map<io::Endpoint, Probe> probes;
  };

  void Connect(const App& app, const io::Endpoint& server, Probe& probe);
  void Report();

  io::Clock& clock_;
  io::Network& network_;
  Reporter& reporter_;
  std::map<std::string, App> apps_;  // By id.
  size_t probe_count_ = 0;
};

}  // namespace quorate::haproxy

#endif  // QUORATE_CORE_NETWORK_HAPROXY_PROBER_H_
