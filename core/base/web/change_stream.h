// Server-sent events that notify pages to read their data again.
//
//   web::ChangeStream changes(clock);
//   changes.Subscribe(std::move(responder));
//   changes.Notify();
//
// A subscriber receives "event: changed" at once, and again after each Notify.
// The event carries no data, so it needs no filtering by principal and can be
// coalesced: a slow subscriber has at most one event queued.

#ifndef QUORATE_CORE_BASE_WEB_CHANGE_STREAM_H_
#define QUORATE_CORE_BASE_WEB_CHANGE_STREAM_H_

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>

#include "core/base/http/server.h"
#include "io/clock.h"

namespace quorate::web {

class ChangeStream {
 public:
  static constexpr size_t kMaxSubscribers = 1000;
  // Notifications that are closer together than this become one event.
  static constexpr io::Duration kInterval = std::chrono::milliseconds(250);
  // A comment is sent after this much silence, so that a page can tell a quiet
  // server from a dead connection.
  static constexpr io::Duration kHeartbeat = std::chrono::seconds(5);

  // Destruction cuts all streams.
  explicit ChangeStream(io::Clock& clock) : clock_(clock) {}

  // Answers 503 if there are kMaxSubscribers already.
  void Subscribe(http::Responder responder);
  void Notify();

  size_t subscribers() const { return subscribers_.size(); }

 private:
  struct Subscriber {
    std::unique_ptr<http::Stream> stream;
    bool stale = false;  // The client has not been sent the latest change.
  };

  void Tick();
  void Flush(Subscriber& subscriber, bool heartbeat);

  io::Clock& clock_;
  std::map<uint64_t, Subscriber> subscribers_;
  uint64_t next_id_ = 0;
  bool changed_ = false;
  io::Instant next_heartbeat_;
  io::Timer timer_;
};

}  // namespace quorate::web

#endif  // QUORATE_CORE_BASE_WEB_CHANGE_STREAM_H_
