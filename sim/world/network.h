// The simulated network: byte streams between hosts, with latency, segments,
// partitions and resets.
//
//   network.Cut(a, b);                        // what a sends to b is held up
//   network.Flap(a, b);                       // again and again
//   network.SetLink(a, b, {.loss = 0.1, .bytes_per_second = 10'000});
//   network.Clog(a, b, 20s);
//   network.ResetConnections(a, b);
//   network.ClearAllFaults();
//   network.ClearLinks();
//
// Addresses are IPs, and all faults except those of connections have a
// direction. While a link is cut in either direction, data waits as if TCP were
// retransmitting it. If the cut outlasts a timeout that is drawn for each
// connection, the connection breaks, and each side notices separately. If the
// link heals earlier, the data arrives with the next retransmission, which may
// take as long again as the cut lasted. A clog of any length breaks only urgent
// connections, which give up after 3 s of silence (io::Connection::Prioritize).

#ifndef QUORATE_SIM_WORLD_NETWORK_H_
#define QUORATE_SIM_WORLD_NETWORK_H_

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <unordered_map>
#include <utility>
#include <vector>

#include "absl/strings/string_view.h"
#include "io/network.h"
#include "sim/world/link.h"
#include "sim/world/world.h"

namespace quorate::sim {

class Host;
class Process;
class Stream;

struct NetworkOptions {
  // The one-way latency of a segment between hosts is `latency` plus an
  // exponentially distributed part.
  io::Duration latency = std::chrono::microseconds(100);
  io::Duration jitter = std::chrono::microseconds(100);
  // The probability that a segment is late by up to `spike`.
  double spike_probability = 0;
  io::Duration spike = std::chrono::milliseconds(500);
  // The probability that a segment arrives in two pieces.
  double split_probability = 0.05;
  // A connection breaks after a cut whose length is drawn from this range.
  io::Duration min_stall = std::chrono::seconds(5);
  io::Duration max_stall = std::chrono::seconds(30);
};

class Network {
 public:
  Network(World& world, NetworkOptions options);
  ~Network();

  World& world() { return world_; }
  void SetOptions(const NetworkOptions& options) { options_ = options; }
  const NetworkOptions& options() const { return options_; }

  void Register(Host* host);
  Host* Find(const std::string& ip) const;
  // By ip.
  const std::map<std::string, Host*>& hosts() const { return hosts_; }

  // The name service of io::Network::Resolve. An empty `ip` deletes the record.
  void SetName(const std::string& name, const std::string& ip) {
    names_[name] = ip;
  }

  // Blocks the traffic from `from` to `to`.
  void Cut(const std::string& from, const std::string& to);
  // Cuts and heals the link repeatedly, each time for 50 ms to 10 s.
  void Flap(const std::string& from, const std::string& to);
  // These end cuts and flapping, of one link or of all.
  void ClearFaults(const std::string& from, const std::string& to);
  void ClearAllFaults();
  bool Reaches(const std::string& from, const std::string& to) const;
  // Returns a line for each host whose traffic to others is cut.
  std::string DescribeCuts() const;

  // A firewall resets the connections between the two hosts, and refuses new
  // ones from `from` to `to`, until ClearAllFaults.
  void Reject(const std::string& from, const std::string& to);

  // Replaces the link's options.
  void SetLink(const std::string& from, const std::string& to,
               const LinkOptions& options);
  // Holds back the data that is sent within `time` until that has passed.
  void Clog(const std::string& from, const std::string& to, io::Duration time);
  // The next connection from `from` to `to` loses its first bytes and is then
  // reset.
  void LoseFirstBytes(const std::string& from, const std::string& to);
  // Removes the options and clogs of all links. Data that they delayed arrives
  // soon.
  void ClearLinks();

  // Resets every connection between the two hosts at both ends, losing the data
  // in flight. Returns the number of connections.
  int ResetConnections(const std::string& a, const std::string& b);
  // Closes the ends on the host `forgets` silently. The other ends notice when
  // they send, or through TCP keep-alive.
  int HalfOpenConnections(const std::string& forgets, const std::string& other);

  // If set, it is asked before each segment of data arrives. If it returns
  // true, the segment is lost and its connection is reset, also within a host.
  std::function<bool(Process& from, Process& to, absl::string_view bytes)>
      loses_segment;

  // Returns the largest number of unsent bytes at any connection end.
  size_t LongestQueue() const;

  // Returns when traffic to or from this host last waited for a cut link or for
  // a host without power, or nullopt if it never did.
  std::optional<io::Instant> LastStall(const std::string& ip) const;

  // Returns the later Link::LastTrouble of the two directions.
  io::Instant LastTrouble(const std::string& a, const std::string& b);

  // Draws the one-way latency of a segment.
  io::Duration DrawLatency(const std::string& from, const std::string& to) {
    return DrawLatency(link(from, to), 0, Link::kRepeatSegment);
  }

  // The network as a process sees it.
  std::unique_ptr<io::Network> For(Process* process);

  // A listening socket.
  struct Listening {
    Process* process = nullptr;
    io::Network::OnAccepted on_accepted;
  };
  Listening* FindListening(const io::Endpoint& at);

 private:
  friend class ProcessNetwork;
  friend class Stream;
  friend class SimConnection;

  using Ends = std::pair<absl::string_view, absl::string_view>;
  struct HashOfEnds {
    size_t operator()(const Ends& ends) const {
      return StableHash(ends.first) * 31 + StableHash(ends.second);
    }
  };

  // The link's address is stable.
  Link& link(const std::string& from, const std::string& to);
  io::Duration DrawLatency(Link& link, size_t bytes, io::Duration repeat);
  uint16_t NextPort();
  void NoteStall(const std::string& one, const std::string& other);
  void Remember(const std::shared_ptr<Stream>& stream);
  // Returns the streams in order of creation.
  std::vector<std::shared_ptr<Stream>> LiveStreams();

  World& world_;
  NetworkOptions options_;
  std::unique_ptr<io::Random> random_;
  std::map<std::string, Host*> hosts_;
  std::map<std::string, std::string> names_;  // Host name to ip.
  int cuts_ = 0;                              // Links that are cut.
  std::set<std::pair<std::string, std::string>> rejected_;
  std::deque<Link> links_;
  // The keys refer to the strings in the links.
  std::unordered_map<Ends, Link*, HashOfEnds> links_by_ends_;
  std::map<io::Endpoint, Listening> listening_;
  // The program that first bound each explicitly chosen port.
  std::map<io::Endpoint, std::string> owners_;
  std::vector<std::weak_ptr<Stream>> streams_;
  size_t streams_to_sweep_ = 100;
  uint16_t next_port_;
  uint64_t next_stream_ = 1;
  std::map<std::string, io::Instant> last_stalls_;  // by ip
  const World::DiagnosticsHandle diagnostics_ =
      world_.AddDiagnostics([this] { return DescribeCuts(); });
};

}  // namespace quorate::sim

#endif  // QUORATE_SIM_WORLD_NETWORK_H_
