// Works out how room for one task could be made on an agent. It changes
// nothing, and its results are valid until the cluster changes.

#ifndef QUORATE_CORE_MASTER_OFFERS_ROOM_PLANNER_H_
#define QUORATE_CORE_MASTER_OFFERS_ROOM_PLANNER_H_

#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "core/master/offers/quota_room.h"

namespace quorate::master {

// What a batch framework has reported about its tasks.
struct BatchTasks {
  std::map<std::string, size_t> preemptible;  // With each one's position.
  std::set<std::string> giving_way;
  // The tasks whose end a hold has awaited in vain. The master records these.
  std::set<std::string> outlasting;
};
// By id, for every connected batch framework.
using BatchFrameworks = std::map<std::string, BatchTasks>;

struct RoomNeed {
  std::string role;
  RoomSize size = {};
  bool may_preempt = false;
};

struct RoomPlan {
  const Agent* agent = nullptr;
  // The room depends on tasks that must end by themselves.
  bool collects = false;
  // Room must also be made within the quota of the role.
  bool needs_quota = false;
  // That room is still being collected. The agent stays open meanwhile, so that
  // a team's full quota costs the other teams nothing.
  bool awaits_quota = false;
  std::vector<const Task*> ending;   // All tasks whose resources it counts on.
  std::vector<const Task*> victims;  // Those of them that must be preempted.
  double cost = 0;  // Orders plans with the same number of victims.
  Resources room;   // What the role could then use on the agent.
};

class RoomPlanner {
 public:
  // The arguments outlive the planner.
  RoomPlanner(const Cluster& cluster, const QuotaRoom& quotas,
              const BatchFrameworks& batch, const RoomNeed& need);

  // `promised` is the room that others get first on this agent.
  std::optional<RoomPlan> Plan(const Agent& agent, const RoomSize& promised);

  // Says what is in the task's way on the agents that Plan has seen. Empty if
  // that is neither room nor a quota. It names no task, because other teams
  // read it.
  std::string Explain() const;
  // The number of agents and tasks that have been looked at.
  size_t work() const { return work_; }
  // Whether some plan has failed only because of outlasting tasks.
  bool met_outlasting() const { return met_outlasting_; }

 private:
  struct Occupant {
    const Task* task;
    RoomSize size;
  };

  Resources Usable(const Resources& resources) const;
  Resources FreeOn(const Agent& agent) const;
  std::vector<Occupant> OccupantsOf(const Agent& agent);
  // Extends `plan` so that it covers `shortage`.
  std::optional<RoomPlan> Cover(RoomSize shortage,
                                const std::vector<Occupant>& occupants,
                                RoomPlan plan);
  std::optional<RoomPlan> PlanWithinQuota();
  std::string DescribeHolders() const;

  const Cluster& cluster_;
  const QuotaRoom& quotas_;
  const BatchFrameworks& batch_;
  const RoomNeed& need_;
  const std::string top_role_;
  size_t work_ = 0;
  bool met_outlasting_ = false;
  const std::optional<RoomPlan> quota_plan_;

  RoomSize largest_ = {};  // The most that any agent has of each resource.
  // Among the agents that are large enough, the one that lacks the least.
  const Agent* nearest_ = nullptr;
  RoomSize nearest_shortage_ = {};
  std::string rival_;
};

}  // namespace quorate::master

#endif  // QUORATE_CORE_MASTER_OFFERS_ROOM_PLANNER_H_
