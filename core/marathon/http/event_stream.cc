#include "core/marathon/http/event_stream.h"

#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "glog/logging.h"

namespace quorate::marathon {

EventStream::EventStream(io::Clock& clock, size_t max_outstanding,
                         std::function<void(bool)> on_demand)
    : clock_(clock),
      max_outstanding_(max_outstanding),
      on_demand_(std::move(on_demand)) {}

void EventStream::Subscribe(std::string address, std::set<std::string> types,
                            http::Responder responder) {
  if (subscribers_.size() >= kMaxSubscribers) {
    http::Response response = http::Response::Json(
        R"({"message":"Too many event streams are open; close unused ones"})");
    response.status = 503;
    responder.Send(std::move(response));
    return;
  }
  const uint64_t id = next_id_++;
  Subscriber& subscriber = subscribers_[id];
  subscriber.address = address;
  subscriber.types = std::move(types);
  subscriber.stream = responder.StartStream(
      200,
      {{"Content-Type", "text/event-stream"}, {"Cache-Control", "no-cache"}});
  subscriber.stream->OnClosed([this, id] { Remove(id); });
  if (subscribers_.size() == 1) {
    heartbeat_ = clock_.RunAfter(kHeartbeat, [this] { OnHeartbeat(); });
    on_demand_(true);
  }
  Publish("event_stream_attached", clock_.WallNow(),
          [&](ObjectWriter& out) { out.Put("remoteAddress", address); });
}

void EventStream::Publish(absl::string_view type, io::WallTime time,
                          const Write& write) {
  const std::string name(type);
  std::string frame;
  for (auto& [id, subscriber] : subscribers_) {
    if (subscriber.types.empty() ? absl::StartsWith(type, "quorate_")
                                 : !subscriber.types.contains(name)) {
      continue;
    }
    if (frame.empty()) {
      const std::string data = ObjectText([&](ObjectWriter& out) {
        write(out);
        out.Put("eventType", type).Put("timestamp", time);
      });
      frame = absl::StrCat("event: ", type, "\ndata: ", data, "\n\n");
    }
    Send(subscriber, frame);
  }
}

void EventStream::Send(Subscriber& subscriber, absl::string_view frame) {
  if (!subscriber.stream) return;
  const size_t queued = subscriber.stream->queued_bytes();
  subscriber.outstanding =
      queued > kBurstBytes ? subscriber.outstanding + 1 : 0;
  if (subscriber.outstanding <= max_outstanding_ && queued <= kMaxQueuedBytes) {
    subscriber.stream->Write(frame);
    return;
  }
  LOG(WARNING) << "closing the event stream of " << subscriber.address
               << ", which has not read the last " << queued << " bytes";
  subscriber.stream.reset();
  ++dropped_;
  // Removal publishes an event and may replace the caller's observer.
  cleanup_ = clock_.RunAfter(io::Duration::zero(), [this] { RemoveDropped(); });
}

void EventStream::Remove(uint64_t id) {
  const std::string address = subscribers_.at(id).address;
  subscribers_.erase(id);
  if (subscribers_.empty()) {
    heartbeat_.Cancel();
    on_demand_(false);
  }
  Publish("event_stream_detached", clock_.WallNow(),
          [&](ObjectWriter& out) { out.Put("remoteAddress", address); });
}

void EventStream::RemoveDropped() {
  std::vector<uint64_t> ids;
  for (const auto& [id, subscriber] : subscribers_) {
    if (!subscriber.stream) ids.push_back(id);
  }
  for (uint64_t id : ids) Remove(id);
}

void EventStream::OnHeartbeat() {
  heartbeat_ = clock_.RunAfter(kHeartbeat, [this] { OnHeartbeat(); });
  for (auto& [id, subscriber] : subscribers_) Send(subscriber, ":\n\n");
}

}  // namespace quorate::marathon
