#include "sim/world/stream.h"

#include <algorithm>
#include <utility>

namespace quorate::sim {
namespace {

// The same limit as in prod/platform/network/tcp_connection.cc.
constexpr io::Duration kUrgentSilence = std::chrono::seconds(3);
// Segments are delivered one by one, which stresses parsers most. A reader that
// is further behind than this gets many in one read, as from a kernel.
constexpr size_t kBacklogSegments = 32;
constexpr size_t kReadBytes = 64 << 10;

}  // namespace

// A process's end of a stream.
class SimConnection final : public io::Connection {
 public:
  SimConnection(std::shared_ptr<Stream> stream, int end)
      : stream_(std::move(stream)), end_(end) {
    self().connection = this;
  }
  ~SimConnection() override { stream_->OnDestroyed(end_); }

  void Start(Listener* listener) override {
    self().listener = listener;
    stream_->Deliver(end_);
  }

  bool Write(absl::string_view bytes) override {
    Stream::End& end = self();
    if (end.write_closed || end.broken || !end.process->alive()) return true;
    if (end.urgent) stream_->WatchSilence(end_);
    end.queue.Append(bytes);
    stream_->Pump(end_);
    if (queued_bytes() <= kHighWaterBytes) return true;
    end.blocked = true;
    return false;
  }

  size_t queued_bytes() const override {
    return stream_->ends_[end_].queue.size();
  }

  void CloseWrite() override {
    Stream::End& end = self();
    if (end.write_closed || end.broken || !end.process->alive()) return;
    end.write_closed = true;
    stream_->Pump(end_);
  }

  void PauseReading() override { self().paused = true; }
  void ResumeReading() override {
    self().paused = false;
    stream_->Deliver(end_);
  }

  void Prioritize() override {
    self().urgent = true;
    self().silent_since = stream_->network_.world_.now();
  }

  io::Endpoint local() const override { return stream_->ends_[end_].address; }
  io::Endpoint peer() const override {
    return stream_->ends_[1 - end_].address;
  }

 private:
  Stream::End& self() { return stream_->ends_[end_]; }

  const std::shared_ptr<Stream> stream_;
  const int end_;
};

Stream::Stream(Network& network, Process* client, Process* server,
               io::Endpoint client_address, io::Endpoint server_address,
               Link& forth, Link& back)
    : network_(network),
      id_(network.next_stream_++),
      wait_limit_(network.random_->Between(network.options_.min_stall,
                                           network.options_.max_stall)),
      forth_(forth),
      back_(back),
      loses_first_bytes_(forth_.TakeLosesFirstBytes()) {
  ends_[0].process = client;
  ends_[0].address = std::move(client_address);
  ends_[1].process = server;
  ends_[1].address = std::move(server_address);
  for (End& end : ends_) end.outages = end.process->host().outages();
}

std::unique_ptr<io::Connection> Stream::MakeEnd(int end) {
  return std::make_unique<SimConnection>(shared_from_this(), end);
}

int Stream::EndAt(const std::string& a, const std::string& b) const {
  if (ends_[0].address.ip == a && ends_[1].address.ip == b) return 0;
  if (ends_[1].address.ip == a && ends_[0].address.ip == b) return 1;
  return -1;
}

bool Stream::Alive() const {
  return !ends_[0].broken && !ends_[1].broken && !ends_[0].gone &&
         !ends_[1].gone;
}

bool Stream::Reset() {
  if (!Alive()) return false;
  network_.world_.Took(Fault::kConnectionReset, ends_[0].process->name());
  TearDown();
  return true;
}

bool Stream::Forget(int end) {
  if (!Alive()) return false;
  network_.world_.Took(Fault::kConnectionHalfOpen, other(end).process->name());
  for (End& each : ends_) each.in_flight.clear();
  Break(end, absl::UnavailableError("connection timed out"));
  BreakWhenNoticed(1 - end);
  return true;
}

void Stream::After(io::Duration delay, const char* kind,
                   std::function<void()>&& callback) {
  network_.world_.After(delay, kind, std::move(callback), shared_from_this());
}

void Stream::Hurry(int from) {
  End& end = ends_[from];
  if (end.in_flight.empty()) return;
  const io::Duration latency =
      network_.DrawLatency(from == 0 ? forth_ : back_, 0, Link::kRepeatSegment);
  for (InFlight& packet : end.in_flight) {
    packet.arrives = std::min(packet.arrives, network_.world_.now() + latency);
  }
  After(latency, "packet", [this, from] { Land(from); });
}

// Sends what the window allows.
void Stream::Pump(int from) {
  End& end = ends_[from];
  if (end.broken) return;
  while (!end.queue.empty()) {
    const size_t room = kWindowBytes - end.on_the_way;
    // Avoid the silly window syndrome, as TCP does: wait for room for a whole
    // segment.
    if (room < std::min(end.queue.size(), kSegmentBytes)) break;
    size_t size = std::min(end.queue.size(), room);
    io::Random& random = *network_.random_;
    if (size > 1 && random.Fraction() < network_.options_.split_probability) {
      size = 1 + random.Below(size - 1);
    }
    end.on_the_way += size;
    Send(from, Packet::kData, end.queue.Take(size));
  }
  if (end.queue.empty() && end.write_closed && !end.fin_sent) {
    end.fin_sent = true;
    Send(from, Packet::kFin, "");
    if (end.end_notified) return Break(from, absl::OkStatus());
  }
  if (end.blocked && end.queue.size() < io::Connection::kLowWaterBytes) {
    end.blocked = false;
    end.process->Later(
        io::Duration::zero(), "writable", [self = shared_from_this(), from] {
          End& end = self->ends_[from];
          if (end.connection != nullptr && end.listener && !end.broken) {
            end.listener->OnWritable();
          }
        });
  }
}

void Stream::Send(int from, Packet packet, std::string bytes) {
  World& world = network_.world_;
  End& end = ends_[from];
  io::Instant before =
      end.in_flight.empty() ? world.now() : end.in_flight.back().arrives;
  if (from == 1) before = std::max(before, syn_ack_);
  Link& way = from == 0 ? forth_ : back_;
  const io::Duration latency =
      network_.DrawLatency(way, bytes.size(), Link::kRepeatSegment);
  const io::Instant arrives = std::max(before, world.now() + latency);
  end.in_flight.emplace_back(packet, std::move(bytes), world.now(), arrives);
  After(arrives - world.now(), "packet", [this, from] { Land(from); });
}

bool Stream::Reaches(int from) const {
  return other(from).process->host().up() && !LinkFrom(from).cut();
}

// Whether acknowledgements reach this end.
bool Stream::Answered(int from) const {
  return Reaches(from) && !LinkFrom(1 - from).cut();
}

// Delivers the segments that are due, in order. Over a cut link they all wait,
// and after it heals they wait for the next retransmission.
void Stream::Land(int from) {
  World& world = network_.world_;
  End& end = ends_[from];
  if (end.resend_pending) return;
  bool first = true;
  while (!end.in_flight.empty() &&
         end.in_flight.front().arrives <= world.now()) {
    if (!Reaches(from)) return Stall(from);
    if (std::exchange(end.stalled, false)) {
      world.Took(Fault::kLinkFlapped, end.process->name());
    }
    end.resends = Repeats(Link::kRepeatSegment);
    InFlight packet = std::move(end.in_flight.front());
    end.in_flight.pop_front();
    if (loses_first_bytes_ && packet.packet == Packet::kData) {
      loses_first_bytes_ = false;
      world.Took(Fault::kFirstBytesLost, end.process->name());
      return TearDown();
    }
    if (network_.loses_segment && packet.packet == Packet::kData &&
        network_.loses_segment(*end.process, *other(from).process,
                               packet.bytes)) {
      world.Took(Fault::kConnectionReset, ends_[0].process->name());
      return TearDown();
    }
    Arrive(1 - from, packet, std::exchange(first, false));
    if (packet.packet != Packet::kReset) Acknowledge(from, packet.sent);
  }
}

void Stream::NoteStall() {
  network_.NoteStall(forth_.from(), forth_.to());
  NoteTrouble();
}

void Stream::NoteTrouble() { forth_.NoteTrouble(network_.world_.now()); }

// Retransmits the due segments until they get through or the stream times out.
void Stream::Stall(int from) {
  World& world = network_.world_;
  End& end = ends_[from];
  if (IsForgotten(from)) return Drop(from);
  NoteStall();
  if (LinkFrom(from).cut() && !std::exchange(end.stalled, true)) {
    world.Took(Fault::kSegmentStalled, end.process->name());
    if (!LinkFrom(1 - from).cut()) {
      world.Took(Fault::kOneWayCut, end.process->name());
    }
  }
  end.resend_pending = true;
  After(UntilRepeat(end.in_flight.front().sent, &end.resends), "resend",
        [this, from] {
          End& end = ends_[from];
          end.resend_pending = false;
          NoteStall();
          if (end.in_flight.empty()) return;
          if (IsForgotten(from)) return Drop(from);
          if (IsOver(end.in_flight.front().sent)) return GiveUp(from);
          Land(from);
        });
}

// Whether the sender's host has lost power since the stream was created. It
// then answers every segment with a reset.
bool Stream::IsForgotten(int from) const {
  const End& end = ends_[from];
  return end.in_flight.front().packet != Packet::kReset &&
         end.process->host().outages() != end.outages;
}

// The sender is gone, so nothing is retransmitted.
void Stream::Drop(int from) {
  ends_[from].in_flight.clear();
  BreakWhenNoticed(1 - from);
}

// The kernel gives up at that time, whether or not the link is whole by then.
bool Stream::IsOver(io::Instant sent) const {
  return network_.world_.now() >= sent + wait_limit_;
}

io::Duration Stream::UntilRepeat(io::Instant sent, Repeats* repeats) const {
  return std::clamp(sent + wait_limit_ - network_.world_.now(),
                    io::Duration::zero(), repeats->Next());
}

bool Stream::Waits(int from) const {
  const End& end = ends_[from];
  return !end.queue.empty() || !end.in_flight.empty() || end.unacknowledged;
}

// The option TCP_USER_TIMEOUT: what an urgent end writes may not wait for
// longer, be it for an answer or for room in the other one's window.
void Stream::WatchSilence(int from) {
  End& end = ends_[from];
  if (!Waits(from)) end.silent_since = network_.world_.now();
  if (!std::exchange(end.watched, true)) AwaitPeerActivity(from);
}

void Stream::AwaitPeerActivity(int from) {
  World& world = network_.world_;
  After(ends_[from].silent_since + kUrgentSilence - world.now(), "silence",
        [this, from, &world] {
          End& end = ends_[from];
          end.watched = false;
          if (!Waits(from) || end.broken || end.gone) return;
          if (world.now() >= end.silent_since + kUrgentSilence) {
            return GiveUp(from);
          }
          end.watched = true;
          AwaitPeerActivity(from);
        });
}

// Something sent then has arrived.
void Stream::Acknowledge(int from, io::Instant sent) {
  End& end = ends_[from];
  if (end.broken) return;
  if (Answered(from)) return OnAnswer(from);
  end.unreported_since = network_.world_.now();
  if (end.unacknowledged) return;
  end.unacknowledged = sent;
  network_.world_.Took(Fault::kOneWayCut, end.process->name());
  AwaitAnswer(from);
}

// An acknowledgement covers all that had arrived and was consumed by then.
void Stream::OnAnswer(int from) {
  End& end = ends_[from];
  end.silent_since = network_.world_.now();
  end.unacknowledged.reset();
  end.probes = Repeats(Link::kRepeatSegment);
  if (end.unreported == 0) return;
  end.on_the_way -= std::exchange(end.unreported, 0);
  Pump(from);
}

// The sender repeats what it has sent, or probes the window, for as long.
void Stream::AwaitAnswer(int from) {
  End& end = ends_[from];
  if (std::exchange(end.answer_pending, true)) return;
  const io::Duration wait = end.unacknowledged
                                ? UntilRepeat(*end.unacknowledged, &end.probes)
                                : end.probes.Next();
  After(wait, "resend", [this, from] {
    End& end = ends_[from];
    end.answer_pending = false;
    if (!Alive()) return;
    NoteStall();
    if (end.unacknowledged && IsOver(*end.unacknowledged)) {
      return GiveUp(from);
    }
    if (Answered(from)) return OnAnswer(from);
    AwaitAnswer(from);
  });
}

// Notifies the remaining ends at once.
void Stream::TearDown() {
  NoteTrouble();
  for (int end : {0, 1}) {
    ends_[end].in_flight.clear();
    Break(end, absl::UnavailableError("connection reset by peer"));
  }
}

void Stream::GiveUp(int from) {
  ends_[from].in_flight.clear();
  network_.world_.Took(Fault::kConnectionBroken, ends_[from].process->name());
  Break(from, absl::UnavailableError("the peer is unreachable"));
  BreakWhenNoticed(1 - from);
}

// The other end is no more and could not say so: TCP's keep-alive finds out.
void Stream::BreakWhenNoticed(int which) {
  NoteTrouble();
  After(wait_limit_, "keep-alive", [this, which] {
    if (!ends_[which].broken && !ends_[which].gone) NoteTrouble();
    Break(which, absl::UnavailableError("the peer is unreachable"));
  });
}

const char* Stream::NameOf(Packet packet) {
  switch (packet) {
    case Packet::kData:
      return "receives data from";
    case Packet::kFin:
      return "receives the end from";
    case Packet::kReset:
      return "receives a reset from";
  }
  return "";
}

void Stream::Arrive(int to, InFlight& packet, bool first) {
  End& end = ends_[to];
  World& world = network_.world_;
  const std::string& sender = other(to).process->name();
  if (world.observer != nullptr) {
    world.observer->OnPacket(sender, end.process->name(), packet.sent,
                             world.now(), packet.bytes.size());
  }
  world.NotePacket(end.process->name(), NameOf(packet.packet), packet.bytes,
                   sender);
  if (packet.packet == Packet::kReset) {
    return Break(to, absl::UnavailableError("connection reset by peer"));
  }
  // Every segment acknowledges what its sender has received.
  if ((end.unacknowledged || end.unreported > 0) &&
      packet.sent >= end.unreported_since) {
    OnAnswer(to);
  }
  // This end is gone. Anything but a FIN is answered with a reset.
  if (end.connection == nullptr || end.broken) {
    if (packet.packet == Packet::kData) Refuse(to);
    return;
  }
  if (packet.packet == Packet::kFin) {
    end.fin_received = true;
  } else {
    end.received.push_back(std::move(packet.bytes));
  }
  // One callback an event, so that checkers see what each does.
  if (!first) return Deliver(to);
  if (!HasPendingEvent(to)) return;
  end.delivering = true;
  end.process->Run([self = shared_from_this(), to] { self->DeliverNow(to); });
}

// A reset answers what has just come: it does not wait for what is sent again
// and again, which is given up with it.
void Stream::Refuse(int from) {
  End& end = ends_[from];
  if (std::exchange(end.resend_pending, false)) end.in_flight.clear();
  Send(from, Packet::kReset, "");
}

// Whether the listener has an event for which no delivery is scheduled yet.
bool Stream::HasPendingEvent(int to) const {
  const End& end = ends_[to];
  if (end.delivering || end.close_notified || end.connection == nullptr) {
    return false;
  }
  return end.broken || (end.reads() && end.has_input());
}

void Stream::Deliver(int to) {
  End& end = ends_[to];
  if (!HasPendingEvent(to)) return;
  end.delivering = true;
  end.process->Later(io::Duration::zero(), "data",
                     [self = shared_from_this(), to] { self->DeliverNow(to); });
}

// One callback an event, so that each may destroy the connection. What had
// arrived before the stream broke is read first, as Linux has it.
void Stream::DeliverNow(int to) {
  End& end = ends_[to];
  end.delivering = false;
  if (end.connection == nullptr) return;
  if (end.reads() && !end.received.empty()) {
    std::string bytes = std::move(end.received.front());
    end.received.pop_front();
    const bool behind = end.received.size() > kBacklogSegments;
    while (behind && !end.received.empty() &&
           bytes.size() + end.received.front().size() <= kReadBytes) {
      bytes += end.received.front();
      end.received.pop_front();
    }
    if (!end.broken) NoteTaken(to, bytes.size());
    end.listener->OnData(bytes);
  } else if (end.reads() && end.has_input()) {
    end.end_notified = true;
    end.listener->OnEnd();
    if (end.connection != nullptr && end.fin_sent) {
      Break(to, absl::OkStatus());
    }
  } else if (end.broken) {
    return NotifyClosed(to);
  }
  Deliver(to);
}

// The other end may send this much more once the window update reaches it.
void Stream::NoteTaken(int to, size_t bytes) {
  const int from = 1 - to;
  ends_[from].unreported += bytes;
  if (Answered(from)) {
    OnAnswer(from);
  } else {
    ends_[from].unreported_since = network_.world_.now();
    AwaitAnswer(from);
  }
}

void Stream::Break(int which, const absl::Status& reason) {
  End& end = ends_[which];
  if (end.broken) return;
  end.broken = true;
  end.reason = reason;
  end.queue.Clear();
  Deliver(which);
}

// Unread data is lost. If there is no listener, the next one is notified.
void Stream::NotifyClosed(int which) {
  End& end = ends_[which];
  end.received.clear();
  end.fin_received = false;
  if (end.listener == nullptr) return;
  end.close_notified = true;
  end.listener->OnClosed(end.reason);
}

// Segments in flight still arrive, but queued data does not. A FIN follows, or
// a reset if data was left unread or no process ever owned this end. A host
// without power sends nothing, so its peer has to time out.
void Stream::OnDestroyed(int which) {
  End& end = ends_[which];
  end.connection = nullptr;
  end.gone = true;
  end.listener = nullptr;
  end.queue.Clear();
  const bool over = end.fin_sent && end.fin_received;
  if (end.broken || over) return;
  if (!end.process->host().up()) return BreakWhenNoticed(1 - which);
  if (!end.owned || !end.received.empty()) {
    return Send(which, Packet::kReset, "");
  }
  if (!std::exchange(end.fin_sent, true)) Send(which, Packet::kFin, "");
}

}  // namespace quorate::sim
