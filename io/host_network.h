// The devices, nftables tables and resolver that connect one agent to the
// cluster network. All of them outlive the agent's process.
//
// The actions are:
//
// * inspect: prints {"routes": ..., "links": ..., "unrouted": ...}, from
//   `ip -j`. The last has the links from before "up" turned forwarding on.
// * up: makes the devices and the given guard table. Prints WireGuard's key.
//   Turning encryption on or off keeps the tunnel's device and its routes.
// * check: fails if anything of ours has gone.
// * rules, routes, forwarding: run `nft -f`, `ip -batch` and `bridge -batch`.
// * bridge_rules: runs `nft -f`. If the kernel lacks them, "firewall" warns.
// * ipv6_rules: runs `nft -f`, unless the kernel has no IPv6.
// * peers: replaces all peers of WireGuard.
// * loopback: lets 127.0.0.1 reach the host ports of the given interfaces.
// * resolver: starts the resolver if necessary, and replaces all its records.
// * task_rules NAMESPACE: runs `nft -f` there, and lets it redirect loopback.
// * names: replaces the records of the given names.
// * listeners PORT/PROTOCOL...: prints those on which the host has a socket.
// * flows: forgets the UDP flows that match the given filters of `conntrack`.
// * redirect: lets unanswered SYNs to the given instances choose another one.
// * connections: prints the addresses to which connections are open.
// * reset: aborts TCP connections in the host and in each "task ADDRESS
//   NAMESPACE". The line "peer ADDRESS" selects those with an instance, or with
//   a whole subnet. "only SERVICE BACKEND..." selects those that were made to
//   the service's address and lead to none of the backends.
// * firewall RANGE BRIDGE: admits the tasks' traffic where iptables drops it by
//   policy. Prints any obstacle that remains.
// * try_encryption DEVICE ADDRESS MTU KEY_FILE: starts WireGuard beside the
//   clear tunnel, and sends a datagram through it to the tunnel's port of each
//   given peer. Prints the key, and then the set `heard`.
// * remove_wireguard: removes its device, if there is one.
// * guard_ports TABLE: runs `nft -f`, unless the table has these rules already.
//   Without input, it removes that table. It needs no cluster network.

#ifndef QUORATE_IO_HOST_NETWORK_H_
#define QUORATE_IO_HOST_NETWORK_H_

#include <cstdint>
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

// A probe is an ICMP echo request whose data begins with this number.
inline constexpr uint32_t kProbeMagic = 0x51756f72;
inline constexpr uint32_t kSmallProbeBytes = 36;

struct ProbeAnswer {
  // The reply's sequence number. For an instance that does not serve, its
  // host's rules set the number and pass the probe to the gateway.
  enum class State { kServing = 0, kWithdrawn = 1, kEnded = 2 };

  uint32_t address = 0;  // The one that was probed.
  State state = State::kServing;
  uint32_t bytes = kSmallProbeBytes;
};

// Addresses are in host order. No method blocks, and only Run starts a process.
class HostNetwork {
 public:
  using OnOutput = std::function<void(const absl::StatusOr<std::string>&)>;

  virtual ~HostNetwork() = default;
  virtual std::unique_ptr<Job> Run(const HostCall& call, OnOutput done) = 0;

  // `bytes` is the size of the IP packet, which is never fragmented.
  virtual void SendProbe(uint32_t address, uint32_t bytes) = 0;
  // The answers since the last successful call. Fails if this host itself may
  // have lost probes or answers, so that silence proves nothing.
  virtual absl::StatusOr<std::vector<ProbeAnswer>> TakeAnswers() = 0;
  // The set `called` of that table, which has the destinations of recent new
  // connections. NotFound if the table has gone.
  virtual absl::StatusOr<std::vector<uint32_t>> Called(
      const std::string& table) = 0;
  // This number changes with any nftables table of the host.
  virtual absl::StatusOr<uint32_t> RulesGeneration() = 0;
  // Calls `done` when that number may have changed. One job exists at a time.
  virtual std::unique_ptr<Job> AwaitRules(std::function<void()> done) = 0;
};

}  // namespace quorate::io

#endif  // QUORATE_IO_HOST_NETWORK_H_
