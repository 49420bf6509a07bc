// The event stream of one subscribed framework.

#ifndef QUORATE_CORE_MASTER_STATE_SUBSCRIBER_H_
#define QUORATE_CORE_MASTER_STATE_SUBSCRIBER_H_

#include <array>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <string>
#include <utility>

#include "core/base/http/server.h"
#include "core/protocol/api/media.h"
#include "io/clock.h"

namespace mesos::v1::scheduler {
class Event;
}

namespace quorate::master {

class Subscriber {
 public:
  // Counts the events that were sent, for metrics.
  struct Counts {
    std::array<uint64_t, 16> events{};  // By Event::Type.
    uint64_t offers = 0;
  };

  // Produce sends at most this many events in one turn of the event loop.
  static constexpr size_t kEventsPerTurn = 500;

  // `on_lost` is called once, from the event loop, when the framework has left
  // or does not read what it is sent; it may destroy the subscriber.
  Subscriber(io::Clock& clock, api::MediaType type, std::string stream_id,
             std::unique_ptr<http::Stream> stream,
             std::function<void()> on_lost);

  // Drops the event if the subscriber has been lost.
  void Send(const mesos::v1::scheduler::Event& event);
  // Sends a long series of events in slices, as fast as the framework reads
  // them; a short one is sent at once. `step` sends at most one event, and
  // returns false at the end of the series. About `events` are expected, which
  // count as queued. Series run in order, and end with the subscription.
  void Produce(size_t events, std::function<bool()> step);
  // Sends a heartbeat now and then one each kHeartbeatInterval.
  void StartHeartbeats();
  // Ends the stream properly, after an ERROR event with `error` unless that
  // is empty.
  void Close(const std::string& error);

  const std::string& stream_id() const { return stream_id_; }
  // The bytes that the framework has yet to read, or 0 once it is lost.
  size_t queued_bytes() const {
    return lost_ ? 0 : stream_->queued_bytes() + expected_bytes_;
  }

  void CountInto(std::shared_ptr<Counts> counts) {
    counts_ = std::move(counts);
  }
  bool is_counted() const { return counts_ != nullptr; }

 private:
  struct Series {
    size_t events;  // Still expected.
    std::function<bool()> step;
  };

  void SendSlice();
  void CutOff();
  void Lose();

  io::Clock& clock_;
  const api::MediaType type_;
  const std::string stream_id_;
  std::function<void()> on_lost_;
  const std::unique_ptr<http::Stream> stream_;
  uint64_t written_ = 0;  // Bytes so far, including the expected ones.
  bool lost_ = false;
  bool blocked_ = false;    // The stream is above its high-water mark.
  bool producing_ = false;  // A slice is being sent, or is scheduled.
  std::deque<Series> series_;
  size_t expected_bytes_ = 0;  // The expected size of `series_`.
  std::shared_ptr<Counts> counts_;
  io::Timer slice_timer_;
  io::Timer loss_timer_;
  io::Timer heartbeat_timer_;
};

}  // namespace quorate::master

#endif  // QUORATE_CORE_MASTER_STATE_SUBSCRIBER_H_
