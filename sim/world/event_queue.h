// The pending events of a simulated world, ordered by time and then by
// insertion.
//
// The queue is a monotone radix heap: time never goes back, so distant events
// need no order yet. Bucket n holds the events whose time differs from the
// present in bit n and in no higher bit. When the nearest bucket is reached,
// its earliest time becomes the present and its events are spread over the
// lower buckets. Most timers are cancelled long before that, without ever being
// compared with another event.

#ifndef QUORATE_SIM_WORLD_EVENT_QUEUE_H_
#define QUORATE_SIM_WORLD_EVENT_QUEUE_H_

#include <array>
#include <boost/intrusive/list.hpp>
#include <cstdint>
#include <functional>
#include <memory>

#include "io/clock.h"
#include "sim/world/pool.h"

namespace quorate::sim {

class Runner;

class EventQueue {
 public:
  struct Event
      : boost::intrusive::list_base_hook<
            boost::intrusive::link_mode<boost::intrusive::auto_unlink>> {
    uint64_t id = 0;
    io::Instant when;
    const char* kind = nullptr;
    std::function<void()> callback;
    std::shared_ptr<Runner> runner;  // If null, the callback runs directly.
  };

  EventQueue() = default;
  ~EventQueue();
  EventQueue(const EventQueue&) = delete;
  EventQueue& operator=(const EventQueue&) = delete;

  // Adds an event and returns its id. `when` must not precede the event that
  // ran last.
  uint64_t Add(io::Instant when, const char* kind,
               std::function<void()>&& callback,
               std::shared_ptr<Runner>&& runner);
  // Does nothing if the event has already run or been cancelled.
  void Cancel(uint64_t id);

  // Passes the next event to `run`. Returns false if none is due by `until`.
  template <typename Run>
  bool RunNext(io::Instant until, const Run& run) {
    Event* event = TakeNext(until);
    if (event == nullptr) return false;
    run(*event);
    Drop(*event);
    return true;
  }

 private:
  using Bucket =
      boost::intrusive::list<Event,
                             boost::intrusive::constant_time_size<false>>;

  void Place(Event& event);
  // Removes the next event and makes its time the present. Returns null if none
  // is due by `until`.
  Event* TakeNext(io::Instant until);
  // Redistributes the events over the lower buckets, relative to the present.
  void Spread(Bucket& bucket);
  void Drop(Event& event);

  Pool<Event> events_;
  io::Instant present_;
  std::array<Bucket, 64> buckets_;
  uint64_t filled_ = 0;  // A bit for each bucket that may have events.
};

}  // namespace quorate::sim

#endif  // QUORATE_SIM_WORLD_EVENT_QUEUE_H_
