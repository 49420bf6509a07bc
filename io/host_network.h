// The devices, nftables tables and resolver that connect one agent to the
// cluster network. All of them outlive the agent's process.
//
//   action      input                      effect or output
//   inspect                                {"routes": ..., "links": ...} of `ip
//   -j` up          the guard table            makes the devices; prints
//   WireGuard's key check                                  fails if anything of
//   ours has gone rules       for `nft -f` routes      for `ip -batch`
//   forwarding  for `bridge -batch`
//   peers       all peers of WireGuard
//   loopback    interfaces                 lets 127.0.0.1 reach their host
//   ports resolver    unbound.conf               starts or reloads the resolver
//   names       names, and new records     replaces the records of these names
//   flows       filters of `conntrack`     forgets these UDP flows
//   probe                                  pings the arguments ADDRESS and
//   BYTES,
//                                          and prints "ok", "small" or "none"

#ifndef QUORATE_IO_HOST_NETWORK_H_
#define QUORATE_IO_HOST_NETWORK_H_

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "io/job.h"

namespace quorate::io {

struct HostCall {
  std::string action;
  std::vector<std::string> arguments = {};
  std::string input = {};
};

class HostNetwork {
 public:
  using OnOutput = std::function<void(const absl::StatusOr<std::string>&)>;

  virtual ~HostNetwork() = default;
  virtual std::unique_ptr<Job> Run(const HostCall& call, OnOutput done) = 0;
};

}  // namespace quorate::io

#endif  // QUORATE_IO_HOST_NETWORK_H_
