// GET /v2/events: server-sent events for any number of subscribers.

#ifndef QUORATE_CORE_MARATHON_HTTP_EVENT_STREAM_H_
#define QUORATE_CORE_MARATHON_HTTP_EVENT_STREAM_H_

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>

#include "absl/strings/string_view.h"
#include "core/http/server.h"
#include "core/marathon/json/object.h"
#include "io/clock.h"

namespace quorate::marathon {

class EventStream {
 public:
  static constexpr size_t kMaxSubscribers = 1000;
  static constexpr io::Duration kHeartbeat = std::chrono::seconds(10);
  // One turn of the event loop can publish thousands of events, so a subscriber
  // counts as behind only while more than this is queued for it.
  static constexpr size_t kBurstBytes = 8 << 20;
  static constexpr size_t kMaxQueuedBytes = 64 << 20;

  using Write = std::function<void(ObjectWriter&)>;

  // A subscriber is dropped when it is `max_outstanding` events behind.
  // `on_demand` is called when the first one arrives and the last one leaves.
  EventStream(io::Clock& clock, size_t max_outstanding,
              std::function<void(bool has_subscribers)> on_demand);

  // Answers 503 if there are kMaxSubscribers. An empty `types` selects all of
  // Marathon's events but none of Quorate's own, which strict clients reject.
  void Subscribe(std::string address, std::set<std::string> types,
                 http::Responder responder);

  // Calls `write` for the members of the event only if it has a receiver.
  void Publish(absl::string_view type, io::WallTime time, const Write& write);

  size_t subscribers() const { return subscribers_.size(); }
  int64_t dropped() const { return dropped_; }

 private:
  struct Subscriber {
    std::string address;
    std::set<std::string> types;
    std::unique_ptr<http::Stream> stream;  // Null once it has been dropped.
    size_t outstanding = 0;
  };

  void Send(Subscriber& subscriber, absl::string_view frame);
  void Remove(uint64_t id);
  void RemoveDropped();
  void OnHeartbeat();

  io::Clock& clock_;
  const size_t max_outstanding_;
  const std::function<void(bool)> on_demand_;
  std::map<uint64_t, Subscriber> subscribers_;
  uint64_t next_id_ = 0;
  int64_t dropped_ = 0;
  io::Timer heartbeat_;
  io::Timer cleanup_;
};

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_MARATHON_HTTP_EVENT_STREAM_H_
