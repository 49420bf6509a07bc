// The processes of Marathon's tasks as the hosts see them, and what can happen
// to them. Each answers HTTP on its first port.

#ifndef QUORATE_SCENARIOS_MARATHON_ENGINE_TASKS_H_
#define QUORATE_SCENARIOS_MARATHON_ENGINE_TASKS_H_

#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "core/base/http/server.h"
#include "io/containers.h"
#include "io/isolation.h"
#include "scenarios/marathon/engine/app.h"
#include "sim/cluster/nodes/node.h"
#include "sim/models/provisioning/remote.h"

namespace quorate::scenarios::engine {

// A task that its agent restarts has one of these for each start.
struct Task {
  // Returns "" for a variable that is not set.
  std::string Variable(const std::string& name) const;
  int index() const;
  std::string instance_id() const;
  bool runs() const { return !ended; }

  void SetHealthy(bool value);
  io::ContainerSockets& sockets() const;
  // The rows in the volume that is mounted at `path`. Writing is durable.
  std::string Read(const std::string& path = "data") const;
  absl::Status Write(const std::string& rows,
                     const std::string& path = "data") const;

  std::string id;
  std::string app;
  int release = 0;
  sim::AgentNode* agent = nullptr;
  io::ContainerSpec spec;
  std::vector<io::Mount> mounts;
  io::Instant started;
  std::optional<io::Instant> ended;
  bool healthy = true;
  bool ready = true;
  std::unique_ptr<http::Server> server;
  std::unique_ptr<io::Acceptor> acceptor;
};

// In the order of their starts.
using TaskList = std::vector<Task*>;

class Tasks {
 public:
  // All arguments outlive this object.
  Tasks(sim::World& world, const std::vector<sim::AgentNode*>& agents,
        const sim::Remote& remote);
  ~Tasks();

  const std::deque<Task>& all() const { return all_; }
  TaskList Started(const App& app);
  // With a `release`, only its tasks.
  TaskList Running(const App& app, int release = 0);
  int Count(const App& app, int release = 0);
  int CountOn(const App& app, const sim::AgentNode& agent);
  // The number of starts and ends so far.
  size_t changes() const { return changes_; }

  void Crash(const Task& task);

  // Called after each start and end.
  std::function<void()> on_change;

 private:
  void OnCommand(sim::AgentNode& agent, const io::ContainerSpec& spec);
  void OnEnded(const sim::AgentNode& agent, const std::string& container);
  void Serve(Task& task);
  sim::Process& HelperOn(sim::AgentNode& agent);

  sim::World& world_;
  const sim::Remote& remote_;
  std::deque<Task> all_;
  size_t changes_ = 0;
  std::map<std::string, sim::Process*> helpers_;  // By agent name.
  std::vector<std::function<void()>> unhook_;
};

}  // namespace quorate::scenarios::engine

#endif  // QUORATE_SCENARIOS_MARATHON_ENGINE_TASKS_H_
