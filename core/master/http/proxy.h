// Forwards requests that only the leading master can answer, for clients that
// cannot reach the leader themselves (master flag --proxy_to_leader).
//
//   LeaderProxy proxy(clock, network, my_address);
//   proxy.Forward(leader, std::move(request), std::move(responder));
//
// A long response is streamed as it arrives, with its length if it has one, and
// with back-pressure: a client that does not read stops the leader from
// sending. When the connection to the leader breaks or the leader changes, the
// client's stream is cut, as it would be on a direct connection.
//
// A request is forwarded at most once. A master that does not lead rejects a
// request whose Via header names a master, so that two masters that each take
// the other for the leader do not form a loop.

#ifndef QUORATE_CORE_MASTER_HTTP_PROXY_H_
#define QUORATE_CORE_MASTER_HTTP_PROXY_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>

#include "absl/status/statusor.h"
#include "core/base/http/server.h"
#include "core/protocol/api/mesos.pb.h"
#include "io/clock.h"
#include "io/network.h"

namespace quorate::master {

// Returns the address on which `master` listens, or InvalidArgument if its
// MasterInfo has none, as may happen with another implementation.
absl::StatusOr<io::Endpoint> AddressOf(const mesos::v1::MasterInfo& master);

class LeaderProxy {
 public:
  // Limits the concurrent requests, each of which has two connections.
  static constexpr size_t kMaxRequests = 5000;
  // Limits the total size of the bodies of unanswered requests.
  static constexpr size_t kMaxBodyBytes = 256 << 20;
  // A longer response is streamed instead of being collected first.
  static constexpr size_t kMaxCollectedBytes = 1 << 20;
  // Limits the wait for the head of a response, for a whole collected body, and
  // for each piece of a streamed body that has a length.
  static constexpr io::Duration kTimeout = std::chrono::seconds(30);

  // `clock` and `network` outlive the proxy.
  LeaderProxy(io::Clock& clock, io::Network& network, io::Endpoint me);
  // Cuts all requests.
  ~LeaderProxy();

  // Answers 502 with the cause if the leader does not respond, and 503 if a
  // limit is reached or the request has been forwarded before.
  void Forward(const io::Endpoint& leader, http::Request request,
               http::Responder responder);

  // Cuts the requests that were sent to any other master.
  void OnLeader(const io::Endpoint& leader);

  size_t requests() const { return forwards_.size(); }

 private:
  struct Forwarded;

  // Drops a request, and answers 502 with `cause` if it has no response yet.
  void End(uint64_t id, absl::string_view cause);

  io::Clock& clock_;
  io::Network& network_;
  const io::Endpoint me_;
  uint64_t next_id_ = 0;
  size_t body_bytes_ = 0;
  std::map<uint64_t, std::unique_ptr<Forwarded>> forwards_;
};

}  // namespace quorate::master

#endif  // QUORATE_CORE_MASTER_HTTP_PROXY_H_
