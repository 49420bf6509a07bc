// An AgentWorld in which tasks are written as JSON.

#ifndef QUORATE_SIM_TESTS_EXECUTOR_EXECUTOR_WORLD_H_
#define QUORATE_SIM_TESTS_EXECUTOR_EXECUTOR_WORLD_H_

#include <string>
#include <vector>

#include "sim/tests/agent/agent_world.h"

namespace quorate::sim {

// A task that runs `script`. `fields` are more members of its JSON object.
mesos::v1::TaskInfo MakeTask(const std::string& id, const std::string& script,
                             const std::string& fields = "");

class ExecutorWorld : public AgentWorld {
 public:
  ExecutorWorld() : AgentWorld(1) {}
  explicit ExecutorWorld(World& outer) : AgentWorld(outer) {}

  void Run(const mesos::v1::TaskInfo& task);
  // Runs the group on the default executor "pod". Only the first `sent` tasks
  // reach the agent.
  void RunGroup(const std::vector<mesos::v1::TaskInfo>& tasks,
                size_t sent = SIZE_MAX);
  void ShutDownFramework();

  // The task's updates without the prefix "TASK_", with "+" after a healthy
  // one and "-" after an unhealthy one: "STARTING RUNNING RUNNING+".
  std::string History(const std::string& task_id) const;
  // Waits until the history is `expected`, and returns the history.
  std::string AwaitHistory(const std::string& task_id,
                           const std::string& expected);

  // Writes a file on the agent's host and creates its directory.
  void WriteFile(const std::string& path, const std::string& content);
  void RemoveFile(const std::string& path);
  // Returns the concatenated contents of all files below `directory`.
  std::string ReadTree(const std::string& directory);

  // Answers HTTP on that port of the agent's host with `*status`, or not at all
  // while that is 0.
  Process& Serve(uint16_t port, const int* status);

 private:
  wire::AgentMessage RunMessage(const mesos::v1::TaskInfo& task);
  void OnAgentHost(const std::function<void(io::Disk&)>& work);

  uint64_t number_ = 0;
  bool has_pod_ = false;
};

}  // namespace quorate::sim

// For gtest fixtures with an ExecutorWorld `w`.
#define ASSERT_HISTORY(id, history) \
  ASSERT_EQ(w.AwaitHistory(id, history), history)

#endif  // QUORATE_SIM_TESTS_EXECUTOR_EXECUTOR_WORLD_H_
