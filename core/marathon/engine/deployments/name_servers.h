// Tells when the name servers have caught up with Marathon, so that an app can
// resolve its dependencies from its first instant.
//
// Each list of services carries the number of the latest barrier. A name server
// that sees a new number reads all services, loads them, and repeats the number
// in its next requests. Nothing of this is stored.

#ifndef QUORATE_CORE_MARATHON_ENGINE_DEPLOYMENTS_NAME_SERVERS_H_
#define QUORATE_CORE_MARATHON_ENGINE_DEPLOYMENTS_NAME_SERVERS_H_

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <string>

#include "io/clock.h"

namespace quorate::marathon {

class NameServers {
 public:
  // A server that is broken, or has just died, delays a step by at most this.
  static constexpr io::Duration kMaxWait = std::chrono::seconds(10);
  // The servers need this long to find a new leader.
  static constexpr io::Duration kTimeToReport = std::chrono::seconds(3);
  static constexpr size_t kMaxServers = 1024;  // Further ones are not awaited.
  static constexpr size_t kMaxNameBytes = 260;

  struct Barrier {
    int64_t number = 0;
    io::Instant raised_at;
  };

  // `clock` outlives this object.
  explicit NameServers(io::Clock& clock)
      : clock_(clock), started_at_(clock.Now()) {}

  Barrier Raise();
  // True once every server answers from a state that is no older than
  // `barrier`, or after kMaxWait.
  bool HavePassed(const Barrier& barrier) const;
  // The time until HavePassed can become true without `on_reports_changed`.
  io::Duration TimeLeft(const Barrier& barrier) const;

  int64_t latest_barrier() const { return latest_; }
  void OnReport(const std::string& name, int64_t passed_barrier);

  std::function<void()> on_raised, on_reports_changed;  // Either may be null.

 private:
  struct Report {
    int64_t passed = 0;
    io::Timer expiry;
  };

  io::Clock& clock_;
  const io::Instant started_at_;
  int64_t latest_ = 0;
  std::map<std::string, Report> reports_;  // By the server's name.
};

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_MARATHON_ENGINE_DEPLOYMENTS_NAME_SERVERS_H_
