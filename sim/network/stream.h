// One simulated TCP connection: two ends, and what is on its way between them.

#ifndef QUORATE_SIM_NETWORK_STREAM_H_
#define QUORATE_SIM_NETWORK_STREAM_H_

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
#include "sim/network/link.h"
#include "sim/network/network.h"
#include "sim/world/machine.h"

namespace quorate::sim {

class SimConnection;

// Shared by its two ends and by the events that are under way.
//
// What arrives is acknowledged, as TCP does. Where only the way back is cut,
// data goes on to arrive until the window is full, and the sender, which hears
// of none of it, gives up after the same time as if nothing had.
class Stream final : public Runner,
                     public std::enable_shared_from_this<Stream> {
 public:
  // Bytes on the way and in the receiver's buffer, in one direction.
  static constexpr size_t kWindowBytes = 256 << 10;
  static constexpr size_t kSegmentBytes = 1460;

  // Ends 0 (who connected) and 1 (who accepted); the links from 0 to 1 and
  // back.
  Stream(Network& network, Process* client, Process* server,
         io::Endpoint client_address, io::Endpoint server_address, Link& forth,
         Link& back);

  std::unique_ptr<io::Connection> MakeEnd(int end);
  void SetSynAck(io::Instant arrives) { syn_ack_ = arrives; }
  // Its process has that end from now on.
  void NoteOwned(int end) { ends_[end].owned = true; }
  // Of what its ends have written and not sent.
  size_t LongestQueue() const {
    return std::max(ends_[0].queue.size(), ends_[1].queue.size());
  }

  // The end on host `a`, if the other is on `b`; otherwise -1.
  int EndAt(const std::string& a, const std::string& b) const;

  // Faults. The first two say whether the stream was alive.
  bool Reset();
  bool Forget(int end);
  // What that end has sent comes as soon as a segment that is sent now.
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

  // Taking from its front costs no more than what is taken.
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
    bool owned = false;                   // by its process, not by the kernel
    io::Connection::Listener* listener = nullptr;
    Queue queue;  // Written, not sent.
    bool write_closed = false;
    bool fin_sent = false;
    size_t on_the_way = 0;  // Bytes sent that the other end has not taken.
    // Arrived, not delivered.
    std::list<std::string> received;
    bool fin_received = false;
    bool end_told = false;
    bool paused = false;
    bool blocked = false;  // Its Write said false.
    bool broken = false;
    absl::Status reason;  // why, for its listener
    bool close_told = false;
    bool gone = false;     // Its connection was destroyed.
    bool stalled = false;  // What it sent waits for a cut link.
    bool delivering = false;
    // Bytes of `on_the_way` that the other end has taken, of which it has not
    // heard.
    size_t unheard = 0;
    // When the first was sent that has arrived, and whose acknowledgement has
    // not.
    std::optional<io::Instant> unacknowledged;
    bool answer_pending = false;
    // What it has sent and the other end has not got, in order: one as a rule,
    // thousands behind a cut.
    std::list<InFlight> in_flight;
    bool resend_pending = false;
    uint64_t outages = 0;  // Of its machine, before there was this stream.
    Repeats resends{Link::kRepeatSegment};  // of what does not get through
    Repeats probes{Link::kRepeatSegment};   // of what is not answered
    // Since when the other end has news of which this one has not heard.
    io::Instant untold_since;
    bool urgent = false;
    bool watched = false;      // for silence
    io::Instant silent_since;  // while something waits

    bool reads() const { return listener != nullptr && !paused; }
    bool has_input() const {
      return !received.empty() || (fin_received && !end_told);
    }
  };

  static const char* NameOf(Packet packet);
  // The stream lives until then.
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
  // What was sent then and has no answer.
  bool IsOver(io::Instant sent) const;
  io::Duration UntilRepeat(io::Instant sent, Repeats* repeats) const;
  // Something that `from` has written.
  bool Waits(int from) const;
  void WatchSilence(int from);
  void AwaitAnnouncement(int from);
  void Acknowledge(int from, io::Instant sent);
  void OnAnswer(int from);
  void AwaitAnswer(int from);
  void GiveUp(int from);
  void TearDown();
  // Takes the bytes. `first` of those that arrive with one event.
  void Arrive(int to, InFlight& packet, bool first);
  bool HasAnnouncement(int to) const;
  void Deliver(int to);
  void DeliverNow(int to);
  void NoteTaken(int to, size_t bytes);
  void Break(int end, const absl::Status& reason);
  void TellClosed(int end);
  void BreakWhenNoticed(int end);
  void OnDestroyed(int end);

  Network& network_;
  const uint64_t id_;
  const io::Duration patience_;  // With a cut link.
  io::Instant syn_ack_;          // Arrives before anything that end 1 sends.
  Link& forth_;                  // From end 0 to end 1.
  Link& back_;
  bool loses_first_bytes_;
  End ends_[2];
};

}  // namespace quorate::sim

#endif  // QUORATE_SIM_NETWORK_STREAM_H_
