// The process of a Marathon or a Chronos whose store is in memory and begins
// with a given state.

#ifndef QUORATE_SIM_SIMULATE_CLUSTER_SEEDED_FRAMEWORK_H_
#define QUORATE_SIM_SIMULATE_CLUSTER_SEEDED_FRAMEWORK_H_

#include <functional>
#include <memory>

#include "core/coordination/store/store.h"
#include "core/framework/host/framework_host.h"
#include "sim/simulate/cluster/probe_network.h"
#include "sim/world/machine.h"

namespace quorate::whatif {

class SeededFramework final : public sim::Program, private io::Environment {
 public:
  // Gets the network that answers the framework's probes.
  using NewFactory =
      std::function<framework_host::FrameworkFactory(io::Network& probes)>;

  // `process` outlives this object.
  SeededFramework(io::Environment& process,
                  framework_host::FrameworkHostOptions options,
                  const NewFactory& new_factory, store::State state,
                  ProbeNetwork::Oracle oracle);

  // Null until it has loaded the state.
  framework_host::Leader* leader() const { return host_.leader(); }

 private:
  io::Clock& clock() override { return process_.clock(); }
  io::Network& network() override { return network_; }
  io::Disk& disk() override { return process_.disk(); }
  io::Random& random() override { return process_.random(); }
  io::Coordination& coordination() override { return process_.coordination(); }
  io::Containers& containers() override { return process_.containers(); }
  std::unique_ptr<io::WorkQueue> NewWorkQueue(absl::string_view name) override {
    return process_.NewWorkQueue(name);
  }
  void Exit(int code, absl::string_view message) override {
    process_.Exit(code, message);
  }

  io::Environment& process_;
  ProbeNetwork network_;
  const std::unique_ptr<store::Store> store_;
  framework_host::FrameworkHost host_;
};

}  // namespace quorate::whatif

#endif  // QUORATE_SIM_SIMULATE_CLUSTER_SEEDED_FRAMEWORK_H_
