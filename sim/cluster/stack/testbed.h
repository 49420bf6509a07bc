// A cluster with Marathon, and the user's processes on its agents. Swarm.Stack
// adds the rest of the product to it (product.h). Swarm.Engine and
// Swarm.Marathon use it as it is, which is far cheaper.
//
//   Testbed bed(world, {.agents = 3, .frameworks = 0}, {.name = "Marathon"},
//               marathon::NewFactory({}));
//   MarathonChecks checks(bed);
//   Operator user(bed);
//   user.AskMarathon("POST", "/v2/apps", app);
//   EXPECT_SOON(bed.instances.Running("/web").size() == 1, 10s);

#ifndef QUORATE_SIM_CLUSTER_STACK_TESTBED_H_
#define QUORATE_SIM_CLUSTER_STACK_TESTBED_H_

#include <string>

#include "core/agent/launch_steps/options.h"
#include "sim/cluster.h"
#include "sim/cluster/frameworks/framework_host_group.h"
#include "sim/cluster/stack/instances.h"
#include "sim/cluster/stack/transcript.h"
#include "sim/models/provisioning/remote.h"

namespace quorate::sim::stack {

struct Testbed {
  // It does not run the world.
  Testbed(World& world, const ClusterOptions& hosts,
          const FrameworkHostGroupOptions& marathons,
          framework_host::FrameworkFactory factory);

  // Restarts the agents with the launch steps for volumes and for the images of
  // `remote`, and waits until they are registered.
  void EnableProvisioning(const agent::ProvisioningOptions& options = {});
  // What the OCI bundle of `instance` mounts at `target`, or "".
  std::string SourceOfMount(const Instance& instance,
                            const std::string& target) const;

  World& world;
  Transcript transcript;
  Remote remote;
  Cluster cluster;
  const framework_host::FrameworkFactory marathon_factory;
  FrameworkHostGroup marathon;
  Instances instances;
};

}  // namespace quorate::sim::stack

#endif  // QUORATE_SIM_CLUSTER_STACK_TESTBED_H_
