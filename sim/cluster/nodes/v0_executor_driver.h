// A model of libmesos' executor driver, with the interface of
// executor::AgentClient. It registers once, and afterwards repeats its updates
// only when the agent asks it to reconnect.

#ifndef QUORATE_SIM_CLUSTER_NODES_V0_EXECUTOR_DRIVER_H_
#define QUORATE_SIM_CLUSTER_NODES_V0_EXECUTOR_DRIVER_H_

#include <map>
#include <string>
#include <vector>

#include "core/framework/executor/agent_client.h"
#include "sim/cluster/nodes/v0_actor.h"

namespace quorate::sim {

class V0ExecutorDriver {
 public:
  // All arguments outlive the driver.
  V0ExecutorDriver(io::Environment& environment,
                   const executor::ExecutorOptions& options,
                   executor::AgentClient::Listener* listener);

  void Start();
  void AddTask(const mesos::v1::TaskInfo& task);
  void SendUpdate(mesos::v1::TaskStatus status);
  bool HasUnacknowledged() const { return !updates_.empty(); }

 private:
  void OnMessage(const v0::Message& message);
  void OnRegistered();
  void Reregister(const v0::Upid& agent);
  void OnLinkBroken();

  io::Environment& environment_;
  const executor::ExecutorOptions& options_;
  executor::AgentClient::Listener& listener_;
  V0Actor actor_;
  bool registered_ = false;
  bool was_registered_ = false;
  io::Timer give_up_;
  // The tasks without an acknowledged update, by id.
  std::map<std::string, mesos::v1::TaskInfo> tasks_;
  std::vector<mesos::v1::TaskStatus> updates_;  // Unacknowledged, oldest first.
};

}  // namespace quorate::sim

#endif  // QUORATE_SIM_CLUSTER_NODES_V0_EXECUTOR_DRIVER_H_
