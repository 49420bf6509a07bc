// A framework of the simulated world, over core/scheduler's driver.
//
//   framework.Launch("t", "sleep 60");
//   world.RunUntil([&] { return framework.Reached("t", "TASK_RUNNING"); },
//   30s);
//
// The framework launches each requested task on the first sufficient offer,
// acknowledges every update, and reconciles after subscribing and periodically.
// Its state survives its process, as if it were in a database.
//
//   framework.Misbehave({.reconnect = 0.1});   // and {} to stop

#ifndef QUORATE_SIM_CLUSTER_WORKLOADS_FRAMEWORK_H_
#define QUORATE_SIM_CLUSTER_WORKLOADS_FRAMEWORK_H_

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "core/protocol/api/media.h"
#include "sim/checkers/cluster/task_truth.h"
#include "sim/cluster/nodes/node.h"

namespace quorate::sim {

struct FrameworkOptions {
  std::string role = "*";
  std::string task = "cpus:0.1;mem:32";  // The resources of each task.
  // If not empty, tasks run only on agents with these --attributes.
  std::string attributes;
  // How long a master waits for the framework to reconnect.
  io::Duration failover_timeout = std::chrono::hours(1);
  // The filter for declined offers. It is shorter than the default of 5 s, so
  // that more happens in a run.
  double refuse_seconds = 1;
  // Whether to suppress offers while there is nothing to launch.
  bool suppresses = false;
  // Whether tasks run in one custom executor per agent (thread_executor.h)
  // instead of in command executors.
  bool has_executor = false;
  api::MediaType media = api::MediaType::kProtobuf;
  // As in scheduler::DriverOptions.
  std::function<std::string()> authorization = nullptr;
  // Whether the scheduler, and the custom executor, use v0 drivers.
  struct {
    bool scheduler = false;
    bool executor = false;
  } v0;
};

// The probabilities per second of a framework's misbehaviour. Each counts as
// its Fault when the cluster has answered it. Reconnections and
// acknowledgements have no answer, and count when they are sent.
struct FrameworkFaults {
  // Leaves its stream and subscribes again, up to ten times in a row.
  double reconnect = 0;
  // Subscribes a second time with its id, while the first stream is there.
  double subscribe_twice = 0;
  // Launches on an offer that it has used, declined or lost before.
  double stale_accept = 0;
  // Acknowledges an update that was never sent.
  double unknown_acknowledge = 0;
  // Sends `flood_calls` calls at once on a separate connection.
  double flood = 0;
  int flood_calls = 10'000;
  // Stops reading its stream for up to `slow_for`.
  double slow = 0;
  io::Duration slow_for = std::chrono::seconds(20);
  // Reuses the id of a task that has ended, or launches one id twice at once.
  double reuse_id = 0;

  bool any() const {
    return reconnect > 0 || subscribe_twice > 0 || stale_accept > 0 ||
           unknown_acknowledge > 0 || flood > 0 || slow > 0 || reuse_id > 0;
  }
};

class FrameworkNode final : public Node {
 public:
  // `truth` outlives the node.
  FrameworkNode(World& world, Network& network, Ensemble& ensemble,
                std::string name, std::string ip,
                election::MasterLocation masters, FrameworkOptions options,
                TaskTruth& truth);
  ~FrameworkNode() override;

  // May be called at any time, but only once for each task id.
  void Launch(const std::string& task_id, const std::string& command);
  // Restricts later launches to the agent with this IP. "" allows any agent.
  void LaunchOnlyOn(std::string ip) { only_on_ = std::move(ip); }
  void KillTask(const std::string& task_id);
  // Tears the framework down and subscribes as a new framework.
  void TearDown();
  // Whether Launch was called for this task.
  bool Knows(const std::string& task_id) const {
    return tasks_.count(task_id) != 0;
  }

  // Sets where the framework looks for the leader from its next start.
  void LookFor(election::MasterLocation masters) {
    masters_ = std::move(masters);
  }

  // Enables `faults` from now on, across restarts.
  void Misbehave(const FrameworkFaults& faults);
  // Each of these injects one fault now, if the framework is subscribed.
  void Reconnect(int times);
  void SubscribeTwice();
  void AcceptStale();
  void AcknowledgeUnknown();
  // Sends `calls` calls, each of which asks for `events` events.
  void Flood(int calls, int events = 1);
  void ReadNothingFor(io::Duration time);
  // Returns false if no task has ended yet, so that no id can be reused.
  bool ReuseId();
  // Makes the next launch contain the same task twice.
  void LaunchNextTwice() { launch_twice_ = true; }

  bool subscribed();
  // Empty before the first subscription, and after its removal.
  const std::string& id() const { return id_; }
  int subscriptions() const { return subscriptions_; }
  // The permanent errors that masters have sent.
  const std::vector<std::string>& errors() const { return errors_; }
  // The numbers of flood calls that were answered and accepted.
  int flood_answers() const { return flood_answers_; }
  int flood_accepted() const { return flood_accepted_; }
  bool reads_nothing();

  // Returns the states that were received for a task, without duplicate
  // updates.
  const std::vector<std::string>& States(const std::string& task_id) const;
  bool Reached(const std::string& task_id, const std::string& state) const;
  // Whether Launch was called for this task.
  bool Has(const std::string& task_id) const {
    return tasks_.count(task_id) > 0;
  }
  // Whether the framework was notified that the task has ended or will never
  // run.
  bool Ended(const std::string& task_id) const;
  // Returns the number of tasks that wait for an offer.
  int Waiting() const;
  // Returns the agent on which the task was launched, or "" before its launch.
  std::string AgentOf(const std::string& task_id) const;

  // A received status update. `uuid` is empty if a master generated it.
  // `on_word` gets each update once, and the references are valid only during
  // the call.
  struct Word {
    const std::string& agent_id;
    const std::string& task_id;
    const std::string& state;
    const std::string& uuid;
  };
  std::function<void(const Word& word)> on_word;

 private:
  class Running;
  class Twin;

  struct Task {
    std::string command;
    std::string agent_id;
    bool kill_wanted = false;
    bool ended_by_agent = false;
    bool reused = false;  // The id was reused, and the task has not run since.
    bool stale = false;   // Launched on an offer that was gone.
    int duplicates = 0;   // Launches that must be rejected.
    std::vector<std::string> states;
    std::set<std::string> seen;  // uuids of updates
  };

  ProgramFactory MakeFactory() override;
  // Runs the callback in the framework's process, if that is running.
  void Do(std::function<void(Running&)> deed);
  void OnRemoved();

  election::MasterLocation masters_;
  const FrameworkOptions options_;
  TaskTruth& truth_;
  const std::unique_ptr<io::Random> misdeeds_;
  FrameworkFaults faults_;
  std::string id_;
  int subscriptions_ = 0;
  std::vector<std::string> errors_;
  std::map<std::string, Task> tasks_;
  std::set<std::string> open_;     // The tasks that have not ended.
  std::set<std::string> waiting_;  // A superset of the tasks to launch.
  bool suppressed_ = false;        // Since its latest subscription.
  // The id and agent of each answered offer, the newest last.
  std::deque<std::pair<std::string, std::string>> old_offers_;
  int stale_ = 0;
  bool launch_twice_ = false;
  std::string only_on_;
  int flood_answers_ = 0;
  int flood_accepted_ = 0;
  io::Instant reads_again_;
};

}  // namespace quorate::sim

#endif  // QUORATE_SIM_CLUSTER_WORKLOADS_FRAMEWORK_H_
