// Tells the master in which roles a framework needs offers. A role is
// suppressed while nothing waits for an offer in it.
//
// The changes of one turn of the event loop share one SUPPRESS and one REVIVE.
//
// A REVIVE makes the master offer every agent again. The pause before the next
// one therefore grows with the offers that have arrived since, so that handling
// them takes a bounded share of the time in a cluster of any size. Without a
// minimum interval, quiet time counts towards later pauses, so that a burst of
// launches does not wait.

#ifndef QUORATE_CORE_SCHEDULER_OFFER_DEMAND_H_
#define QUORATE_CORE_SCHEDULER_OFFER_DEMAND_H_

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <utility>

#include "core/scheduler/call_queue.h"
#include "io/clock.h"

namespace quorate::scheduler {

class OfferDemand {
 public:
  struct Options {
    io::Duration min_revive_interval{};
    // Whether the subscription has a role now. Null if it has all of them.
    std::function<bool(const std::string& role)> is_granted = nullptr;
  };

  // `clock` and `calls` outlive this object.
  OfferDemand(io::Clock& clock, CallQueue& calls, Options options)
      : clock_(clock), calls_(calls), options_(std::move(options)) {}

  // States whether anything waits for offers in `role`.
  void Set(const std::string& role, bool wanted);
  // Clears the filters of a wanted role, because a declined offer may match
  // now.
  void Revive(const std::string& role);

  void OnSubscribed();
  void OnOffers(int count) { offers_since_revive_ += count; }
  // Options::is_granted has changed.
  void OnGrantsChanged() { FlushSoon(); }
  // Call this for each role of an UPDATE_FRAMEWORK call. Returns whether the
  // call must list the role as suppressed. A granted role stays as it is, so
  // that a refusal of the call needs nothing undone.
  bool OnUpdateFramework(const std::string& role);

 private:
  struct Role {
    bool wanted = false;
    bool suppressed = false;
    bool needs_revive = false;
  };

  bool IsGranted(const std::string& role) const;
  void FlushSoon();
  void SendSuppress();
  void SendRevive();
  // When the pauses that all REVIVEs so far have earned are over.
  io::Instant RestedAt() const;

  io::Clock& clock_;
  CallQueue& calls_;
  const Options options_;
  std::map<std::string, Role> roles_;
  bool flush_scheduled_ = false;
  // The pause for the last REVIVE counts from here, which may precede it.
  std::optional<io::Instant> pause_start_;
  int64_t offers_since_revive_ = 0;
  io::Timer flush_;
  io::Timer revive_pause_;
};

}  // namespace quorate::scheduler

#endif  // QUORATE_CORE_SCHEDULER_OFFER_DEMAND_H_
