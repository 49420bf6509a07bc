// Keeps a copy of Marathon's services, through any one of its instances.
//
// The watcher opens the event stream first and then reads all services, so it
// misses no change. An event only says which app to read again. After any
// error, it starts over with the next instance and keeps its last copy.

#ifndef QUORATE_CORE_HAPROXY_WATCHER_H_
#define QUORATE_CORE_HAPROXY_WATCHER_H_

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "core/haproxy/services.h"
#include "io/clock.h"
#include "io/network.h"

namespace quorate::haproxy {

struct MarathonAddress {
  std::string host;  // A name or an IPv4 address.
  uint16_t port = 0;
  // Makes the connections, with or without TLS. Outlives the watcher.
  io::Network* network = nullptr;
};

struct WatcherOptions {
  std::vector<MarathonAddress> marathons;  // At least one.
  std::string authorization;               // The header's value, or empty.
};

class Watcher {
 public:
  // Between two reads, so that a burst of events causes few of them.
  static constexpr io::Duration kReadPause = std::chrono::milliseconds(20);
  // An idle watcher sends an empty query this often. That finds a dead instance
  // long before the event stream's heartbeat would.
  static constexpr io::Duration kProbeInterval = std::chrono::seconds(2);
  static constexpr io::Duration kResponseTimeout = std::chrono::seconds(5);
  // Marathon sends a heartbeat every 10 s.
  static constexpr io::Duration kSilenceTimeout = std::chrono::seconds(25);
  static constexpr io::Duration kReconnectPause =
      std::chrono::milliseconds(250);

  // The argument stays valid as long as the watcher.
  using OnChange = std::function<void(const Services&)>;

  // Calls `on_change` after each complete read and after each change.
  Watcher(io::Clock& clock, WatcherOptions options, OnChange on_change);
  ~Watcher();

 private:
  class Session;

  void Connect();
  void OnFailure(const absl::Status& status);

  io::Clock& clock_;
  const WatcherOptions options_;
  const OnChange on_change_;
  Services services_;
  size_t current_ = 0;
  size_t attempts_ = 0;
  // The last error of each instance, so that the log does not repeat it.
  std::vector<absl::Status> errors_;
  std::unique_ptr<Session> session_;
  io::Timer reconnect_;
};

}  // namespace quorate::haproxy

#endif  // QUORATE_CORE_HAPROXY_WATCHER_H_
