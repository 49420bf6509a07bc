// Three agents with images, and the command line of a user with the Compose
// project /shop.

#ifndef QUORATE_SCENARIOS_MARATHON_LOOKUP_SETUP_H_
#define QUORATE_SCENARIOS_MARATHON_LOOKUP_SETUP_H_

#include <set>
#include <string>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/hosts/endpoints.h"
#include "scenarios/marathon/marathon_cluster.h"
#include "scenarios/scenario.h"
#include "sim/models/provisioning/steps.h"
#include "sim/user/shell/terminal.h"
#include "sim/world/process_disk.h"

namespace quorate::scenarios {

struct LookupSetup {
  explicit LookupSetup(sim::World& world,
                       const marathon::MarathonOptions& options = {})
      : world(world),
        c(world, 3, options),
        mesos(world, c.cluster.network(),
              {.variables = ServersOf(c),
               .last_progress = [&world] { return world.now(); },
               .record = [](const std::string&) {},
               .client_number = 1}) {
    mesos.login.clear();
    Push("one");
    agent::ProvisioningOptions provisioning;
    provisioning.images.docker_containerizer = true;
    for (sim::AgentNode* agent : c.cluster.agents()) {
      agent->ChangeFlags([&](agent::AgentOptions& flags) {
        sim::AddProvisioningSteps(*agent, remote, provisioning, &flags);
      });
      agent->Kill();
      agent->Restart();
    }
    c.cluster.AwaitRegistered(sim::Cluster::kAgentsBound);
    world.RunFor(15s);
  }

  sim::Remote::Image& Push(const std::string& layer,
                           const std::string& tag = "latest") {
    return remote.images["registry.test/app:" + tag] = {.layers = {layer}};
  }
  static std::string Service(const std::string& name, const std::string& keys,
                             const std::string& tag = "") {
    return absl::StrCat("  ", name, ": {image: registry.test/app", tag,
                        ", network_mode: none, ", keys, "}\n");
  }
  void Write(const std::string& services) {
    mesos.files["/shop/compose.yaml"] = "services:\n" + services;
  }
  void Expect(const std::string& line, int code = 0,
              const std::string& text = "") {
    const sim::stack::Exit exit = mesos.Run(line);
    if (exit.code != code || !absl::StrContains(exit.output, text))
      world.FailStuck(
          absl::StrCat(line, " exits with ", exit.code, ": ", exit.output));
  }
  static cli::Variables ServersOf(MarathonCluster& c) {
    std::vector<io::Endpoint> marathons;
    marathons.reserve(c.marathon.instances().size());
    for (const auto* node : c.marathon.instances())
      marathons.push_back(node->address());
    return {
        {"MESOS_MASTER", hosts::EndpointsText(c.cluster.master_endpoints())},
        {"MESOS_MARATHON", hosts::EndpointsText(marathons)}};
  }
  // The directories of the layers that all containers run.
  std::set<std::string> Layers() {
    world.RunFor(15s);
    std::set<std::string> all;
    for (const auto& [bundle, layers] : remote.mounts)
      all.insert(layers.begin(), layers.end());
    return all;
  }
  static sim::ProcessDisk DiskOf(sim::AgentNode& agent) {
    return {agent.files(), [](io::Duration) { return absl::OkStatus(); },
            [] { return io::WallTime(); }};
  }
  absl::Status Fill(int agent, const std::string& directory) {
    return DiskOf(*c.cluster.agents()[agent])
        .MakeDirectories(directory + "/rows");
  }
  // Every agent has the directory, whether or not it is mounted.
  void MountOn(const std::set<int>& agents, const std::string& path) {
    for (int i = 0; i < 3; ++i) {
      sim::ProcessDisk disk = DiskOf(*c.cluster.agents()[i]);
      absl::Status status = Fill(i, path);
      status.Update(disk.MakeDirectories("/proc/self"));
      status.Update(disk.WriteFileDurably(
          "/proc/self/mountinfo",
          absl::StrCat("2 1 0:9 / ", agents.contains(i) ? path : "/",
                       " rw\n")));
      if (!status.ok()) world.Fail(status.ToString());
    }
  }

  sim::World& world;
  sim::Remote remote;
  MarathonCluster c;
  sim::stack::Terminal mesos;
};

}  // namespace quorate::scenarios

#endif  // QUORATE_SCENARIOS_MARATHON_LOOKUP_SETUP_H_
