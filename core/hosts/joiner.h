// A new host's side of a join.
//
//   Joiner joiner(clock, trust, token);
//   joiner.Check(ports, [](auto checked) {...});   // optional
//   joiner.Join(identity, [](auto joined) {...});
//
// The joiner fetches the authority's certificate, and sends the token's secret
// only to a master that this authority has certified, and only if the token has
// its hash. Both calls can be repeated, and go on through a failover.
//
// Errors name the cause and the remedy:
//   Unavailable         no master answers, or none leads
//   Unauthenticated     the token is wrong, revoked, expired or another
//   cluster's OutOfRange          this host's clock is wrong FailedPrecondition
//   the name or the address is taken, or was removed

#ifndef QUORATE_CORE_HOSTS_JOINER_H_
#define QUORATE_CORE_HOSTS_JOINER_H_

#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "core/hosts/files.h"
#include "core/protocol/client/channel.h"

namespace quorate::hosts {

// Returns a network that presents no certificate, and verifies servers with
// `authority`, or not at all if that is empty.
using Trust = std::function<absl::StatusOr<std::unique_ptr<io::Network>>(
    const std::string& authority)>;

class Joiner {
 public:
  static constexpr io::Duration kMaxClockError = std::chrono::minutes(1);

  struct Checked {
    static constexpr char kSubject[] = "the result of the check";
    std::string address;  // This host's, as the leader sees it.
    std::string leader;   // Its IP address.
    std::vector<uint64_t> blocked_ports;
    std::string cluster_network;  // The leader's flag, or empty.
    // Whether a host has joined with `address`, and its agent is connected.
    bool agent_connected = false;
    std::string settings;  // The cluster's, as settings::ValuesText.
    void Read(const client::Field& field);
  };
  struct Joined {
    Files files;
    std::vector<io::Endpoint> masters;
  };

  // `clock` outlives the joiner, which makes one call at a time.
  Joiner(io::Clock& clock, Trust trust, JoinToken token);

  // Checks the token and the clock, and has the leader connect to each of at
  // most 16 TCP ports, on which the caller listens. Nothing is recorded.
  void Check(const std::vector<uint16_t>& ports,
             std::function<void(absl::StatusOr<Checked>)> done);

  // A new identity replaces an earlier one with the same name and address,
  // unless the agent of that one is connected.
  void Join(Identity identity,
            std::function<void(absl::StatusOr<Joined>)> done);

 private:
  using OnBody = std::function<void(const absl::StatusOr<std::string>&)>;

  void Post(const char* target, json::Value::Object body, OnBody done);
  void FetchAuthority(size_t master);
  absl::Status Accept(const absl::StatusOr<std::string>& answer);
  void Send();
  void Finish(const absl::StatusOr<std::string>& body);

  io::Clock& clock_;
  const Trust trust_;
  const JoinToken token_;
  std::unique_ptr<io::Network> unverified_;
  std::unique_ptr<io::Network> verified_;  // Null until the hash has matched.
  std::unique_ptr<client::Channel> channel_;
  io::Timer timer_;

  // The current call.
  http::Request request_;
  OnBody done_;
  absl::Status problem_;
};

}  // namespace quorate::hosts

#endif  // QUORATE_CORE_HOSTS_JOINER_H_
