// A simulated machine that runs one instance of a framework in a FrameworkHost.

#ifndef QUORATE_SIM_CLUSTER_FRAMEWORKS_FRAMEWORK_HOST_NODE_H_
#define QUORATE_SIM_CLUSTER_FRAMEWORKS_FRAMEWORK_HOST_NODE_H_

#include <cstdint>
#include <functional>
#include <string>

#include "core/framework/host/framework_host.h"
#include "sim/cluster/nodes/node.h"

namespace quorate::sim {

class FrameworkHostNode final : public Node {
 public:
  // Fills in the IP addresses and the host name of `options`; the port is that
  // of `options.bind`.
  FrameworkHostNode(World& world, Network& network, Ensemble& ensemble,
                    std::string name, std::string ip,
                    framework_host::FrameworkHostOptions options,
                    framework_host::FrameworkFactory factory);

  const io::Endpoint& address() const { return options_.advertise; }
  const framework_host::FrameworkHostOptions& options() const {
    return options_;
  }
  // Takes effect at the next start.
  void ChangeFlags(
      const std::function<void(framework_host::FrameworkHostOptions&)>& change);

  // Null while the program does not run.
  framework_host::FrameworkHost* shell();
  // Null unless the instance believes that it leads.
  framework_host::Leader* leader();
  // 0 unless the instance believes that it leads.
  uint64_t epoch();

  // The hooks of Node. A scenario that sets them must not let them outlive
  // what they refer to.
  std::function<void()> on_check;
  std::function<std::string()> unsettled;
  std::function<bool(const Process::Ended&)> may_exit;

  void Check() override;
  std::string Unsettled() override;
  bool MayExit(const Process::Ended& ended) override;
  std::string Describe() override;

 private:
  ProgramFactory MakeFactory() override;

  framework_host::FrameworkHostOptions options_;
  const framework_host::FrameworkFactory factory_;
};

}  // namespace quorate::sim

#endif  // QUORATE_SIM_CLUSTER_FRAMEWORKS_FRAMEWORK_HOST_NODE_H_
