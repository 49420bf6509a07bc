// Judges how near HAProxy is to its limit of connections.
//
// At the limit HAProxy stops accepting, and closes no idle connection to make
// room. Only a reload can shorten its keep-alive, which a crowded load balancer
// therefore does. The new worker also starts without connections.

#ifndef QUORATE_CORE_NETWORK_HAPROXY_CROWDING_H_
#define QUORATE_CORE_NETWORK_HAPROXY_CROWDING_H_

#include <chrono>
#include <cstdint>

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
    bool crowded = false;  // Nine tenths of the limit were lately in use.
    bool full = false;     // The limit was lately reached, despite the reload.
    bool operator==(const State&) const = default;
  };

  explicit Crowding(uint32_t max_connections) : limit_(max_connections) {}

  // `info` contains the output of HAProxy's `show info`, unless that failed.
  State Judge(absl::string_view info, io::Instant now);

 private:
  const uint64_t limit_;
  io::Instant crowded_since_ = io::Instant::min();
  io::Instant crowded_until_ = io::Instant::min();
  io::Instant full_until_ = io::Instant::min();
};

}  // namespace quorate::haproxy

#endif  // QUORATE_CORE_NETWORK_HAPROXY_CROWDING_H_
