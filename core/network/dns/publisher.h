// Keeps the zone of a running name server equal to Marathon's services.
//
// Each change replaces the whole zone, so a client sees either the old records
// or the new ones. Until Marathon answers, the server keeps the zone that it
// has.

#ifndef QUORATE_CORE_NETWORK_DNS_PUBLISHER_H_
#define QUORATE_CORE_NETWORK_DNS_PUBLISHER_H_

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <set>
#include <string>

#include "absl/status/status.h"
#include "core/network/discovery/service.h"
#include "core/network/dns/settings.h"
#include "io/clock.h"

namespace quorate::dns {

// A process in production, a model in the simulator.
class NameServer {
 public:
  using Done = std::function<void(const absl::Status&)>;

  virtual ~NameServer() = default;

  // Saves the zone file for the next start, and serves it from one query to the
  // next. After an error, either zone may be served. Calls do not overlap, and
  // `done` runs from the event loop.
  virtual void Load(std::string zone, Done done) = 0;
  // Takes the result of RenderAgentAccess, which the next Load applies.
  virtual void SetAgentAccess(const std::string& /*text*/) {}
};

class Publisher {
 public:
  // The server answers no query while it reads the zone. So the pause after a
  // load is kPauseFactor times its duration, within these bounds.
  static constexpr int kPauseFactor = 4;
  static constexpr io::Duration kMinPause = std::chrono::milliseconds(100);
  static constexpr io::Duration kMaxPause = std::chrono::seconds(2);

  struct Statistics {
    int64_t loads = 0;
    int64_t failed_loads = 0;
    bool load_failed = false;  // The latest one.
    size_t names = 0;
    size_t problems = 0;
  };

  // `server` must not call back after the publisher is destroyed.
  Publisher(io::Clock& clock, NameServer& server, Settings settings);

  // The arguments must stay valid; call this again after each change to them.
  void Update(const discovery::Services& services,
              const discovery::MarathonInfo& marathon);

  const Statistics& statistics() const { return statistics_; }
  // The MarathonInfo::barrier of the zone that is being served.
  int64_t passed_barrier() const { return passed_barrier_; }
  std::function<void()> on_served;  // That may have changed. May be null.

 private:
  void Step();
  void Report(std::set<std::string> problems);
  void OnLoaded(const absl::Status& status, io::Duration duration);

  io::Clock& clock_;
  NameServer& server_;
  const Settings settings_;
  const discovery::Services* services_ = nullptr;
  const discovery::MarathonInfo* marathon_ = nullptr;
  bool changed_ = false;
  bool busy_ = false;                  // Loading, or pausing after a load.
  std::optional<std::string> served_;  // No value while it is not known.
  std::string agent_access_;
  std::set<std::string> problems_;
  Statistics statistics_;
  int64_t passed_barrier_ = 0;
  io::Timer pause_;
};

}  // namespace quorate::dns

#endif  // QUORATE_CORE_NETWORK_DNS_PUBLISHER_H_
