// The probes of io::HostNetwork, as ICMP echoes on one raw socket.
//
// A firewall may drop ICMP and pass all that tasks need. A gateway that has
// missed an echo therefore also gets a TCP connection request, and its kernel's
// acceptance or refusal counts as an answer of no bytes.

#ifndef QUORATE_PROD_CONTAINERS_NETWORKS_PROBE_SOCKET_H_
#define QUORATE_PROD_CONTAINERS_NETWORKS_PROBE_SOCKET_H_

#include <cstdint>
#include <map>
#include <set>
#include <utility>
#include <vector>

#include "io/host_network.h"
#include "prod/platform/runtime/posix.h"

namespace quorate::prod {

class ProbeSocket {
 public:
  void Send(uint32_t address, uint32_t bytes);
  absl::StatusOr<std::vector<io::ProbeAnswer>> TakeAnswers();

 private:
  struct Attempt {
    UniqueFd socket;
    int rounds = 0;  // The calls of TakeAnswers that found it pending.
  };

  absl::Status Open();
  absl::Status CheckRoom();
  void Connect(uint32_t gateway);
  void CollectConnections();

  UniqueFd socket_;
  uint16_t id_ = 0;
  // The latest small and large answer for each address. They are kept through
  // a call that fails.
  std::map<std::pair<uint32_t, bool>, io::ProbeAnswer> answers_;
  absl::Status send_error_;  // Since the last TakeAnswers.
  // The gateways whose last echo is unanswered, now and at the last
  // TakeAnswers.
  std::set<uint32_t> awaited_;
  std::set<uint32_t> silent_;
  std::map<uint32_t, Attempt> connecting_;  // By gateway.
};

}  // namespace quorate::prod

#endif  // QUORATE_PROD_CONTAINERS_NETWORKS_PROBE_SOCKET_H_
