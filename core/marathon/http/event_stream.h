// GET /v2/events: server-sent events for any number of subscribers.
//
// Each event is encoded once and appended to a log that all subscribers share.
// A subscriber is a position in that log, and its connection holds only a
// window of what follows. A stalled subscriber thus costs little of its own.

#ifndef QUORATE_CORE_MARATHON_HTTP_EVENT_STREAM_H_
#define QUORATE_CORE_MARATHON_HTTP_EVENT_STREAM_H_

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>

#include "absl/strings/string_view.h"
#include "core/base/backoff.h"
#include "core/base/http/server.h"
#include "core/definitions/json/object.h"
#include "core/security/rights/caller.h"
#include "io/clock.h"

namespace quorate::marathon {

class EventStream {
 public:
  static constexpr size_t kMaxSubscribers = 1000;
  static constexpr io::Duration kHeartbeat = std::chrono::seconds(10);
  // A subscriber that reads nothing for this many heartbeats is dropped.
  static constexpr int kMaxUnreadHeartbeats = 6;
  // One turn of the event loop can publish thousands of events, so a subscriber
  // counts as behind only while more than this is queued for it.
  static constexpr size_t kBurstBytes = 8 << 20;
  // The limit on the queue of one subscriber.
  static constexpr size_t kMaxQueuedBytes = 64 << 20;
  // For the log and all connections together. Beyond it, the subscribers that
  // are furthest behind are dropped.
  static constexpr size_t kMaxTotalBytes = 128 << 20;

  using Write = std::function<void(ObjectWriter&)>;
  // Whether a subscriber may see an event. It is kept until the event is sent,
  // and must always give the same answer. Null stands for all subscribers.
  using Audience = std::function<bool(const rights::Caller&)>;

  // A subscriber is dropped when it is `max_outstanding` events behind.
  // `on_demand` is called when the first one arrives and the last one leaves.
  EventStream(io::Clock& clock, size_t max_outstanding,
              std::function<void(bool has_subscribers)> on_demand);

  // Answers 503 beyond the caller's share of kMaxSubscribers. An empty `types`
  // selects all of Marathon's events but none of Quorate's own, which strict
  // clients reject.
  void Subscribe(std::string address, std::set<std::string> types,
                 http::Responder responder, rights::Caller caller = {});

  // Calls `write` for the members of the event only if it has a receiver.
  void Publish(absl::string_view type, io::WallTime time, const Write& write,
               Audience audience = nullptr);

  size_t subscribers() const { return subscribers_.size(); }
  int64_t dropped() const { return dropped_; }
  int64_t sent_bytes() const { return sent_bytes_; }
  // What counts toward kMaxTotalBytes.
  size_t buffered_bytes() const;

 private:
  struct Frame {
    std::string type;  // Empty for a heartbeat.
    std::string text;
    Audience audience = nullptr;
  };

  struct Subscriber {
    bool Wants(const Frame& frame) const;
    // Resets `unread_heartbeats` if the peer has read since the last call.
    void NoteProgress();

    std::string address;
    std::set<std::string> types;
    rights::Caller caller;
    budget::Party party;
    std::unique_ptr<http::Stream> stream;  // Null once it has been dropped.
    uint64_t next = 0;   // The number of the first frame not written in full.
    size_t offset = 0;   // The bytes of that frame that are written.
    size_t backlog = 0;  // The bytes in the log that it has yet to be sent.
    size_t outstanding = 0;
    size_t last_queued = 0;
    int unread_heartbeats = 0;
  };

  uint64_t end() const { return first_ + log_.size(); }
  void Announce(absl::string_view type, const std::string& address,
                const rights::Caller& subject);
  void Append(Frame frame);
  // Fills the subscriber's window. Returns true if it wrote anything.
  bool Fill(Subscriber& subscriber);
  void Deliver();
  void DeliverAfter(io::Duration delay);
  void TrimLog();
  void KeepWithinBudget();
  void Drop(Subscriber& subscriber);
  void Remove(uint64_t id);
  void RemoveDropped();
  void OnHeartbeat();

  io::Clock& clock_;
  const size_t max_outstanding_;
  const std::function<void(bool)> on_demand_;
  std::map<uint64_t, Subscriber> subscribers_;
  uint64_t next_id_ = 0;
  std::deque<Frame> log_;
  uint64_t first_ = 0;  // The number of log_.front().
  size_t log_bytes_ = 0;
  int64_t dropped_ = 0;
  int64_t sent_bytes_ = 0;
  // Stream::OnWritable reports only on a queue of more than 1 MiB, which is
  // larger than most windows, so full windows are polled.
  quorate::Backoff poll_{std::chrono::milliseconds(1),
                         std::chrono::milliseconds(100)};
  io::Timer delivery_;
  bool delivery_due_ = false;  // `delivery_` is set with no delay.
  io::Timer heartbeat_;
  io::Timer cleanup_;
};

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_MARATHON_HTTP_EVENT_STREAM_H_
