// One simulated TCP connection: its two ends and the segments in flight.

#ifndef QUORATE_SIM_WORLD_STREAM_H_
#define QUORATE_SIM_WORLD_STREAM_H_

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <list>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "io/network.h"
#include "sim/world/link.h"
#include "sim/world/machine.h"
#include "sim/world/network.h"

namespace quorate::sim {

class SimConnection;

// A stream is shared by its two ends and by its pending events.
//
// Segments are acknowledged as in TCP. If only the return path is cut, data
// keeps arriving until the window is full. The sender receives no
// acknowledgement, and gives up after the same time as if nothing had arrived.
class Stream final : public Runner,
                     public std::enable_shared_from_this<Stream> {
 public:
  // Bytes on the way and in the receiver's buffer, in one direction.
  static constexpr size_t kWindowBytes = 256 << 10;
  static constexpr size_t kSegmentBytes = 1460;

  // End 0 is the client and end 1 the server. `forth` leads from 0 to 1.
  Stream(Network& network, Process* client, Process* server,
         io::Endpoint client_address, io::Endpoint server_address, Link& forth,
         Link& back);

  std::unique_ptr<io::Connection> MakeEnd(int end);
  void SetSynAck(io::Instant arrives) { syn_ack_ = arrives; }
  // Records that the process has taken this end over from the kernel.
  void NoteOwned(int end) { ends_[end].owned = true; }
  // Returns the larger number of unsent bytes of the two ends.
  size_t LongestQueue() const {
    return std::max(ends_[0].queue.size(), ends_[1].queue.size());
  }

  // The end on host `a`, if the other is on `b`; otherwise -1.
  int EndAt(const std::string& a, const std::string& b) const;

  // These inject faults, and return whether the stream was alive.
  bool Reset();
  bool Forget(int end);
  // Makes the segments in flight from this end arrive as soon as a new one
  // would.
  void Hurry(int from);

 private:
  friend class SimConnection;

  enum class Packet { kData, kFin, kReset };
  struct InFlight {
    Packet packet;
    std::string bytes;
    io::Instant sent;
    io::Instant arrives;
  };

  // A byte queue whose Take costs amortized time proportional to the result.
  class Queue {
   public:
    size_t size() const { return bytes_.size() - begin_; }
    bool empty() const { return size() == 0; }
    void Append(absl::string_view bytes) {
      bytes_.append(bytes.data(), bytes.size());
    }
    std::string Take(size_t size) {
      if (begin_ == 0 && size >= bytes_.size()) {
        return std::exchange(bytes_, {});
      }
      std::string taken = bytes_.substr(begin_, size);
      begin_ += taken.size();
      if (begin_ * 2 >= bytes_.size()) {
        bytes_.erase(0, begin_);
        begin_ = 0;
      }
      return taken;
    }
    void Clear() {
      bytes_.clear();
      begin_ = 0;
    }

   private:
    std::string bytes_;
    size_t begin_ = 0;
  };

  struct End {
    Process* process = nullptr;
    io::Endpoint address;
    SimConnection* connection = nullptr;  // Null once destroyed.
    bool owned = false;  // The process owns this end, not the kernel.
    io::Connection::Listener* listener = nullptr;
    Queue queue;  // Written, not sent.
    bool write_closed = false;
    bool fin_sent = false;
    size_t on_the_way = 0;  // Bytes sent that the other end has not taken.
    // Arrived, not delivered.
    std::list<std::string> received;
    bool fin_received = false;
    bool end_notified = false;
    bool paused = false;
    bool blocked = false;  // Its last Write returned false.
    bool broken = false;
    absl::Status reason;  // The error for its listener.
    bool close_notified = false;
    bool gone = false;     // Its connection was destroyed.
    bool stalled = false;  // Its segments wait for a cut link.
    bool delivering = false;
    // The bytes of `on_the_way` that the other end has consumed, but whose
    // window update has not arrived here.
    size_t unreported = 0;
    // When the oldest segment was sent that has arrived but is not
    // acknowledged.
    std::optional<io::Instant> unacknowledged;
    bool answer_pending = false;
    // The segments that have not arrived, in order: usually one, but thousands
    // behind a cut.
    std::list<InFlight> in_flight;
    bool resend_pending = false;
    // The host's outage count when the stream was created.
    uint64_t outages = 0;
    Repeats resends{Link::kRepeatSegment};  // For lost segments.
    Repeats probes{Link::kRepeatSegment};   // For lost acknowledgements.
    // Since when the other end has owed this end an acknowledgement or a window
    // update.
    io::Instant unreported_since;
    bool urgent = false;
    bool watched = false;      // for silence
    io::Instant silent_since;  // while something waits

    bool reads() const { return listener != nullptr && !paused; }
    bool has_input() const {
      return !received.empty() || (fin_received && !end_notified);
    }
  };

  static const char* NameOf(Packet packet);
  // The event keeps the stream alive.
  void After(io::Duration delay, const char* kind,
             std::function<void()>&& callback);
  void Run(std::function<void()>&& callback) override { callback(); }
  End& other(int end) { return ends_[1 - end]; }
  const End& other(int end) const { return ends_[1 - end]; }
  bool Alive() const;
  void Pump(int from);
  void Send(int from, Packet packet, std::string bytes);
  void Refuse(int from);
  void Land(int from);
  const Link& LinkFrom(int from) const { return from == 0 ? forth_ : back_; }
  bool Reaches(int from) const;
  bool Answered(int from) const;
  void NoteStall();
  void NoteTrouble();
  void Stall(int from);
  bool IsForgotten(int from) const;
  void Drop(int from);
  // Whether a segment that was sent at `sent` has been unanswered for too long.
  bool IsOver(io::Instant sent) const;
  io::Duration UntilRepeat(io::Instant sent, Repeats* repeats) const;
  // Whether data that `from` has written is still waiting.
  bool Waits(int from) const;
  void WatchSilence(int from);
  void AwaitPeerActivity(int from);
  void Acknowledge(int from, io::Instant sent);
  void OnAnswer(int from);
  void AwaitAnswer(int from);
  void GiveUp(int from);
  void TearDown();
  // Consumes the packet's bytes. `first` marks the first packet of an event.
  void Arrive(int to, InFlight& packet, bool first);
  bool HasPendingEvent(int to) const;
  void Deliver(int to);
  void DeliverNow(int to);
  void NoteTaken(int to, size_t bytes);
  void Break(int end, const absl::Status& reason);
  void NotifyClosed(int end);
  void BreakWhenNoticed(int end);
  void OnDestroyed(int end);

  Network& network_;
  const uint64_t id_;
  const io::Duration wait_limit_;  // How long the stream survives a cut.
  io::Instant syn_ack_;            // Arrives before anything that end 1 sends.
  Link& forth_;                    // From end 0 to end 1.
  Link& back_;
  bool loses_first_bytes_;
  End ends_[2];
};

}  // namespace quorate::sim

#endif  // QUORATE_SIM_WORLD_STREAM_H_
