// The leading master's in-memory state: agents, frameworks, tasks, offers, and
// which framework holds which resources. This is only data and accounting; the
// behaviour is in agents.h, frameworks.h, tasks.h and offers.h.
//
// Resources of an agent are used by tasks that are not terminal and by
// executors, held in offers, or available.

#ifndef QUORATE_CORE_MASTER_STATE_CLUSTER_H_
#define QUORATE_CORE_MASTER_STATE_CLUSTER_H_

#include <array>
#include <cstdint>
#include <deque>
#include <functional>
#include <list>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "absl/strings/string_view.h"
#include "core/master/allocator/holdings.h"
#include "core/master/state/observer.h"
#include "core/master/state/packed_task.h"
#include "core/protocol/api/mesos.pb.h"
#include "core/protocol/api/task_state.h"
#include "core/protocol/wire/agent.pb.h"
#include "core/resources/resources.h"
#include "io/clock.h"
#include "io/network.h"

namespace mesos::v1::scheduler {
class OfferConstraints;
}

namespace quorate::wire {
class AgentMessage;
}

namespace quorate::master {

class Subscriber;

struct Agent;

// The connection to one registered agent.
class AgentPeer {
 public:
  AgentPeer() = default;
  AgentPeer(const AgentPeer&) = delete;
  AgentPeer& operator=(const AgentPeer&) = delete;
  // No agent may have this peer any more when it is destroyed.
  virtual ~AgentPeer();

  // A message that cannot be queued breaks the connection, so that the agent's
  // registration reconciles what it missed.
  virtual void Send(const wire::AgentMessage& message) = 0;
  // Whether the agent has proved to know the secret of a principal.
  virtual bool authenticated() const { return false; }

  // The agent whose peer this is, or null.
  Agent* agent() const { return agent_; }

 private:
  friend class Cluster;
  Agent* agent_ = nullptr;
};

struct Task {
  // The field `resources` is left empty to save memory. `state` is the newest
  // known state, and `status_update_state` that of the newest forwarded update.
  PackedTask info;
  Resources resources;  // Allocated to a role.
  std::string role;
  wire::Launch launch;
  // Unique within the TasksByAge that holds the task; 0 elsewhere.
  uint64_t serial = 0;

  // Writes the task as the operator API shows it.
  void ToProto(mesos::v1::Task* out) const;

  const std::string& id() const { return info.id(); }
  const std::string& framework_id() const { return info.framework(); }
  const std::string& agent_id() const { return info.agent(); }
};

// A list of completed or unreachable tasks, oldest first, with unique ids.
class TasksByAge {
 public:
  using const_iterator = std::list<Task>::const_iterator;

  TasksByAge() = default;
  TasksByAge(TasksByAge&&) = default;
  TasksByAge& operator=(TasksByAge&&) = default;

  // Appends the task, and removes any other with the same id. Then drops the
  // oldest tasks until at most `max` are left.
  void Add(Task task, size_t max);
  // Null when there is none.
  const Task* Find(absl::string_view id) const;
  std::optional<Task> Remove(absl::string_view id);

  const_iterator begin() const { return tasks_.begin(); }
  const_iterator end() const { return tasks_.end(); }
  const Task& front() const { return tasks_.front(); }
  size_t size() const { return tasks_.size(); }
  bool empty() const { return tasks_.empty(); }

 private:
  std::list<Task> tasks_;
  // The keys point into the tasks.
  absl::flat_hash_map<absl::string_view, std::list<Task>::iterator> by_id_;
  uint64_t last_serial_ = 0;
};

struct Executor {
  mesos::v1::ExecutorInfo info;
  Resources resources;  // Allocated to a role.
  std::string role;
};

struct Agent {
  std::string id;
  mesos::v1::AgentInfo info;
  io::Endpoint address;
  std::string version;
  std::vector<std::string> capabilities;
  std::string only_platform;  // See wire::ReregisterAgent.
  io::WallTime registered_time;
  std::optional<io::WallTime> reregistered_time;
  // Includes dynamic reservations and volumes, also those of pending
  // operations.
  Resources total;

  // Null when disconnected. Set by Cluster.
  AgentPeer* peer = nullptr;

  // Both maps are keyed by framework id. They hold only the executors that
  // frameworks define, not the command executors of tasks.
  std::map<std::string, std::set<std::string>> tasks;
  std::map<std::string, std::map<std::string, Executor>> executors;
  std::set<std::string> offers;
  // Kills that were asked for while the agent was disconnected, by framework
  // and task.
  std::map<std::string, std::map<std::string, mesos::v1::KillPolicy>> kills;

  int missed_pings = 0;
  bool awaits_pong = false;
  io::Timer ping_timer;
  io::Timer reregister_timer;

  bool connected() const { return peer != nullptr; }
  // "slave(1)@10.0.0.1:5051".
  std::string pid() const;

  // Maintained by Cluster, without allocation marks.
  Resources used;
  Resources offered;
  // Which frameworks and roles hold `used` and `offered`.
  allocator::Holdings held;
  // The value of Cluster::changes when these resources or their holders last
  // changed.
  uint64_t changed = 0;
  // The agent's position in the list that is ordered by `changed`.
  std::list<const Agent*>::iterator place;

  // By UUID: pending, or terminal and not yet acknowledged by the framework.
  std::map<std::string, mesos::v1::Operation> operations;

  // These mirror the registry. A deactivated agent is not offered; a draining
  // or drained agent is also deactivated.
  bool deactivated = false;
  std::optional<mesos::v1::DrainInfo> drain_info;
  std::optional<io::WallTime> drain_start_time;
  // Set if the agent's machine is in the maintenance schedule.
  std::optional<mesos::v1::Unavailability> unavailability;

  SharedId shared_id;  // Equal to `id`; set by Cluster.

  // AgentSuspicion maintains both. A suspected agent is not offered.
  int silent_rounds = 0;
  bool suspected = false;

  // Set while the agent reports that it has no space for launches.
  std::optional<wire::FullDisk> full_disk;

  // What the agent's last pong said, and how far its clock was ahead then.
  wire::HostCondition condition;
  io::Duration clock_offset{};
};

// An agent of the registry that has not registered with this master yet.
struct RecoveredAgent {
  mesos::v1::AgentInfo info;
  std::string address;  // Empty if the registry has no address.
  io::Timer timer;
};

struct Framework {
  std::string id;
  mesos::v1::FrameworkInfo info;  // Includes the id.
  std::set<std::string> suppressed_roles;
  // True if the framework is known from the registry or from agents, but has
  // not subscribed with this master yet.
  bool recovered = false;
  io::WallTime registered_time;
  std::optional<io::WallTime> reregistered_time;
  std::optional<io::WallTime> unregistered_time;

  // Null when disconnected.
  std::unique_ptr<Subscriber> subscriber;
  io::Timer failover_timer;

  std::map<std::string, Task> tasks;
  TasksByAge unreachable_tasks;
  TasksByAge completed_tasks;
  // The agents that, since the framework subscribed, have sent updates for
  // tasks that are not in `tasks`.
  std::set<std::string> agents_with_others;
  std::set<std::string> offers;

  // How many of `tasks` are in each state.
  std::array<uint32_t, mesos::v1::TaskState_ARRAYSIZE> task_counts{};
  // Null if the framework has no offer constraints.
  std::shared_ptr<const mesos::v1::scheduler::OfferConstraints>
      offer_constraints;
  std::map<std::string, mesos::v1::InverseOffer> inverse_offers;  // By id.
  SharedId shared_id;  // Equal to `id`; set by Cluster.
  // Set when a v0 driver aborts, and cleared when its subscription ends.
  bool deactivated = false;

  Framework();
  ~Framework();

  bool connected() const { return subscriber != nullptr; }
  bool active() const { return connected() && !deactivated; }
  bool Has(mesos::v1::FrameworkInfo::Capability::Type capability) const;
  // The roles for which the framework wants offers.
  std::vector<std::string> roles() const;
};

struct Offer {
  std::string id;
  std::string framework_id;
  std::string agent_id;
  std::string role;
  Resources resources;  // Without allocation marks.
  io::Timer timeout;

  // Returns `resources`, marked as allocated to `role`.
  Resources allocated() const;
};

using api::IsTerminal;

class Cluster {
 public:
  Cluster();
  ~Cluster();

  // Called whenever resources may have become available.
  void OnAvailable(std::function<void()> callback) {
    on_available_ = std::move(callback);
  }

  // An observer is removed before it is destroyed.
  void AddObserver(ClusterObserver* observer);
  void RemoveObserver(ClusterObserver* observer);
  // Cluster notifies observers of its own changes. Code that changes a field
  // directly calls this: Notify(&ClusterObserver::OnTaskUpdated, task).
  template <typename Method, typename... Arguments>
  void Notify(Method method, const Arguments&... arguments) {
    ++notifications_;
    for (ClusterObserver* observer : observers_) {
      (observer->*method)(arguments...);
    }
  }
  // Notifies observers, and makes the next allocation look at the agent.
  void NoteChange(Agent& agent);
  // Rises with every change that operators can see.
  uint64_t revision() const { return changes_ + notifications_; }

  const std::map<std::string, std::unique_ptr<Agent>>& agents() const {
    return agents_;
  }
  const std::map<std::string, std::unique_ptr<Framework>>& frameworks() const {
    return frameworks_;
  }
  const std::map<std::string, Offer>& offers() const { return offers_; }
  // Oldest first.
  const std::deque<std::unique_ptr<Framework>>& completed_frameworks() const {
    return completed_;
  }
  std::map<std::string, RecoveredAgent>& recovered_agents() {
    return recovered_;
  }
  const std::map<std::string, RecoveredAgent>& recovered_agents() const {
    return recovered_;
  }

  // Null when there is none.
  Agent* FindAgent(const std::string& id) const;
  Agent* FindAgentAt(const io::Endpoint& address) const;
  Framework* FindFramework(const std::string& id) const;
  const Framework* FindCompleted(const std::string& id) const;
  Offer* FindOffer(const std::string& id);

  Agent& AddAgent(std::unique_ptr<Agent> agent);
  // Requires that the agent has no tasks, no offers and no peer.
  void RemoveAgent(Agent& agent);
  void SetTotal(Agent& agent, Resources total);
  void SetAddress(Agent& agent, const io::Endpoint& address);
  // `peer` must not belong to another agent, and must stay alive while it is
  // set. Null marks the agent as disconnected.
  void SetPeer(Agent& agent, AgentPeer* peer);

  // Null marks the framework as disconnected. The caller is responsible for
  // closing the previous subscriber.
  void SetSubscriber(Framework& framework,
                     std::unique_ptr<Subscriber> subscriber);

  Framework& AddFramework(std::unique_ptr<Framework> framework);
  // Requires that the framework has no tasks and no offers. At most
  // `max_completed` completed frameworks are kept.
  void CompleteFramework(Framework& framework, size_t max_completed);
  // Adds a framework that ended under an earlier leader.
  void AddCompleted(std::unique_ptr<Framework> framework, size_t max_completed);

  // Requires that the task's framework and agent exist, and that its id is
  // unused.
  Task& AddTask(Task task);
  void SetTaskState(Task& task, mesos::v1::TaskState state);
  // Keeps at most `max_completed` completed tasks for the framework, and
  // replaces one with the same id.
  void CompleteTask(Framework& framework, Task& task, size_t max_completed);
  void MoveToUnreachable(Framework& framework, Task& task);
  void DropUnreachable(Framework& framework, const std::string& task_id);
  // Drops the unreachable tasks of an agent that was pruned from the registry.
  void ForgetUnreachable(const std::string& agent_id);
  void CompleteUnreachable(Framework& framework, const std::string& task_id,
                           mesos::v1::TaskState state, size_t max_completed);

  void AddExecutor(Agent& agent, const std::string& framework_id,
                   Executor executor);
  void RemoveExecutor(Agent& agent, const std::string& framework_id,
                      const std::string& executor_id);
  void RemoveExecutors(Agent& agent, const std::string& framework_id);

  Offer& AddOffer(Offer offer);
  void RemoveOffer(const std::string& id);

  // Returns the resources that can be offered now, or none if the agent reports
  // that it uses more than it has.
  static Resources Available(const Agent& agent);
  // These return the resources of one framework, marked with their roles.
  Resources UsedBy(const Framework& framework) const;
  Resources OfferedTo(const Framework& framework) const;
  // These return the resources on one agent, marked with their roles.
  Resources UsedOn(const Agent& agent) const;
  Resources OfferedOn(const Agent& agent) const;

  // Increases whenever the resources of an agent, their holders, or the set of
  // frameworks change.
  uint64_t changes() const { return changes_; }
  // Returns the agents whose resources, holders or connection have changed
  // since changes() had the given value. The most recently changed one is last.
  std::vector<const Agent*> ChangedSince(uint64_t changes) const;

  // Ends the process if the accounting is inconsistent.
  void CheckInvariants() const;

 private:
  void ForgetAddress(const Agent& agent);
  // Charges the resources of a non-terminal task or an executor to the agent.
  void Use(Agent& agent, const std::string& framework_id,
           const std::string& role, const Resources& resources);
  // Releases the resources of a task or executor that has just ended.
  void Free(Agent& agent, const std::string& framework_id,
            const std::string& role, const Resources& resources);
  // Calls visit(framework_id, role, resources) for each non-terminal task and
  // each executor.
  template <typename Visit>
  void VisitUses(const Agent& agent, const Visit& visit) const;
  void CheckSums(const Agent& agent) const;
  // Unlinks the task from its agent.
  void Detach(Framework& framework, const Task& task);

  std::map<std::string, std::unique_ptr<Agent>> agents_;
  // An index of `agents_` for fast lookups. The keys point into `agents_`.
  absl::flat_hash_map<absl::string_view, Agent*> agent_index_;
  std::map<io::Endpoint, Agent*> agents_by_address_;
  std::map<std::string, RecoveredAgent> recovered_;
  std::map<std::string, std::unique_ptr<Framework>> frameworks_;
  std::deque<std::unique_ptr<Framework>> completed_;
  std::map<std::string, Offer> offers_;
  std::function<void()> on_available_;
  uint64_t changes_ = 0;
  std::list<const Agent*> agents_by_change_;  // The latest last.
  std::vector<ClusterObserver*> observers_;
  uint64_t notifications_ = 0;
};

}  // namespace quorate::master

#endif  // QUORATE_CORE_MASTER_STATE_CLUSTER_H_
