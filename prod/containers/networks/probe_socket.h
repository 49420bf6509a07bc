// The probes of io::HostNetwork, as ICMP echoes on one raw socket.

#ifndef QUORATE_PROD_CONTAINERS_NETWORKS_PROBE_SOCKET_H_
#define QUORATE_PROD_CONTAINERS_NETWORKS_PROBE_SOCKET_H_

#include <cstdint>
#include <map>
#include <utility>
#include <vector>

#include "io/host_network.h"
#include "prod/runtime/posix.h"

namespace quorate::prod {

class ProbeSocket {
 public:
  void Send(uint32_t address, uint32_t bytes);
  absl::StatusOr<std::vector<io::ProbeAnswer>> TakeAnswers();

 private:
  absl::Status Open();
  absl::Status CheckRoom();

  UniqueFd socket_;
  uint16_t id_ = 0;
  // The latest small and large answer for each address. They are kept through
  // a call that fails.
  std::map<std::pair<uint32_t, bool>, io::ProbeAnswer> answers_;
  absl::Status send_error_;  // Since the last TakeAnswers.
};

}  // namespace quorate::prod

#endif  // QUORATE_PROD_CONTAINERS_NETWORKS_PROBE_SOCKET_H_
