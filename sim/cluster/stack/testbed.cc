#include "sim/cluster/stack/testbed.h"

#include <utility>

#include "core/base/json/value.h"
#include "sim/models/provisioning/steps.h"

namespace quorate::sim::stack {

Testbed::Testbed(World& world, const ClusterOptions& hosts,
                 const FrameworkHostGroupOptions& marathons,
                 framework_host::FrameworkFactory factory)
    : world(world),
      transcript(world),
      cluster(world, hosts),
      marathon_factory(std::move(factory)),
      marathon(world, cluster, marathons, marathon_factory),
      instances(world, transcript) {
  for (AgentNode* agent : cluster.agents()) instances.Watch(*agent);
}

void Testbed::EnableProvisioning(const agent::ProvisioningOptions& options) {
  for (AgentNode* agent : cluster.agents()) {
    agent->ChangeFlags([&](agent::AgentOptions& flags) {
      AddProvisioningSteps(*agent, remote, options, &flags);
    });
    agent->Kill();
    agent->Restart();
  }
  cluster.AwaitRegistered(Cluster::kAgentsBound);
}

std::string Testbed::SourceOfMount(const Instance& instance,
                                   const std::string& target) const {
  for (const auto& [bundle, layers] : remote.mounts) {
    if (!bundle.ends_with(instance.spec.id)) continue;
    const json::Value config =
        json::Parse(instance.ReadOnHost(bundle + "/config.json"))
            .value_or(json::Value());
    for (const json::Value& mount : config["mounts"].items()) {
      if (mount["destination"].AsString() == target)
        return std::string(mount["source"].AsString());
    }
  }
  return "";
}

}  // namespace quorate::sim::stack
