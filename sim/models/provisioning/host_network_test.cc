#include <memory>

#include "core/network/overlay/contract/host_network_contract.h"
#include "sim/models/provisioning/kernel_network.h"

namespace quorate::overlay {
namespace {

class ModelHost final : public ContractHost {
 public:
  absl::StatusOr<std::string> Run(const io::HostCall& call) override {
    return kernel_.Run(call);
  }
  void FlushRules() override { kernel_.FlushRules(); }
  std::set<std::string> BackendsOf(const std::string& address) override {
    return kernel_.BackendsOf(address);
  }
  std::string TunnelTo(const std::string& address) override {
    return kernel_.TunnelTo(address);
  }
  std::set<std::string> Resolve(const std::string& name) override {
    return kernel_.Resolve(name);
  }

 private:
  sim::KernelNetwork kernel_;
};

std::unique_ptr<ContractHost> NewModelHost() {
  return std::make_unique<ModelHost>();
}

}  // namespace

INSTANTIATE_TEST_SUITE_P(Sim, HostNetworkContract,
                         testing::Values(&NewModelHost));

}  // namespace quorate::overlay
