// The time limits of one connection of a server.

#ifndef QUORATE_CORE_BASE_HTTP_PHASE_TIMER_H_
#define QUORATE_CORE_BASE_HTTP_PHASE_TIMER_H_

#include <cstddef>
#include <cstdint>

#include "core/base/http/server.h"
#include "io/clock.h"

namespace quorate::http {

class PhaseTimer {
 public:
  // What the connection waits for. kOthers, the handler and the network, may
  // take any time; each of the rest has a limit.
  enum class Phase { kOthers, kIdle, kHead, kBody, kLinger };

  class Owner {
   public:
    // In kBody, the bytes of the body so far. Otherwise, the bytes that the
    // peer has not read yet.
    virtual size_t Progress(Phase phase) const = 0;
    virtual void OnTimeout(Phase phase) = 0;

   protected:
    ~Owner() = default;
  };

  PhaseTimer(io::Clock& clock, const ServerOptions& options, Owner& owner)
      : clock_(clock),
        options_(options),
        owner_(owner),
        idle_since_(clock.Now()) {}

  // Starts the limit again if the phase or the number of requests has changed.
  void Update(Phase phase, uint64_t requests);
  // Update must not be called afterwards.
  void Stop() { timer_.Cancel(); }
  io::Instant idle_since() const { return idle_since_; }

 private:
  io::Duration TimeLimit() const;
  void StartPhase();
  void OnTimer();
  void OnDeadline();

  io::Clock& clock_;
  const ServerOptions& options_;
  Owner& owner_;
  io::Instant idle_since_;
  Phase phase_ = Phase::kOthers;
  uint64_t phase_request_ = 0;  // The requests read when the phase began.
  size_t phase_mark_ = 0;       // Progress() when the phase began.
  io::Instant deadline_;        // When the phase times out.
  // Left running when a deadline moves out, which most requests do.
  io::Timer timer_;
  bool timer_armed_ = false;
  io::Instant timer_at_;
};

}  // namespace quorate::http

#endif  // QUORATE_CORE_BASE_HTTP_PHASE_TIMER_H_
