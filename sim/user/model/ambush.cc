#include "sim/user/model/ambush.h"

#include <set>
#include <utility>

#include "core/master/state/cluster.h"
#include "sim/user/model/model.h"

namespace quorate::sim::stack::model {
namespace {

// An ambush whose moment has not come by then is called off.
constexpr io::Duration kTimeoutOfAmbush = 20s;
// A failover, and the launch after it.
constexpr io::Duration kTimeToResumeLaunch = 40s;

// Returns the ids of the tasks that have yet to start.
std::set<std::string> StagingTasks(Model& m) {
  std::set<std::string> ids;
  MasterNode* const leader = m.stack.product.cluster.Leader();
  if (leader == nullptr) return ids;
  for (const auto& [framework_id, framework] :
       leader->role()->cluster().frameworks()) {
    for (const auto& [task_id, task] : framework->tasks) {
      if (task.info.state() == mesos::v1::TASK_STAGING ||
          task.info.state() == mesos::v1::TASK_STARTING)
        ids.insert(task_id);
    }
  }
  return ids;
}

}  // namespace

void Ambush::Prepare(bool is_masters_work, int percent) {
  if (std::exchange(prepared_for_, m_.step_began()) == m_.step_began() ||
      m_.is_careful() || !m_.Has("ambush", percent))
    return;
  const auto random = m_.random().Split("plan of the ambush");
  plan_ = {.moment = static_cast<Moment>(random->Below(3)), .since = m_.now()};
  const io::Duration latest = random->Below(2) == 0 ? 3s : 14s;
  plan_->delay = random->Between(0s, latest);
  if (is_masters_work) plan_->moment = Moment::kTime;
  plan_->hits_master = plan_->moment == Moment::kTime;
  plan_->silence = random->Between(0s, 6s);
  plan_->slow_agents = random->Next();
  plan_->breaks_transfers = random->Below(2) == 0;
  if (is_alive_ != nullptr) return;
  is_alive_ = std::make_shared<bool>();
  m_.stack.world.AfterEachEvent([this, alive = std::weak_ptr(is_alive_)] {
    if (!alive.expired() && plan_) Watch();
  });
}

void Ambush::OnProcessEnded() {
  if (plan_ && plan_->moment == Moment::kProcessEnd) Trigger();
}

void Ambush::Watch() {
  if (m_.now() > plan_->since + kTimeoutOfAmbush) return plan_.reset();
  if (plan_->moment == Moment::kTime
          ? m_.now() >= plan_->since + plan_->delay
          : plan_->moment == Moment::kLaunch && !StagingTasks(m_).empty())
    Trigger();
}

void Ambush::Trigger() {
  m_.stack.world.After(0s, "an ambush", [this, plan = *plan_] {
    if (m_.checks.is_calm() && !m_.stack.faults.lasting() && !m_.is_careful())
      Strike(plan);
  });
  plan_.reset();
}

void Ambush::Strike(const Plan& plan) {
  Product& product = m_.stack.product;
  Node* const victim = plan.hits_master
                           ? static_cast<Node*>(product.cluster.Leader())
                           : product.marathon.Leader();
  if (victim == nullptr) return;
  AwaitLaunches();
  if (plan.hits_master) {
    m_.Restart(*victim);
    uint64_t bits = plan.slow_agents;
    for (AgentNode* agent : product.cluster.agents()) {
      if (((bits >>= 1) & 1) != 0) Silence(*agent, plan.silence);
    }
  } else {
    // What is sent to it meanwhile is lost.
    Silence(*victim, plan.silence + 1ms);
    m_.stack.world.After(plan.silence, "the end of an ambush", [this, victim] {
      if (!victim->paused() || !victim->running() ||
          m_.stack.faults.IsLost(*victim))
        return;
      AwaitLaunches();
      victim->Resume();
      m_.Restart(*victim);
    });
  }
  if (!plan.breaks_transfers || !m_.has_transfers || m_.data.fate) return;
  m_.Note("the tasks of transfers fail");
  m_.data.fate = [] { return TaskFate::kFails; };
  m_.Obstruct(Condition::kNoRepository, [this] { m_.data.fate = nullptr; });
}

void Ambush::Silence(Node& node, io::Duration time) {
  is_striking_ = true;
  m_.stack.faults.Stall(node, time);
  is_striking_ = false;
}

void Ambush::AwaitLaunches() {
  if (m_.IsObstructed()) return;
  m_.stack.world.After(
      kTimeToResumeLaunch, "the launches are due",
      [this, before = StagingTasks(m_), began = m_.now()] {
        if (!m_.checks.IsSoundSince(began) ||
            m_.IsObstructed({Condition::kNoRegistry, Condition::kNoSecret}))
          return;
        for (const std::string& task : StagingTasks(m_))
          m_.checks.Always("a launch goes on after a failover",
                           !before.contains(task), task);
      });
}

}  // namespace quorate::sim::stack::model
