#include "sim/world/network.h"

#include <glog/logging.h>

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "io/connection_refusal.h"
#include "io/status_macros.h"
#include "sim/world/machine.h"
#include "sim/world/stream.h"

namespace quorate::sim {
namespace {

constexpr char kAnyIp[] = "0.0.0.0";
constexpr io::Duration kLoopbackLatency = std::chrono::microseconds(20);
constexpr uint16_t kFirstFreePort = 40000;

}  // namespace

// The network of one process.
class ProcessNetwork final : public io::Network {
 public:
  ProcessNetwork(sim::Network& network, Process& process)
      : network_(network), process_(process) {}

  absl::StatusOr<std::unique_ptr<io::Acceptor>> Listen(
      const io::Endpoint& at, OnAccepted on_accepted) override;
  std::unique_ptr<io::Connector> Connect(const io::Endpoint& to,
                                         io::Duration timeout,
                                         OnConnected on_connected) override;
  std::unique_ptr<io::Connector> Resolve(const std::string& host,
                                         const OnResolved& done) override {
    auto lookup = std::make_unique<Lookup>();
    lookup->answer = process_.clock().RunAfter(
        network_.options().latency, [this, host, done] {
          const std::string ip = network_.names_[host];
          if (ip.empty()) return done(absl::NotFoundError(host));
          done(std::vector<std::string>{ip});
        });
    return lookup;
  }

 private:
  struct Lookup final : io::Connector {
    io::Timer answer;
  };
  class Bound;
  class Attempt;

  sim::Network& network_;
  Process& process_;
};

class ProcessNetwork::Bound final : public io::Acceptor {
 public:
  Bound(sim::Network& network, io::Endpoint at)
      : network_(network), at_(std::move(at)) {}
  ~Bound() override { network_.listening_.erase(at_); }
  io::Endpoint local() const override { return at_; }

 private:
  sim::Network& network_;
  const io::Endpoint at_;
};

absl::StatusOr<std::unique_ptr<io::Acceptor>> ProcessNetwork::Listen(
    const io::Endpoint& at, OnAccepted on_accepted) {
  ASSIGN_OR_RETURN(auto address, io::ParseEndpoint(at.ToString()));
  const std::string& ip = process_.host().ip();
  if (at.ip != ip && at.ip != kAnyIp) {
    return absl::InvalidArgumentError(
        absl::StrCat(at.ip, " is not an address of ", process_.host().name()));
  }
  // A host has one address: any of it is that one.
  io::Endpoint bound{ip, at.port};
  while (bound.port == 0 || (at.port == 0 && network_.FindListening(bound))) {
    bound.port = network_.NextPort();
  }
  if (network_.FindListening(bound) != nullptr) {
    return absl::AlreadyExistsError(
        absl::StrCat(bound.ToString(), " is in use"));
  }
  network_.listening_[bound] = {&process_, std::move(on_accepted)};
  if (at.port != 0) network_.owners_.emplace(bound, process_.name());
  return std::make_unique<Bound>(network_, bound);
}

// SYN there, the connection is made, the answer back.
class ProcessNetwork::Attempt final : public io::Connector {
 public:
  Attempt(sim::Network& network, Process& process, const io::Endpoint& to,
          io::Duration timeout, OnConnected on_connected)
      : network_(network),
        process_(process),
        to_(to),
        forth_(network.link(process.host().ip(), to.ip)),
        back_(network.link(to.ip, process.host().ip())),
        on_connected_(std::move(on_connected)) {
    auto address = io::ParseEndpoint(to.ToString());
    if (!address.ok()) {
      timeout_ = process_.clock().RunAfter(
          io::Duration::zero(),
          [this, status = address.status()] { Finish(status); });
      return;
    }
    timeout_ = process_.clock().RunAfter(timeout, [this] {
      Finish(absl::DeadlineExceededError(
          absl::StrCat("connecting to ", to_.ToString(), ": timed out")));
    });
    SendSynAfter(io::Duration::zero());
  }
  ~Attempt() override { *alive_ = false; }

 private:
  void SendSynAfter(io::Duration delay) {
    network_.world().After(delay + SynLatency(forth_), "syn",
                           [this, alive = alive_] {
                             if (*alive) OnSyn();
                           });
  }

  io::Duration SynLatency(Link& link) {
    return network_.DrawLatency(link, 0, Link::kRepeatSyn);
  }

  bool Connected() const {
    const Host* target = network_.Find(to_.ip);
    return process_.host().up() && target != nullptr && target->up() &&
           !forth_.cut() && !back_.cut();
  }

  void OnSyn() {
    // Sent again until the timeout.
    if (!Connected()) return SendSynAfter(repeats_.Next());
    sim::Network::Listening* listening = network_.FindListening(to_);
    if (listening == nullptr ||
        network_.rejected_.contains({process_.host().ip(), to_.ip})) {
      process_.Later(SynLatency(back_), "refusal", [this, alive = alive_] {
        if (!*alive) return;
        Finish(io::ConnectionRefusedError(
            absl::StrCat("connecting to ", to_.ToString(), ": refused")));
      });
      return;
    }
    auto stream = std::make_shared<Stream>(
        network_, &process_, listening->process,
        io::Endpoint{process_.host().ip(), network_.NextPort()}, to_, forth_,
        back_);
    network_.Remember(stream);
    const auto owner = network_.owners_.find(to_);
    if (owner != network_.owners_.end() &&
        owner->second != listening->process->name()) {
      network_.world().Took(Fault::kAddressReused, process_.name());
    }
    // The server's callback may destroy this.
    Process& server = *listening->process;
    AwaitSynAck(stream);
    Accept(network_, server, to_, stream);
  }

  // The kernel holds an end that its process has not taken yet, and what
  // arrives there. If the process never takes it, the peer is reset.
  using Held = std::shared_ptr<std::unique_ptr<io::Connection>>;
  static Held Hold(std::unique_ptr<io::Connection> end) {
    return std::make_shared<std::unique_ptr<io::Connection>>(std::move(end));
  }

  static void Accept(sim::Network& network, Process& server,
                     const io::Endpoint& at,
                     const std::shared_ptr<Stream>& stream) {
    server.Run([&network, at, stream, held = Hold(stream->MakeEnd(1))] {
      sim::Network::Listening* listening = network.FindListening(at);
      if (listening == nullptr) return;
      // A copy: the callback may close the port, and itself with it.
      const io::Network::OnAccepted on_accepted = listening->on_accepted;
      stream->NoteOwned(1);
      on_accepted(std::move(*held));
    });
  }

  // This also runs for a client that has given up, so that the server finds
  // out.
  void AwaitSynAck(const std::shared_ptr<Stream>& stream) {
    const io::Duration latency = SynLatency(back_);
    stream->SetSynAck(network_.world().now() + latency);
    network_.world().After(
        latency, "syn ack", [this, alive = alive_, stream, &client = process_] {
          client.Run([this, alive, stream, held = Hold(stream->MakeEnd(0))] {
            if (!*alive) return;
            stream->NoteOwned(0);
            Finish(std::move(*held));
          });
        });
  }

  // The callback may destroy this.
  void Finish(absl::StatusOr<std::unique_ptr<io::Connection>> result) {
    *alive_ = false;
    timeout_.Cancel();
    OnConnected done = std::move(on_connected_);
    done(std::move(result));
  }

  sim::Network& network_;
  Process& process_;
  const io::Endpoint to_;
  Link& forth_;
  Link& back_;
  OnConnected on_connected_;
  Repeats repeats_{Link::kRepeatSyn};
  io::Timer timeout_;
  std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
};

std::unique_ptr<io::Connector> ProcessNetwork::Connect(
    const io::Endpoint& to, io::Duration timeout, OnConnected on_connected) {
  // A host has one address, which also stands for its loopback address.
  const io::Endpoint target =
      to.ip == "127.0.0.1" ? io::Endpoint{process_.host().ip(), to.port} : to;
  return std::make_unique<Attempt>(network_, process_, target, timeout,
                                   std::move(on_connected));
}

Network::Network(World& world, NetworkOptions options)
    : world_(world),
      options_(options),
      random_(world.NewRandom("network")),
      next_port_(kFirstFreePort) {
  world.network = this;
}

Network::~Network() { world_.network = nullptr; }

// Hosts with different names may share an address, as the programs of one
// machine do. The first of them answers for it.
void Network::Register(Host* host) {
  const auto [first, is_new] = hosts_.emplace(host->ip(), host);
  CHECK(is_new || first->second->name() != host->name())
      << "there are two hosts called " << host->name();
}

size_t Network::LongestQueue() const {
  size_t longest = 0;
  for (const std::weak_ptr<Stream>& one : streams_) {
    const std::shared_ptr<Stream> stream = one.lock();
    if (stream != nullptr) longest = std::max(longest, stream->LongestQueue());
  }
  return longest;
}

Host* Network::Find(const std::string& ip) const {
  auto host = hosts_.find(ip);
  return host == hosts_.end() ? nullptr : host->second;
}

Link& Network::link(const std::string& from, const std::string& to) {
  const auto found = links_by_ends_.find({from, to});
  if (found != links_by_ends_.end()) return *found->second;
  Link& link = links_.emplace_back(world_, cuts_, from, to);
  links_by_ends_[{link.from(), link.to()}] = &link;
  return link;
}

void Network::Cut(const std::string& from, const std::string& to) {
  link(from, to).Cut();
}

void Network::Flap(const std::string& from, const std::string& to) {
  link(from, to).Flap();
}

void Network::ClearFaults(const std::string& from, const std::string& to) {
  link(from, to).ClearFaults();
}

void Network::Reject(const std::string& from, const std::string& to) {
  rejected_.emplace(from, to);
  ResetConnections(from, to);
}

void Network::ClearAllFaults() {
  rejected_.clear();
  bool any = false;
  for (Link& link : links_) any = link.Heal() || any;
  if (any) world_.Note("network", "is whole again", uint64_t{0});
}

std::string Network::DescribeCuts() const {
  std::string text;
  for (const auto& [from, host] : hosts_) {
    std::string unreached;
    for (const auto& [to, other] : hosts_) {
      if (!Reaches(from, to)) absl::StrAppend(&unreached, ", ", other->name());
    }
    if (unreached.empty()) continue;
    absl::StrAppend(&text, "  cut: from ", host->name(), " to",
                    unreached.substr(1), "\n");
  }
  return text;
}

bool Network::Reaches(const std::string& from, const std::string& to) const {
  if (cuts_ == 0) return true;
  const auto found = links_by_ends_.find({from, to});
  return found == links_by_ends_.end() || !found->second->cut();
}

void Network::SetLink(const std::string& from, const std::string& to,
                      const LinkOptions& options) {
  if (!link(from, to).SetOptions(options)) return;
  for (const auto& stream : LiveStreams()) {
    const int end = stream->EndAt(from, to);
    if (end >= 0) stream->Hurry(end);
  }
}

void Network::Clog(const std::string& from, const std::string& to,
                   io::Duration time) {
  link(from, to).Clog(time);
}

void Network::LoseFirstBytes(const std::string& from, const std::string& to) {
  link(from, to).LoseFirstBytes();
}

void Network::ClearLinks() {
  bool late = false;
  for (Link& link : links_) late = link.Clear() || late;
  if (!late) return;
  for (const auto& stream : LiveStreams()) {
    for (int end : {0, 1}) stream->Hurry(end);
  }
}

int Network::ResetConnections(const std::string& a, const std::string& b) {
  int reset = 0;
  for (const auto& stream : LiveStreams()) {
    if (stream->EndAt(a, b) >= 0 && stream->Reset()) ++reset;
  }
  return reset;
}

int Network::HalfOpenConnections(const std::string& forgets,
                                 const std::string& other) {
  int forgotten = 0;
  for (const auto& stream : LiveStreams()) {
    const int end = stream->EndAt(forgets, other);
    if (end >= 0 && stream->Forget(end)) ++forgotten;
  }
  return forgotten;
}

io::Duration Network::DrawLatency(Link& link, size_t bytes,
                                  io::Duration repeat) {
  if (link.loopback()) return kLoopbackLatency;
  io::Duration latency =
      options_.latency + Exponential(options_.jitter, *random_);
  if (options_.spike_probability > 0 &&
      random_->Fraction() < options_.spike_probability) {
    latency += random_->Between(io::Duration::zero(), options_.spike);
    world_.Took(Fault::kLatencySpike, link.from());
  }
  latency += link.Delay(bytes, repeat);
  if (latency > kLate) link.NoteTrouble(world_.now() + latency);
  return latency;
}

io::Instant Network::LastTrouble(const std::string& a, const std::string& b) {
  return std::max(link(a, b).LastTrouble(), link(b, a).LastTrouble());
}

std::optional<io::Instant> Network::LastStall(const std::string& ip) const {
  const auto last = last_stalls_.find(ip);
  if (last == last_stalls_.end()) return std::nullopt;
  return last->second;
}

void Network::NoteStall(const std::string& one, const std::string& other) {
  last_stalls_[one] = last_stalls_[other] = world_.now();
}

uint16_t Network::NextPort() {
  const uint16_t port = next_port_++;
  if (next_port_ == 0) next_port_ = kFirstFreePort;
  return port;
}

void Network::Remember(const std::shared_ptr<Stream>& stream) {
  streams_.push_back(stream);
  if (streams_.size() < streams_to_sweep_) return;
  streams_.erase(
      std::remove_if(streams_.begin(), streams_.end(),
                     [](const auto& known) { return known.expired(); }),
      streams_.end());
  streams_to_sweep_ = 2 * streams_.size() + 100;
}

std::vector<std::shared_ptr<Stream>> Network::LiveStreams() {
  std::vector<std::shared_ptr<Stream>> live;
  for (const auto& known : streams_) {
    if (auto stream = known.lock()) live.push_back(std::move(stream));
  }
  return live;
}

std::unique_ptr<io::Network> Network::For(Process* process) {
  return std::make_unique<ProcessNetwork>(*this, *process);
}

Network::Listening* Network::FindListening(const io::Endpoint& at) {
  auto found = listening_.find(at);
  return found == listening_.end() ? nullptr : &found->second;
}

}  // namespace quorate::sim
