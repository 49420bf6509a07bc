#include "sim/world/event_queue.h"

#include <algorithm>
#include <bit>
#include <utility>

namespace quorate::sim {

uint64_t EventQueue::Add(io::Instant when, const char* kind,
                         std::function<void()>&& callback,
                         std::shared_ptr<Runner>&& runner) {
  Event& event = events_.Take();
  event.when = when;
  event.kind = kind;
  event.callback = std::move(callback);
  event.runner = std::move(runner);
  Place(event);
  return event.id;
}

EventQueue::~EventQueue() {
  for (Bucket& bucket : buckets_) {
    while (!bucket.empty()) Cancel(bucket.front().id);
  }
}

void EventQueue::Cancel(uint64_t id) {
  Event* event = events_.Find(id);
  if (event == nullptr || !event->is_linked()) return;
  event->unlink();
  Drop(*event);
}

void EventQueue::Place(Event& event) {
  const auto bits = [](io::Instant time) {
    return static_cast<uint64_t>(time.time_since_epoch().count());
  };
  const int bucket = std::bit_width(bits(event.when) ^ bits(present_));
  buckets_[bucket].push_back(event);
  filled_ |= uint64_t{1} << bucket;
}

EventQueue::Event* EventQueue::TakeNext(io::Instant until) {
  while (filled_ != 0 && buckets_[std::countr_zero(filled_)].empty()) {
    filled_ &= filled_ - 1;
  }
  if (filled_ == 0) return nullptr;
  Bucket& nearest = buckets_[std::countr_zero(filled_)];
  Event* next = &nearest.front();
  if (next->when != present_) {
    next = &*std::min_element(
        nearest.begin(), nearest.end(),
        [](const Event& a, const Event& b) { return a.when < b.when; });
  }
  if (next->when > until) return nullptr;
  next->unlink();
  if (next->when != present_) {
    present_ = next->when;
    Spread(nearest);
  }
  return next;
}

void EventQueue::Spread(Bucket& bucket) {
  while (!bucket.empty()) {
    Event& event = bucket.front();
    bucket.pop_front();
    Place(event);
  }
}

// Destroying the callback's captures may cancel further events.
void EventQueue::Drop(Event& event) {
  event.callback = nullptr;
  event.runner = nullptr;
  events_.PutBack(event);
}

}  // namespace quorate::sim
