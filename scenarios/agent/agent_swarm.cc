// Swarm.Agent: one agent with a small journal, whose process or machine crashes
// again and again, also during its recovery. The master is scripted.

#include <memory>
#include <string>

#include "absl/strings/str_cat.h"
#include "core/agent/command_tasks/stand_in_keeper.h"
#include "scenarios/agent/output_and_usage.h"
#include "scenarios/agent/task_outcomes.h"
#include "scenarios/scenario.h"
#include "sim/swarms/plan/plan.h"
#include "sim/tests/executor/executor_world.h"

namespace quorate::scenarios {
namespace {

constexpr char kSwarmExecutors[] =
    "/work/slaves/master-S0/frameworks/framework-1/executors";

sim::Plan DrawAgentPlan(uint64_t seed) {
  using Kind = sim::Plan::Kind;
  const auto random = io::SeededRandom(seed).Split("agent plan");
  sim::Plan plan;
  plan.Add({"rounds", Kind::kSize, 5 + random->Below(30), 1, 1000});
  plan.Add({"journal-kb", Kind::kOption, uint64_t{1} << random->Below(7), 1024,
            1024});
  plan.Add({"crashes-in-a-row", Kind::kSize, 1 + random->Below(4), 1, 100});
  for (const char* knob :
       {"power-loss-percent", "sync-error-percent", "disk-full-percent",
        "pause-percent", "stand-in-kill-percent", "unacknowledged-percent",
        "late-power-loss-percent"}) {
    const uint64_t percent = random->Below(50);
    plan.Add({knob, Kind::kStrength, random->Below(2) * percent, 0, 100});
  }
  plan.Add({"collect-sandboxes", Kind::kOption, random->Below(2), 0, 1});
  plan.Add(
      {"deposed-master-percent", Kind::kStrength, random->Below(20), 0, 100});
  return plan;
}

class AgentSwarm {
 public:
  AgentSwarm(sim::World& world, const sim::Plan& plan)
      : world_(world),
        plan_(plan),
        random_(world.NewRandom("agent swarm")),
        w_(world),
        outcomes_(w_) {}

  void Run() {
    w_.options.long_journal_bytes = plan_.at("journal-kb") << 10;
    const bool collects = plan_.at("collect-sandboxes") > 0;
    if (collects) w_.options.gc_delay = 10min;
    w_.Begin();
    for (uint64_t i = 0; i < plan_.at("rounds") && !world_.failure(); ++i)
      RunRound();
    w_.script.acknowledges = true;
    const auto is_idle = [this] {
      return w_.agent() != nullptr && w_.agent()->view().tasks.empty() &&
             w_.agent_host.containers().Running().empty() &&
             w_.agent_host.containers().unreaped().empty();
    };
    if (!world_.RunUntil(is_idle, 5min))
      world_.Fail("tasks or containers are left");
    outcomes_.Verify();
    if (collects) AwaitCollection();
    // `outcomes_` does not know the tasks that follow.
    w_.agent_host.containers().on_command = nullptr;
    w_.agent_host.containers().on_command_ended = nullptr;
    if (!world_.failure()) CheckMergedLogs(w_, *random_);
    if (!world_.failure()) CheckUsageHistory(w_);
  }

 private:
  bool Draw(const char* knob) { return random_->Below(100) < plan_.at(knob); }

  void AwaitCollection() {
    world_.RunFor(10min);
    const auto executors = w_.agent_host.files().Find(kSwarmExecutors, false);
    if (!executors.ok()) return;
    for (const auto& [name, node] : (*executors)->children) {
      const std::string sandbox =
          absl::StrCat(kSwarmExecutors, "/", name, "/runs/latest");
      if (w_.agent_host.files().Find(sandbox, true).ok())
        return world_.Fail(sandbox + " is never deleted");
    }
  }

  void RunRound() {
    w_.script.acknowledges = !Draw("unacknowledged-percent");
    Launch();
    world_.RunFor(2s);
    if (Draw("disk-full-percent")) FillDisk();
    if (Draw("pause-percent")) Pause();
    if (Draw("stand-in-kill-percent")) KillStandIn();
    if (random_->Below(2) == 0) {
      // By now a stand-in is ready, and has to enforce the time limits.
      world_.RunFor(random_->Between(2s, 10s));
      Restart(random_->Between(0s, 30s));
    } else {
      Launch();
      CrashAtDiskCall(60);
    }
    for (auto i = random_->Below(plan_.at("crashes-in-a-row")); i > 0; --i)
      CrashAtDiskCall(200);
    if (w_.AwaitRegistered() && plan_.at("deposed-master-percent") > 0 &&
        Draw("deposed-master-percent"))
      MeetDeposedMaster();
    if (w_.AwaitRegistered()) return;
    CheckExit();
    world_.Fail("the agent does not register");
  }

  void StartMaster(uint64_t epoch) {
    w_.master_process->Kill();
    w_.script.epoch = epoch;
    w_.StartMaster();
  }

  // The agent follows a new leader, restarts, and then finds only the old one.
  void MeetDeposedMaster() {
    const uint64_t former = w_.script.epoch;
    StartMaster(former + 1);
    if (!w_.RunUntil([&] {
          return w_.agent() != nullptr && w_.agent()->epoch() > former &&
                 w_.agent()->registered();
        }))
      return;
    StartMaster(former);
    outcomes_.OnUnattended(1s);
    Restart(0s);
    if (w_.RunUntil(
            [this] {
              return w_.agent() != nullptr && w_.agent()->registered();
            },
            5s))
      world_.Fail("the agent follows a deposed master after a restart");
    StartMaster(former + 1);
  }

  // A task ends well before its time limit, or not by itself.
  void Launch() {
    for (uint64_t i = random_->Below(4); i > 0; --i) {
      const std::string id = absl::StrCat("task", tasks_++);
      const uint64_t seconds = random_->Below(20);
      const uint64_t code = random_->Below(3);
      const io::Duration limit = std::chrono::seconds(seconds + 2);
      mesos::v1::TaskInfo task =
          sim::MakeTask(id, absl::StrCat("sleep ", code == 2 ? 100000 : seconds,
                                         "; exit ", code));
      task.mutable_max_completion_time()->set_nanoseconds(limit.count());
      outcomes_.OnLaunch(id, limit);
      w_.Run(task);
    }
  }

  void FillDisk() {
    Launch();
    outcomes_.OnFullDisk();
    world_.RunFor(random_->Between(0ms, 10ms));
    w_.agent_host.files().SetFull(true);
    world_.RunFor(random_->Between(0s, 30s));
    w_.agent_host.files().SetFull(false);
    world_.RunFor(7s);  // The agent takes launches again.
    if (!w_.agent_process->alive())
      world_.Fail("a full disk has ended the agent");
  }

  void Pause() {
    const io::Duration time = random_->Between(0s, 20s);
    outcomes_.OnUnattended(time);
    w_.agent_process->Pause();
    world_.RunFor(time);
    w_.agent_process->Resume();
  }

  void KillStandIn() {
    for (const auto& container : w_.agent_host.containers().Running()) {
      if (!agent::IsStandIn(container.id) || w_.agent() == nullptr) continue;
      w_.agent_process->containers().Destroy(container.id);
    }
  }

  // The crash may come before the agent has started a stand-in.
  void CrashAtDiskCall(uint64_t at_most) {
    const io::Duration downtime = random_->Between(0s, 3s);
    outcomes_.OnUnattended(downtime + 1s);
    const uint64_t call = 1 + random_->Below(at_most);
    if (Draw("sync-error-percent")) {
      w_.agent_host.files().failing_syncs = 1;
    } else {
      w_.agent_process->DieAtDiskCall(call, Draw("power-loss-percent"));
    }
    world_.RunUntil([this] { return !w_.agent_process->alive(); }, 1s);
    w_.agent_host.files().failing_syncs = 0;
    // This may tear what the dead agent has not synced.
    if (plan_.at("late-power-loss-percent") > 0 &&
        Draw("late-power-loss-percent") && w_.agent_host.has_power())
      w_.agent_host.LosePower();
    Restart(downtime);
  }

  void CheckExit() {
    const auto& ended = w_.agent_process->ended();
    if (!ended || ended->killed) return;
    if (ended->code == io::kExitDiskFailure &&
        plan_.at("sync-error-percent") > 0)
      return;
    world_.Fail("the agent has exited: " + ended->message);
  }

  void Restart(io::Duration downtime) {
    CheckExit();
    if (w_.agent_process->alive()) w_.agent_process->Kill();
    world_.RunFor(downtime + 1ms);
    if (!w_.agent_host.has_power()) {
      outcomes_.OnReboot();
      w_.options.boot_id = absl::StrCat("reboot-", w_.agent_host.outages());
      w_.agent_host.Boot();
    }
    w_.StartAgent();
  }

  sim::World& world_;
  const sim::Plan& plan_;
  const std::unique_ptr<io::Random> random_;
  sim::ExecutorWorld w_;
  TaskOutcomes outcomes_;
  int tasks_ = 0;
};

void RunAgentSwarm(sim::World& world, const sim::Plan& plan) {
  AgentSwarm(world, plan).Run();
}

const Registration agent_swarm({"Swarm.Agent", nullptr, DrawAgentPlan,
                                RunAgentSwarm});

}  // namespace
}  // namespace quorate::scenarios
