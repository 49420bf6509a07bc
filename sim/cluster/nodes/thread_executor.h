// A custom executor. It runs any number of tasks, each as a thread of its
// process, until it receives SHUTDOWN.
//
// A task's data is a script in the language of sim/world/script.h, of
// which "sleep SECONDS", "exit N" and "trap '' TERM" are supported. The last
// makes the task slow to end when it is killed.

#ifndef QUORATE_SIM_CLUSTER_NODES_THREAD_EXECUTOR_H_
#define QUORATE_SIM_CLUSTER_NODES_THREAD_EXECUTOR_H_

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <variant>

#include "core/framework/executor/agent_client.h"
#include "sim/cluster/nodes/v0_executor_driver.h"
#include "sim/world/containers.h"

namespace quorate::sim {

// The command in the executor's ExecutorInfo.
inline constexpr char kThreadExecutor[] = "thread-executor";
// If its environment has this variable, the executor uses a v0 driver.
inline constexpr char kV0DriverVariable[] = "USE_V0_DRIVER";

class ThreadExecutor final : private executor::AgentClient::Listener {
 public:
  // Begins at once. `environment` is that of a process on `host`; both outlive
  // the executor.
  ThreadExecutor(io::Environment& environment, Host& host,
                 executor::ExecutorOptions options);
  // Ends all threads.
  ~ThreadExecutor() override;

 private:
  using Event = mesos::v1::executor::Event;

  using Client = std::variant<executor::AgentClient, V0ExecutorDriver>;

  struct Thread {
    std::string id;  // The id for HostContainers::on_command.
    int exit_code = 0;
    bool stubborn = false;
    io::Timer end;
    io::Timer kill;
  };
  using Threads = std::map<std::string, Thread>;  // By task.

  Client MakeClient();
  void OnEvent(const Event& event) override;
  void OnAbandoned(const absl::Status& why) override;
  void Launch(const mesos::v1::TaskInfo& task);
  void Kill(const std::string& task_id);
  void End(const std::string& task_id, mesos::v1::TaskState state);
  void Shutdown();
  void ShowBegin(const Thread& thread, const std::string& task_id);
  void ShowEnd(const Thread& thread, std::optional<int> wait_status);
  void Send(const std::string& task_id, mesos::v1::TaskState state);
  void ExitIfDone();

  io::Environment& environment_;
  Host& host_;
  const executor::ExecutorOptions options_;
  std::string container_id_;
  uint64_t next_thread_ = 0;
  Threads threads_;
  bool shutdown_ = false;
  Client client_;
};

}  // namespace quorate::sim

#endif  // QUORATE_SIM_CLUSTER_NODES_THREAD_EXECUTOR_H_
