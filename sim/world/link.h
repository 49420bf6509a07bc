// One direction of the path between two hosts, with its cuts and other faults.

#ifndef QUORATE_SIM_WORLD_LINK_H_
#define QUORATE_SIM_WORLD_LINK_H_

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <utility>

#include "io/clock.h"
#include "io/random.h"
#include "sim/world/world.h"

namespace quorate::sim {

// What a link adds to the options of the whole network.
struct LinkOptions {
  // Each segment is delayed by `latency` plus an exponentially distributed time
  // with the mean `jitter`.
  io::Duration latency{};
  io::Duration jitter{};
  // The probability, at most 0.5, that one transmission of a segment is lost.
  // TCP retransmits with exponential back-off, and later segments wait.
  double loss = 0;
  // Shared by all connections; segments queue for it. 0: no limit.
  uint64_t bytes_per_second = 0;

  friend bool operator==(const LinkOptions&, const LinkOptions&) = default;
};

// TCP's retransmission timeout, which doubles with each attempt.
class Repeats {
 public:
  explicit Repeats(io::Duration first) : next_(first) {}
  io::Duration Next() {
    return std::exchange(next_, std::min(2 * next_, kLongest));
  }

 private:
  static constexpr io::Duration kLongest = std::chrono::minutes(2);
  io::Duration next_;
};

class Link {
 public:
  // TCP's initial retransmission timeouts.
  static constexpr io::Duration kRepeatSegment = std::chrono::milliseconds(200);
  static constexpr io::Duration kRepeatSyn = std::chrono::seconds(1);

  // `from` and `to` are IP addresses. `world` and `cuts`, which counts the
  // links that are cut, outlive the link.
  Link(World& world, int& cuts, std::string from, std::string to);

  const std::string& from() const { return from_; }
  const std::string& to() const { return to_; }
  // True for the link from a host to itself, which never has faults.
  bool loopback() const { return loopback_; }
  bool cut() const { return cut_; }

  // Both also end flapping.
  void Cut();
  void ClearFaults();
  // Like ClearFaults, without a note. Returns whether the link was cut.
  bool Heal();
  // Cuts and heals the link repeatedly, each time for 50 ms to 10 s.
  void Flap();

  // Returns true if segments that wait for a slow link may now arrive sooner.
  bool SetOptions(const LinkOptions& options);
  // Holds back segments that are sent from now on until `time` has passed.
  void Clog(io::Duration time);
  // Removes the options and the clog. Returns whether there were any.
  bool Clear();

  // Makes the next connection over this link lose its first bytes.
  void LoseFirstBytes() { loses_first_bytes_ = !loopback_; }
  bool TakeLosesFirstBytes();

  // Records that a fault has delayed a segment until `until`, or has just
  // stalled or broken a connection.
  void NoteTrouble(io::Instant until) {
    last_trouble_ = std::max(last_trouble_, until);
  }
  // Returns the end of the latest trouble or cut, or the beginning of time.
  io::Instant LastTrouble() const {
    return cut_ ? world_.now() : last_trouble_;
  }

  // Returns the delay that the link's faults add to a segment that is sent now.
  io::Duration Delay(size_t bytes, io::Duration repeat) {
    return plain_ ? io::Duration::zero() : DrawDelay(bytes, repeat);
  }

 private:
  void SetCut(bool cut);
  void Assign(bool cut);
  // Reports the beginning or the end of a span to the world's observer.
  void Show(const char* what, bool begins);
  void ShowOptions();
  std::string NameOf(const std::string& ip) const;
  void Toggle(uint64_t flapping);
  io::Duration DrawDelay(size_t bytes, io::Duration repeat);
  io::Duration DrawRepeats(io::Duration first);
  io::Duration QueueFor(size_t bytes);
  io::Random& fate();

  World& world_;
  int& cuts_;
  const std::string from_;
  const std::string to_;
  const bool loopback_;
  bool cut_ = false;
  bool plain_ = true;
  bool loses_first_bytes_ = false;
  bool slowness_counted_ = false;
  bool lateness_counted_ = false;
  bool clog_counted_ = false;
  uint64_t flapping_ = 0;  // Incremented when flapping begins or ends.
  LinkOptions options_;
  io::Instant busy_until_;
  io::Instant clogged_until_;
  io::Instant last_trouble_;
  std::unique_ptr<io::Random> random_;  // Created on first use.
};

// An exponentially distributed time.
io::Duration Exponential(io::Duration mean, io::Random& random);

}  // namespace quorate::sim

#endif  // QUORATE_SIM_WORLD_LINK_H_
