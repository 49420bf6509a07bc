#include "core/marathon/http/event_stream.h"

#include <algorithm>
#include <iterator>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/base/mutation.h"
#include "glog/logging.h"

namespace quorate::marathon {
namespace {

// The subscribers' windows are equal shares of this.
constexpr size_t kAllWindowsBytes = 32 << 20;
constexpr size_t kMaxWindowBytes = 4 << 20;

}  // namespace

EventStream::EventStream(io::Clock& clock, size_t max_outstanding,
                         std::function<void(bool)> on_demand)
    : clock_(clock),
      max_outstanding_(max_outstanding),
      on_demand_(std::move(on_demand)) {}

void EventStream::Subscribe(std::string address, std::set<std::string> types,
                            http::Responder responder, rights::Caller caller) {
  const budget::Party party =
      Mutated(NamedBug("marathon.streams_have_no_shares")) ? budget::Party()
                                                           : caller.party();
  budget::Usage usage;
  for (const auto& [id, each] : subscribers_) usage.Add(1, each.party == party);
  const absl::Status room = party.Check(
      {"event streams", kMaxSubscribers, "close unused ones"}, usage);
  if (!room.ok()) {
    http::Response response = http::Response::Json(ObjectText(
        [&](ObjectWriter& out) { out.Put("message", room.message()); }));
    response.status = 503;
    responder.Send(std::move(response));
    return;
  }
  const uint64_t id = next_id_++;
  Subscriber& subscriber = subscribers_[id];
  subscriber.address = address;
  subscriber.next = end();
  subscriber.types = std::move(types);
  subscriber.caller = caller;
  subscriber.party = party;
  subscriber.stream = responder.StartStream(
      200,
      {{"Content-Type", "text/event-stream"}, {"Cache-Control", "no-cache"}});
  subscriber.stream->OnClosed([this, id] { Remove(id); });
  if (subscribers_.size() == 1) {
    heartbeat_ = clock_.RunAfter(kHeartbeat, [this] { OnHeartbeat(); });
    on_demand_(true);
  }
  Announce("event_stream_attached", address, caller);
}

void EventStream::Announce(absl::string_view type, const std::string& address,
                           const rights::Caller& subject) {
  Publish(
      type, clock_.WallNow(),
      [&](ObjectWriter& out) { out.Put("remoteAddress", address); },
      [principal = subject.principal()](const rights::Caller& caller) {
        return caller.MayAll(rights::Right::kMonitor) ||
               caller.principal() == principal;
      });
}

void EventStream::Publish(absl::string_view type, io::WallTime time,
                          const Write& write, Audience audience) {
  Frame frame{.type = std::string(type), .audience = std::move(audience)};
  if (std::ranges::none_of(subscribers_, [&](const auto& entry) {
        return entry.second.Wants(frame);
      })) {
    return;
  }
  const std::string data = ObjectText([&](ObjectWriter& out) {
    write(out);
    out.Put("eventType", type).Put("timestamp", time);
  });
  frame.text = absl::StrCat("event: ", type, "\ndata: ", data, "\n\n");
  Append(std::move(frame));
}

size_t EventStream::buffered_bytes() const {
  size_t bytes = log_bytes_;
  for (const auto& [id, subscriber] : subscribers_) {
    if (subscriber.stream) bytes += subscriber.stream->queued_bytes();
  }
  return bytes;
}

bool EventStream::Subscriber::Wants(const Frame& frame) const {
  const bool selected = types.empty()
                            ? !absl::StartsWith(frame.type, "quorate_")
                            : frame.type.empty() || types.contains(frame.type);
  return stream && selected && (!frame.audience || frame.audience(caller));
}

void EventStream::Subscriber::NoteProgress() {
  const size_t queued = stream->queued_bytes();
  if (queued == 0 || queued < last_queued) unread_heartbeats = 0;
  last_queued = queued;
}

void EventStream::Append(Frame frame) {
  for (auto& [id, subscriber] : subscribers_) {
    if (!subscriber.Wants(frame)) {
      if (subscriber.next == end()) ++subscriber.next;
      continue;
    }
    const size_t queued =
        subscriber.backlog + subscriber.stream->queued_bytes();
    subscriber.outstanding =
        queued > kBurstBytes ? subscriber.outstanding + 1 : 0;
    if (subscriber.outstanding > max_outstanding_ || queued > kMaxQueuedBytes) {
      Drop(subscriber);
    }
    subscriber.backlog += frame.text.size();
  }
  log_bytes_ += frame.text.size();
  log_.push_back(std::move(frame));
  KeepWithinBudget();
  if (!delivery_due_) DeliverAfter(io::Duration::zero());
}

bool EventStream::Fill(Subscriber& subscriber) {
  const size_t window =
      std::min(kAllWindowsBytes / subscribers_.size(), kMaxWindowBytes);
  const size_t room =
      window - std::min(window, subscriber.stream->queued_bytes());
  std::string bytes;
  while (subscriber.next < end()) {
    const Frame& frame = log_[subscriber.next - first_];
    if (subscriber.Wants(frame)) {
      const size_t size =
          std::min(room - bytes.size(), frame.text.size() - subscriber.offset);
      bytes.append(frame.text, subscriber.offset, size);
      subscriber.offset += size;
      if (subscriber.offset < frame.text.size()) break;
    }
    ++subscriber.next;
    subscriber.offset = 0;
  }
  if (bytes.empty()) return false;
  subscriber.backlog -= bytes.size();
  sent_bytes_ += std::ssize(bytes);
  subscriber.NoteProgress();
  subscriber.stream->Write(bytes);
  subscriber.NoteProgress();
  return true;
}

void EventStream::Deliver() {
  delivery_due_ = false;
  for (auto& [id, subscriber] : subscribers_) {
    if (subscriber.stream && Fill(subscriber)) poll_.Reset();
  }
  TrimLog();
  KeepWithinBudget();
  if (!log_.empty()) DeliverAfter(poll_.Next());
}

void EventStream::DeliverAfter(io::Duration delay) {
  delivery_due_ = delay == io::Duration::zero();
  delivery_ = clock_.RunAfter(delay, [this] { Deliver(); });
}

void EventStream::TrimLog() {
  uint64_t needed = end();
  for (const auto& [id, subscriber] : subscribers_) {
    if (subscriber.stream) needed = std::min(needed, subscriber.next);
  }
  for (; first_ < needed; ++first_, log_.pop_front()) {
    log_bytes_ -= log_.front().text.size();
  }
}

void EventStream::KeepWithinBudget() {
  while (buffered_bytes() > kMaxTotalBytes) {
    Subscriber* slowest = nullptr;
    for (auto& [id, subscriber] : subscribers_) {
      if (!subscriber.stream) continue;
      if (slowest == nullptr || subscriber.next < slowest->next) {
        slowest = &subscriber;
      }
    }
    // Frames that only a dropped subscriber needed may still be in the log.
    if (slowest != nullptr && (log_.empty() || slowest->next == first_)) {
      Drop(*slowest);
    }
    TrimLog();
  }
}

void EventStream::Drop(Subscriber& subscriber) {
  LOG(WARNING) << "closing the event stream of " << subscriber.address
               << ", which has not read the last "
               << subscriber.backlog + subscriber.stream->queued_bytes()
               << " bytes";
  subscriber.stream.reset();
  ++dropped_;
  // Removal publishes an event and may replace the caller's observer.
  cleanup_ = clock_.RunAfter(io::Duration::zero(), [this] { RemoveDropped(); });
}

void EventStream::Remove(uint64_t id) {
  const std::string address = subscribers_.at(id).address;
  const rights::Caller caller = subscribers_.at(id).caller;
  subscribers_.erase(id);
  if (subscribers_.empty()) {
    heartbeat_.Cancel();
    on_demand_(false);
  }
  Announce("event_stream_detached", address, caller);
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
  for (auto& [id, subscriber] : subscribers_) {
    if (!subscriber.stream) continue;
    ++subscriber.unread_heartbeats;
    subscriber.NoteProgress();
    if (subscriber.unread_heartbeats > kMaxUnreadHeartbeats) Drop(subscriber);
  }
  Append({"", ":\n\n"});
}

}  // namespace quorate::marathon
