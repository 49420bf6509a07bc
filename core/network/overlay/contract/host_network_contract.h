// What an agent relies on in host_network.sh. The same cases run against the
// script on a real kernel, and against the simulator's model of both. They
// leave out what the model lacks: filters, WireGuard and foreign firewalls.

#ifndef QUORATE_CORE_NETWORK_OVERLAY_CONTRACT_HOST_NETWORK_CONTRACT_H_
#define QUORATE_CORE_NETWORK_OVERLAY_CONTRACT_HOST_NETWORK_CONTRACT_H_

#include <memory>
#include <set>
#include <string>

#include "absl/status/statusor.h"
#include "gtest/gtest.h"
#include "io/host_network.h"

namespace quorate::overlay {

// A host that has no cluster network yet.
class ContractHost {
 public:
  static constexpr char kAddress[] = "192.0.2.1";
  static constexpr char kGateway[] = "10.200.32.1";
  static constexpr char kTag[] = "0123abcd";  // See HostConfig.

  virtual ~ContractHost() = default;

  virtual absl::StatusOr<std::string> Run(const io::HostCall& call) = 0;
  // As `nft flush ruleset` does.
  virtual void FlushRules() = 0;

  // Where the host's own connections to a service's address go.
  virtual std::set<std::string> BackendsOf(const std::string& address) = 0;
  // The host to which packets for a task's address are sent, or "".
  virtual std::string TunnelTo(const std::string& address) = 0;
  virtual std::set<std::string> Resolve(const std::string& name) = 0;
};

// Returns null if this machine cannot make such a host.
using ContractHostFactory = std::unique_ptr<ContractHost> (*)();

class HostNetworkContract : public testing::TestWithParam<ContractHostFactory> {
 protected:
  void SetUp() override {
    if (host_ == nullptr) GTEST_SKIP() << "it needs a network namespace";
  }

  const std::unique_ptr<ContractHost> host_ = GetParam()();
};

}  // namespace quorate::overlay

#endif  // QUORATE_CORE_NETWORK_OVERLAY_CONTRACT_HOST_NETWORK_CONTRACT_H_
