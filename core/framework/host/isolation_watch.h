// Decides when a leader that is cut off lets another instance try.
//
// The leader cannot know whether a standby would do better: the masters may be
// down. Each handover therefore makes this instance wait four times as long
// before its next one, until it has seen that trouble end, or has led for a
// minute without any. Its time as a standby counts towards that wait, so an old
// outage delays no handover.

#ifndef QUORATE_CORE_FRAMEWORK_HOST_ISOLATION_WATCH_H_
#define QUORATE_CORE_FRAMEWORK_HOST_ISOLATION_WATCH_H_

#include <chrono>
#include <string>

#include "io/clock.h"

namespace quorate::framework_host {

class IsolationWatch {
 public:
  static constexpr io::Duration kTick = std::chrono::seconds(1);
  // This is longer than a failover of the masters through ZooKeeper.
  static constexpr io::Duration kFirstTimeout = std::chrono::seconds(15);
  static constexpr io::Duration kMaxWaitLimit = std::chrono::hours(1);
  static constexpr io::Duration kRecovery = std::chrono::minutes(1);

  void OnElected(io::Duration since_handover = {}) {
    isolated_for_ = well_for_ = {};
    waited_ = since_handover;
    cause_.clear();
  }
  // Call this after each kTick of a term. Returns true if the leader has been
  // isolated for long enough. A stall of the process counts as one tick.
  // `cause` is empty while all is well.
  bool OnTick(const std::string& cause);
  void OnHandover();

 private:
  io::Duration wait_limit_ = kFirstTimeout;
  io::Duration waited_{};  // Before this term.
  io::Duration isolated_for_{};
  io::Duration well_for_{};
  std::string cause_;  // At the last tick.
  std::string cause_of_handover_;
};

}  // namespace quorate::framework_host

#endif  // QUORATE_CORE_FRAMEWORK_HOST_ISOLATION_WATCH_H_
