#include "sim/cluster/kill_probe.h"

#include <chrono>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/master/state/cluster.h"
#include "core/protocol/api/task_state.h"

namespace quorate::sim {
namespace {

constexpr size_t kRunningTasks = 2;
// Tasks whose kill lapsed keep running, so their number needs a bound.
constexpr int kMaxLaunches = 8;
constexpr io::Duration kLaunchInterval = std::chrono::seconds(2);
constexpr io::Duration kLookInterval = std::chrono::milliseconds(20);

const master::Task* FindTask(MasterNode& master,
                             const std::string& framework_id,
                             const std::string& task_id) {
  const master::Framework* framework =
      master.role()->cluster().FindFramework(framework_id);
  if (framework == nullptr) return nullptr;
  const auto task = framework->tasks.find(task_id);
  return task == framework->tasks.end() ? nullptr : &task->second;
}

bool AgentIsConnected(MasterNode& master, const master::Task& task) {
  return master.role()->cluster().FindAgent(task.agent_id())->connected();
}

// The master handles calls in order, so its answer about this unknown task
// shows that it has read the kill that was sent just before.
std::string MarkerOf(const std::string& task_id) {
  return absl::StrCat("after-kill-of-", task_id);
}

}  // namespace

bool KillProbe::OnOffer(const mesos::v1::Offer& offer) {
  if (running_.size() >= kRunningTasks || launched_ == kMaxLaunches ||
      world().now() < next_launch_) {
    return false;
  }
  next_launch_ = world().now() + kLaunchInterval;
  Call call = Accept(offer.id().value());
  AddLaunch(absl::StrCat("victim", launched_++), offer.agent_id().value(),
            Resources::ParseText("cpus:0.01;mem:32").value(), "sleep 100000",
            &call);
  Send(std::move(call));
  return true;
}

void KillProbe::OnUpdate(const mesos::v1::TaskStatus& status) {
  const std::string& id = status.task_id().value();
  if (kill_ && kill_->phase == Kill::Phase::kSent &&
      id == MarkerOf(kill_->task_id)) {
    kill_->phase = Kill::Phase::kStored;
  } else if (status.state() != mesos::v1::TASK_RUNNING) {
    running_.erase(id);
  } else if (!kill_ || kill_->task_id != id) {
    running_.insert(id);
  }
}

void KillProbe::AfterEvent() {
  if (kill_) return Follow();
  if (world().now() < next_look_) return;
  next_look_ = world().now() + kLookInterval;
  KillIfDisconnected();
}

void KillProbe::KillIfDisconnected() {
  MasterNode* leader = running_.empty() ? nullptr : cluster().Leader();
  if (leader == nullptr) return;
  for (const std::string& id : running_) {
    const master::Task* task = FindTask(*leader, framework_id(), id);
    if (task == nullptr || AgentIsConnected(*leader, *task)) continue;
    kill_ = Kill{.task_id = id, .master = leader, .epoch = leader->epoch()};
    break;
  }
  if (!kill_) return;
  running_.erase(kill_->task_id);
  Call kill;
  kill.set_type(Call::KILL);
  kill.mutable_kill()->mutable_task_id()->set_value(kill_->task_id);
  Send(std::move(kill));
  Call marker;
  marker.set_type(Call::RECONCILE);
  marker.mutable_reconcile()->add_tasks()->mutable_task_id()->set_value(
      MarkerOf(kill_->task_id));
  Send(std::move(marker));
}

void KillProbe::Follow() {
  MasterNode& master = *kill_->master;
  if (!master.leads() || master.epoch() != kill_->epoch) {
    return Lapse("the leader changed");
  }
  const master::Task* task = FindTask(master, framework_id(), kill_->task_id);
  if (task == nullptr || api::IsTerminal(task->info.state())) {
    if (kill_->phase != Kill::Phase::kDue) return Lapse("the task was lost");
    ++kills_delivered_;
    world().Note(name(), "sees its kill take effect", uint64_t{0});
    return kill_.reset();
  }
  const bool connected = AgentIsConnected(master, *task);
  switch (kill_->phase) {
    case Kill::Phase::kSent:
      if (connected) Lapse("the agent returned first");
      break;
    case Kill::Phase::kStored:
      if (connected) kill_->phase = Kill::Phase::kDue;
      break;
    case Kill::Phase::kDue:
      if (!connected) Lapse("the agent disconnected again");
      break;
  }
}

void KillProbe::Lapse(const char* reason) {
  world().Tolerate(absl::StrCat("a single kill was not checked: ", reason));
  kill_.reset();
}

std::string KillProbe::Unsettled() {
  if (!kill_ || kill_->phase != Kill::Phase::kDue) return "";
  return absl::StrCat("the kill of ", kill_->task_id,
                      ", sent while its agent was away, has had no effect");
}

}  // namespace quorate::sim
