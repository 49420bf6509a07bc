#include "core/base/web/change_stream.h"

#include <utility>

namespace quorate::web {
namespace {

constexpr char kEvent[] = "event: changed\ndata: {}\n\n";

}  // namespace

void ChangeStream::Subscribe(http::Responder responder) {
  if (subscribers_.size() >= kMaxSubscribers) {
    return responder.Send(http::Response::Text(
        503, "Too many event streams are open; close unused pages."));
  }
  const uint64_t id = next_id_++;
  Subscriber& subscriber = subscribers_[id];
  // X-Accel-Buffering keeps nginx from holding the events back.
  subscriber.stream =
      responder.StartStream(200, {{"Content-Type", "text/event-stream"},
                                  {"Cache-Control", "no-store"},
                                  {"X-Accel-Buffering", "no"}});
  subscriber.stream->OnClosed([this, id] { subscribers_.erase(id); });
  subscriber.stream->Write(kEvent);
  if (subscribers_.size() > 1) return;
  changed_ = false;
  next_heartbeat_ = clock_.Now() + kHeartbeat;
  timer_ = clock_.RunAfter(kInterval, [this] { Tick(); });
}

void ChangeStream::Notify() { changed_ = true; }

void ChangeStream::Tick() {
  if (subscribers_.empty()) return;
  timer_ = clock_.RunAfter(kInterval, [this] { Tick(); });
  const bool changed = std::exchange(changed_, false);
  const bool heartbeat = clock_.Now() >= next_heartbeat_;
  if (heartbeat) next_heartbeat_ = clock_.Now() + kHeartbeat;
  for (auto& [id, subscriber] : subscribers_) {
    subscriber.stale |= changed;
    Flush(subscriber, heartbeat);
  }
}

void ChangeStream::Flush(Subscriber& subscriber, bool heartbeat) {
  if (subscriber.stream->queued_bytes() > 0) return;
  if (std::exchange(subscriber.stale, false)) {
    subscriber.stream->Write(kEvent);
  } else if (heartbeat) {
    subscriber.stream->Write(":\n\n");
  }
}

}  // namespace quorate::web
