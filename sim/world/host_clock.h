// The clocks of a simulated host. They follow the world's time unless a fault
// is injected:
//
//   host.clock().SetDrift(50'000);   // both run 5 % fast from now on
//   host.clock().SetWallOffset(24h);
//   host.clock().JumpWall(-1s);      // a leap second
//   host.clock().Correct();          // as by NTP
//
// The monotonic clock never goes back and stands still while the host sleeps;
// the wall clock may do anything. Programs read both through io::Clock alone.

#ifndef QUORATE_SIM_WORLD_HOST_CLOCK_H_
#define QUORATE_SIM_WORLD_HOST_CLOCK_H_

#include <cstdint>
#include <string>

#include "io/clock.h"
#include "sim/world/world.h"

namespace quorate::sim {

class HostClock {
 public:
  static constexpr int kMaxDriftPpm = 200'000;

  // `world` outlives the clock; `host` is its name in traces.
  HostClock(World& world, std::string host);

  io::Instant Now() const {
    return plain_ ? world_.now() : asleep_ ? fell_asleep_ : Running() - slept_;
  }
  io::WallTime WallNow() const;

  // Returns the world's time at which Now() will be `local` if nothing changes.
  // A sleeping host is assumed to wake at once. The result for one `local` does
  // not depend on when it is computed.
  io::Instant WhenItIs(io::Instant local) const;

  // Sets the wall clock's current error, replacing all earlier errors.
  void SetWallOffset(io::Duration offset);
  void JumpWall(io::Duration by);
  // Stops the wall clock, or resumes it with the error that it would have
  // accumulated meanwhile.
  void FreezeWall(bool frozen);
  // Makes both clocks run faster than the world by `ppm` millionths.
  void SetDrift(int ppm);
  // Corrects the wall clock and ends the drift. The monotonic clock keeps the
  // time that it has gained or lost.
  void Correct();

  // Advances the wall clock. This is no fault, so Correct does not undo it.
  void SkipWall(io::Duration time) { skipped_ += time; }

  void Sleep();
  void Wake();

  // Called when a program reads the wall clock or one of its timers fires,
  // which is when a clock fault takes effect.
  void OnWallRead() {
    if (wall_error_unseen_) CountWallErrors();
  }
  void OnTimer() {
    if (drift_unseen_) CountDrift();
  }

 private:
  // Returns the drifting time, extrapolated from the last change of the rate.
  io::Instant Running() const;
  void Rebase();
  void CountWallErrors();
  void CountDrift();

  World& world_;
  const std::string host_;
  bool plain_ = true;  // The monotonic clock is the world's.
  // At the world's time `since_` the drifting time was `base_`.
  io::Instant since_;
  io::Instant base_;
  int ppm_ = 0;
  bool asleep_ = false;
  io::Instant fell_asleep_;  // by the monotonic clock
  io::Duration slept_{};
  io::Duration skipped_{};
  io::Duration wall_offset_{};  // in addition to the drift
  bool wall_frozen_ = false;
  io::WallTime frozen_at_;
  bool wall_error_unseen_ = false;  // one of the next three
  bool offset_unseen_ = false;
  bool jump_unseen_ = false;
  bool freeze_unseen_ = false;
  bool drift_unseen_ = false;
};

}  // namespace quorate::sim

#endif  // QUORATE_SIM_WORLD_HOST_CLOCK_H_
