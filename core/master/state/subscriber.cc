#include "core/master/state/subscriber.h"

#include <glog/logging.h>

#include <algorithm>
#include <utility>

#include "core/base/http/recordio.h"
#include "core/base/mutation.h"
#include "core/master/state/limits.h"
#include "core/protocol/api/scheduler.pb.h"

namespace quorate::master {

using mesos::v1::scheduler::Event;

namespace {

// The typical size of an UPDATE event in JSON.
constexpr size_t kTypicalEventBytes = 300;

static_assert(Event::Type_ARRAYSIZE <= Subscriber::Counts().events.size());

}  // namespace

Subscriber::Subscriber(io::Clock& clock, api::MediaType type,
                       std::string stream_id,
                       std::unique_ptr<http::Stream> stream,
                       std::function<void()> on_lost)
    : clock_(clock),
      type_(type),
      stream_id_(std::move(stream_id)),
      on_lost_(std::move(on_lost)),
      stream_(std::move(stream)) {
  stream_->OnClosed([this] { Lose(); });
  stream_->OnWritable([this] {
    blocked_ = false;
    if (!producing_) SendSlice();
  });
}

void Subscriber::Send(const Event& event) {
  if (lost_) return;
  const std::string record =
      http::EncodeRecord(api::SerializeBody(type_, event));
  blocked_ = !stream_->Write(record);
  written_ += record.size();
  if (counts_ != nullptr) {
    ++counts_->events[event.type()];
    counts_->offers += event.offers().offers_size();
  }
  if (queued_bytes() > kMaxSubscriberQueueBytes) CutOff();
}

void Subscriber::Produce(size_t events, std::function<bool()> step) {
  if (lost_) return;
  // Even an empty series takes memory while it waits.
  ++events;
  // One series is always accepted, however long it is.
  if (series_.empty()) events = std::min(events, kEventsPerTurn);
  series_.push_back({events, std::move(step)});
  expected_bytes_ += events * kTypicalEventBytes;
  written_ += events * kTypicalEventBytes;
  if (queued_bytes() > kMaxSubscriberQueueBytes) CutOff();
  if (!producing_) SendSlice();
}

void Subscriber::SendSlice() {
  producing_ = true;
  for (size_t left = kEventsPerTurn; !series_.empty() && !blocked_ && !lost_;
       --left) {
    if (left == 0) {
      slice_timer_ =
          clock_.RunAfter(io::Duration::zero(), [this] { SendSlice(); });
      return;
    }
    Series& series = series_.front();
    const bool has_more = series.step();
    const size_t done =
        has_more ? std::min<size_t>(series.events, 1) : series.events;
    series.events -= done;
    expected_bytes_ -= done * kTypicalEventBytes;
    written_ -= done * kTypicalEventBytes;
    if (!has_more) series_.pop_front();
  }
  producing_ = false;
}

void Subscriber::StartHeartbeats() {
  Event event;
  event.set_type(Event::HEARTBEAT);
  Send(event);
  heartbeat_timer_ = clock_.RunAfter(
      kHeartbeatInterval, [this, unread = queued_bytes(), written = written_] {
        const bool reads = queued_bytes() < unread + (written_ - written);
        if (unread > kMaxIdleQueueBytes && !reads) CutOff();
        if (!lost_) StartHeartbeats();
      });
}

void Subscriber::CutOff() {
  if (Mutated(Bug::kSlowReaderKept)) return;
  LOG(WARNING) << "disconnecting the subscriber with stream " << stream_id_
               << ": it has left " << queued_bytes() << " bytes unread";
  Lose();
}

void Subscriber::Close(const std::string& error) {
  if (!error.empty()) {
    Event event;
    event.set_type(Event::ERROR);
    event.mutable_error()->set_message(error);
    Send(event);
  }
  lost_ = true;
  heartbeat_timer_.Cancel();
  loss_timer_.Cancel();
  stream_->Close();
}

// `on_lost_` runs in the next turn of the event loop, because the caller may be
// using state that a disconnection changes, or be a callback of the stream.
void Subscriber::Lose() {
  if (std::exchange(lost_, true)) return;
  heartbeat_timer_.Cancel();
  loss_timer_ = clock_.RunAfter(io::Duration::zero(), on_lost_);
}

}  // namespace quorate::master
