#include "sim/models/provisioning/host_network.h"

#include <string>
#include <utility>
#include <vector>

#include "core/network/addresses/addresses.h"
#include "sim/world/network.h"

namespace quorate::sim {
namespace {

class HostNetwork final : public io::HostNetwork, private Backend {
 public:
  using Backend::Backend;

  std::unique_ptr<io::Job> Run(const io::HostCall& call,
                               OnOutput done) override {
    return Start({.delay = std::chrono::milliseconds(10)}, absl::OkStatus,
                 [this, call, done = std::move(done)](const absl::Status&) {
                   const auto output = KernelOf(host_).Run(call);
                   if (call.action == "try_encryption") SendTrials();
                   done(output);
                 });
  }

  void SendProbe(uint32_t address, uint32_t bytes) override {
    using State = io::ProbeAnswer::State;
    const std::string text = overlay::AddressText(address);
    const Network& network = host_.network();
    const Host* peer = network.Find(KernelOf(host_).TunnelTo(text));
    if (peer == nullptr || !peer->up() ||
        !network.Reaches(host_.ip(), peer->ip()) ||
        !network.Reaches(peer->ip(), host_.ip()))
      return;
    const KernelNetwork& there = KernelOf(*peer);
    if (!there.HasSubnetOf(text)) return;
    const bool passes = !there.has_rules() || text.ends_with(".1") ||
                        there.Find("serving", text) != nullptr;
    const State state = passes ? State::kServing
                        : there.Find("withdrawn", text) != nullptr
                            ? State::kWithdrawn
                            : State::kEnded;
    answers_.push_back({address, state, bytes});
  }

  absl::StatusOr<std::vector<io::ProbeAnswer>> TakeAnswers() override {
    return std::exchange(answers_, {});
  }

  absl::StatusOr<std::vector<uint32_t>> Called(const std::string&) override {
    std::vector<uint32_t> called;
    for (const std::string& address : KernelOf(host_).TakeCalled()) {
      called.push_back(overlay::ParseAddress(address).value_or(0));
    }
    return called;
  }

  // Simulated hosts have no firewall of their own.
  absl::StatusOr<uint32_t> RulesGeneration() override {
    return KernelOf(host_).flushes();
  }
  std::unique_ptr<io::Job> AwaitRules(std::function<void()>) override {
    return std::make_unique<io::Job>();
  }

 private:
  void SendTrials() {
    const Network& network = host_.network();
    const KernelNetwork& here = KernelOf(host_);
    for (const auto& [end, ip] : here.wireguard_peers()) {
      const Host* peer = network.Find(ip);
      if (peer != nullptr && peer->up() && network.Reaches(host_.ip(), ip) &&
          network.Reaches(ip, host_.ip()))
        KernelOf(*peer).HearTrial(here);
    }
  }

  KernelNetwork& KernelOf(const Host& host) {
    KernelNetwork& kernel = remote_.kernels.at(host.name());
    kernel.SetBoot(host.outages());
    return kernel;
  }

  std::vector<io::ProbeAnswer> answers_;
};

}  // namespace

std::unique_ptr<io::HostNetwork> NewHostNetwork(Host& host,
                                                io::Environment& environment,
                                                Remote& remote) {
  return std::make_unique<HostNetwork>(host, environment, remote);
}

}  // namespace quorate::sim
