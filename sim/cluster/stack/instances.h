// The user's own processes on the agents, with what each of them can see: its
// host, its variables, its sandbox and how it ended. A process with the
// variable LISTENS=true answers HTTP on its first port, so health checks are
// real. A pod's container "side" is left out, so that such a pod's instance
// counts once.

#ifndef QUORATE_SIM_CLUSTER_STACK_INSTANCES_H_
#define QUORATE_SIM_CLUSTER_STACK_INSTANCES_H_

#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "io/containers.h"
#include "sim/cluster/nodes/node.h"
#include "sim/cluster/stack/transcript.h"
#include "sim/world/machine.h"

namespace quorate::sim::stack {

// A task that its agent restarts has one of these for each start.
struct Instance {
  // Returns "" for a variable that is not set.
  std::string Variable(const std::string& name) const;
  // Returns "" for a file that is missing.
  std::string ReadOnHost(const std::string& path) const;
  // The host's directory of the volume that an app without an image has at
  // `path`.
  std::string DataDirectory(const std::string& path = "data") const;
  std::string ToString() const;
  std::string task_id() const { return Variable("MESOS_TASK_ID"); }
  std::string instance_id() const;  // That of Marathon.
  int index() const;                // 0 unless its app is indexed.
  const std::string& command() const { return spec.arguments.back(); }
  AgentNode& agent() const { return static_cast<AgentNode&>(*host); }
  bool runs() const { return !ended; }
  bool healthy() const { return listening_since && !ended && !sick_since; }

  std::string app;  // The id of an app, or the name of a job.
  // From the variable REVISION, or from a script that begins with `echo N`.
  int revision = 0;
  Host* host = nullptr;
  io::Endpoint address;
  io::ContainerSpec spec;
  io::Instant started;
  std::optional<io::Instant> listening_since;
  std::optional<io::Instant> sick_since;  // See Instances::Crash.
  std::optional<io::Instant> ended;
  // An instance that has ended has no status if its host lost power.
  std::optional<int> wait_status;
  Process* server = nullptr;
};

class Instances {
 public:
  using List = std::vector<const Instance*>;

  Instances(World& world, Transcript& transcript)
      : world_(world), transcript_(transcript) {}
  ~Instances();
  Instances(const Instances&) = delete;
  Instances& operator=(const Instances&) = delete;

  // `host` outlives this object.
  void Watch(AgentNode& host);
  std::function<void(const Instance&)> on_started;
  std::function<void(const Instance&)> on_ended;
  // Called after each start and end of an app's instance.
  std::function<void()> on_change;
  // If this returns true, an instance answers a request for `path` with 503.
  std::function<bool(const Instance&, const std::string& path)> refuses;

  // The instance must run, and so must its server or else its agent.
  void Crash(const Instance& instance);

  // All instances that ever started, oldest first. Their addresses are stable.
  const std::deque<Instance>& history() const { return history_; }
  List Started(const std::string& app) const;  // Oldest first.
  List Running() const;
  List Running(const std::string& app) const;
  List Healthy(const std::string& app) const;

  // When an instance of an app last started or ended.
  io::Instant last_change() const { return last_change_; }
  // How often that has happened.
  size_t changes() const { return changes_; }

 private:
  void OnCommand(Host& host, const io::ContainerSpec& spec);
  void OnCommandEnded(const std::string& container, std::optional<int> status);
  void ListenSoon(Instance& instance);
  void NoteChange(const Instance& instance, const char* verb);

  World& world_;
  Transcript& transcript_;
  std::deque<Instance> history_;
  std::map<std::string, Instance*> running_;  // By container id.
  io::Instant last_change_;
  size_t changes_ = 0;
  std::vector<std::function<void()>> unwatch_;
};

}  // namespace quorate::sim::stack

#endif  // QUORATE_SIM_CLUSTER_STACK_INSTANCES_H_
