// An agent without containers. It speaks the agent's protocol with the master,
// and its tasks are timers: each starts, becomes healthy and ends on schedule.
//
// The real agent is not used because the programs of an exported cluster cannot
// run here: it would only pull invented images and probe invented processes, at
// many times the cost.

#ifndef QUORATE_SIM_SIMULATE_CLUSTER_STAND_IN_AGENT_H_
#define QUORATE_SIM_SIMULATE_CLUSTER_STAND_IN_AGENT_H_

#include <cstdint>
#include <list>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "core/coordination/election/election.h"
#include "core/protocol/link/link.h"
#include "sim/simulate/cluster/stand_in_volumes.h"
#include "sim/simulate/snapshot/snapshot.h"
#include "sim/world/machine.h"

namespace quorate::whatif {

class StandInAgent final : public sim::Program, private wire::Dialer::Listener {
 public:
  struct Schedule {
    std::string app;  // As in TaskSeed.
    io::Duration start{};
    io::Duration health{};            // After the start.
    std::optional<io::Duration> run;  // No value if it runs until it is killed.
    io::Duration readiness{};         // After the start.
  };

  class Observer {
   public:
    virtual ~Observer() = default;
    virtual Schedule ScheduleOf(const wire::AgentTask& task) = 0;
    // An instance has begun (+1) or ceased (-1) to serve.
    virtual void OnServing(const std::string& app, int change) = 0;
    // A task is killed, or lost with its agent.
    virtual void OnCutShort(const wire::AgentTask& task) = 0;
  };

  // A task with a kill policy uses its whole grace period instead.
  static constexpr io::Duration kStopTime = std::chrono::seconds(1);

  // `environment`, `frameworks` and `observer` outlive the agent.
  StandInAgent(
      io::Environment& environment, const AgentSeed& seed,
      const std::map<std::string, mesos::v1::FrameworkInfo>& frameworks,
      const election::MasterLocation& masters, Observer& observer);

  // Replaces the random wait before the first registration.
  void RegisterAfter(io::Duration delay);

  // Reports the end of all tasks to the observer, and not to the master.
  void NoteLoss();

  // Whether a probe of this agent's host, or of one of its tasks, passes.
  bool Serves(const io::Endpoint& target) const;
  // Whether a health check of `target` passes.
  bool IsHealthy(const io::Endpoint& target) const;

  bool registered() const { return registered_; }
  const Resources& total() const { return total_; }
  Resources Used() const;

 private:
  // The ids of the framework, and of the task or the executor.
  using Key = std::pair<std::string, std::string>;
  struct Task {
    wire::AgentTask listing;
    std::string address;
    Schedule schedule;
    bool healthy = false;
    bool serves = false;
    bool stopping = false;
    // The first one is in flight.
    std::list<mesos::v1::TaskStatus> unacknowledged;
    io::Timer timer;
  };

  bool Passes(const io::Endpoint& target, bool Task::* check) const;
  void OnLeader(const std::optional<mesos::v1::MasterInfo>& leader);
  void OnUp(const wire::Handshake& master) override;
  void OnDown(const absl::Status& reason) override;
  void OnMessage(absl::string_view payload) override;
  void Register();
  void Send(const wire::AgentMessage& message);

  Task& Add(wire::AgentTask listing, std::string address);
  void Restore(const TaskSeed& seed);
  void Launch(const wire::RunTask& run);
  void Start(Task& task);
  void OnHealthy(Task& task);
  void Serve(Task& task);
  void SetServing(Task& task, bool serves);
  void Kill(Task& task, bool for_drain);
  void End(Task& task, mesos::v1::TaskStatus status);
  void Apply(const wire::ApplyOperation& operation);
  void Reconcile(const wire::ReconcileTasks& request);

  mesos::v1::TaskStatus NewStatus(const Task& task, mesos::v1::TaskState state);
  void Report(Task& task, mesos::v1::TaskStatus status);
  void Forward(Task& task);
  void ForwardAll();
  void OnAcknowledged(const wire::StatusUpdateAcknowledgement& message);

  io::Environment& environment_;
  const std::map<std::string, mesos::v1::FrameworkInfo>& frameworks_;
  Observer& observer_;
  const mesos::v1::AgentInfo info_;
  const std::string ip_;
  Resources total_;
  std::map<Key, Task> tasks_;
  std::map<Key, wire::ReregisterAgent::Executor> executors_;
  uint64_t serial_;  // The number of the latest task.
  StandInVolumes volumes_;

  io::Instant first_registration_ = io::Instant::min();
  bool registered_ = false;
  std::string leader_ip_;
  std::unique_ptr<election::Detector> detector_;
  std::unique_ptr<wire::Dialer> dialer_;
  io::Timer retry_;
};

}  // namespace quorate::whatif

#endif  // QUORATE_SIM_SIMULATE_CLUSTER_STAND_IN_AGENT_H_
