// What is going to happen in a simulated world, in order of time and, at the
// same instant, of its being added.
//
// A monotone radix heap: as time never goes back, events that are far away need
// no order yet. Bucket n has those whose time differs from the present in the
// n-th bit and in none above it. When the turn of the nearest bucket comes, its
// first time becomes the present, and its events spread over the buckets below.
// Most timers are cancelled long before, and were compared with no other event.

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
    std::shared_ptr<Runner> runner;  // Null: the event is nobody's.
  };

  EventQueue() = default;
  ~EventQueue();
  EventQueue(const EventQueue&) = delete;
  EventQueue& operator=(const EventQueue&) = delete;

  // Not before the event that ran last. The result is its id.
  uint64_t Add(io::Instant when, const char* kind,
               std::function<void()>&& callback,
               std::shared_ptr<Runner>&& runner);
  // Nothing happens if it has run or was cancelled.
  void Cancel(uint64_t id);

  // Gives the next event to `run`, if it is due by then.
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
  // Null if none is due by then. The time of the next event becomes the
  // present.
  Event* TakeNext(io::Instant until);
  // Over the buckets below, from the present on.
  void Spread(Bucket& bucket);
  void Drop(Event& event);

  Pool<Event> events_;
  io::Instant present_;
  std::array<Bucket, 64> buckets_;
  uint64_t filled_ = 0;  // A bit for each bucket that may have events.
};

}  // namespace quorate::sim

#endif  // QUORATE_SIM_WORLD_EVENT_QUEUE_H_
