// Judges how near HAProxy is to a limit of connections. Each frontend has one,
// and the process has a higher one for their sum.
//
// At a limit HAProxy stops accepting, and closes no idle connection to make
// room. Only a reload can shorten its keep-alive, which a crowded load balancer
// therefore does. The new worker also starts without connections.

#ifndef QUORATE_CORE_NETWORK_HAPROXY_CROWDING_H_
#define QUORATE_CORE_NETWORK_HAPROXY_CROWDING_H_

#include <chrono>
#include <cstdint>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "io/clock.h"

namespace quorate::haproxy {

class Crowding {
 public:
  // A short keep-alive empties HAProxy, so calm says little about the visitors.
  static constexpr io::Duration kCrowdedFor = std::chrono::hours(1);
  static constexpr io::Duration kFullFor = std::chrono::minutes(1);
  // The time that the reload gets to make room.
  static constexpr io::Duration kTimeForRelief = std::chrono::seconds(5);

  struct State {
    bool crowded = false;  // Nine tenths of a limit were lately in use.
    bool full = false;     // A limit was lately reached, despite the reload.
    bool operator==(const State&) const = default;
  };

  explicit Crowding(uint32_t max_connections) : limit_(max_connections) {}

  // HAProxy's commands for the next Judge. There may be thousands of frontends,
  // so they are listed only while one of them could be near its limit.
  std::vector<std::string> NextCommands() const;
  // `output` contains their output, unless they failed.
  State Judge(absl::string_view output, io::Instant now);

 private:
  const uint64_t limit_;  // Of a frontend.
  bool lists_frontends_ = false;
  io::Instant crowded_since_ = io::Instant::min();
  io::Instant crowded_until_ = io::Instant::min();
  io::Instant full_until_ = io::Instant::min();
};

}  // namespace quorate::haproxy

#endif  // QUORATE_CORE_NETWORK_HAPROXY_CROWDING_H_
