// Runs the CNI plugins of a container, to attach it or to detach it.

#ifndef QUORATE_CORE_AGENT_NETWORKS_PLUGIN_RUNNER_H_
#define QUORATE_CORE_AGENT_NETWORKS_PLUGIN_RUNNER_H_

#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <string>

#include "absl/status/status.h"
#include "core/agent/networks/network.pb.h"
#include "io/clock.h"
#include "io/container_networks.h"

namespace quorate::agent {

class PluginRunner {
 public:
  static constexpr io::Duration kPluginTimeout = std::chrono::minutes(1);

  // Receives the record with the results so far, also after an error.
  using Done = std::function<void(const NetworkRecord&, const absl::Status&)>;

  // The references outlive the runner.
  PluginRunner(io::Clock& clock, io::ContainerNetworks& backend)
      : clock_(clock), backend_(backend) {}

  // ADD runs the plugins in order and stops at the first error. DEL runs all of
  // them in reverse order and reports the first error of a plugin whose ADD had
  // succeeded: one that is missing or misconfigured would fail forever. `done`
  // may run before Run returns.
  void Run(io::CniCall::Command command, const std::string& container_id,
           const std::string& network_namespace, NetworkRecord record,
           Done done);

 private:
  struct Sequence {
    io::CniCall call;  // The current one.
    NetworkRecord record;
    std::deque<std::pair<int, int>> remaining;  // Attachment, plugin.
    absl::Status status;
    Done done;
    bool may_overlap = false;
    std::unique_ptr<io::Job> job;  // Null while the call waits.
    io::Timer deadline;
  };
  using Queue = std::deque<std::shared_ptr<Sequence>>;  // The first ones run.

  void Advance(const std::shared_ptr<Sequence>& sequence);
  void StartCalls(const Queue& queue);
  void OnResult(const Sequence* finished,
                const absl::StatusOr<std::string>& output);

  io::Clock& clock_;
  io::ContainerNetworks& backend_;
  std::map<std::string, Queue> queues_;  // By plugin.
};

}  // namespace quorate::agent

#endif  // QUORATE_CORE_AGENT_NETWORKS_PLUGIN_RUNNER_H_
