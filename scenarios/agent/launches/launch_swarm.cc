// Swarm.Launches: one agent under a scripted master runs tasks with random
// features, while it crashes and its disk fails. README.md has the invariants.

#include <algorithm>
#include <memory>
#include <set>
#include <string>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "core/agent/command_tasks/stand_in_keeper.h"
#include "core/agent/networks/default_dns.h"
#include "core/agent/oci/gpu_step.h"
#include "core/security/auth/config.h"
#include "scenarios/agent/launches/agent_operator.h"
#include "scenarios/agent/launches/endings.h"
#include "scenarios/scenario.h"
#include "sim/swarms/plan/plan.h"

namespace quorate::scenarios {
namespace {

constexpr size_t kMaxSteadyTasks = 4;
constexpr io::Duration kCollectionDelay = 40s;

// Each of these knobs is also a trait of the rules.
constexpr const char* kAgentFlags[] = {
    "isolated", "cpu-quota", "bounded", "enforce-user", "default-dns",
    "gpus",     "additive",  "secured", "v0-drivers"};

sim::Plan DrawLaunchPlan(uint64_t seed) {
  using Kind = sim::Plan::Kind;
  const auto random = io::SeededRandom(seed).Split("launch plan");
  sim::Plan plan;
  plan.Add({"rounds", Kind::kSize, 3 + random->Below(5), 1, 30});
  plan.Add({"operations", Kind::kSize, 2 + random->Below(8), 0, 100});
  plan.Add(
      {"feature-percent", Kind::kStrength, 20 + random->Below(50), 0, 100});
  plan.Add({"refusal-percent", Kind::kStrength, random->Below(60), 0, 100});
  for (const char* knob : {"crash-percent", "reboot-percent", "restart-percent",
                           "disk-error-percent", "early-kill-percent"}) {
    const uint64_t percent = random->Below(70);
    plan.Add({knob, Kind::kStrength, random->Below(2) * percent, 0, 100});
  }
  for (const char* knob : kAgentFlags)
    plan.Add({knob, Kind::kOption, random->Below(2), 0, 1});
  return plan;
}

Traits TraitsOf(const sim::Plan& plan) {
  Traits traits;
  for (const char* knob : kAgentFlags) {
    if (plan.at(knob) > 0) traits.insert(knob);
  }
  return traits;
}

agent::IsolationOptions IsolationFor(const sim::Plan& plan) {
  const bool all = plan.at("isolated") > 0;
  agent::IsolationOptions options{.cpu = all,
                                  .memory = all,
                                  .pids = all,
                                  .disk = all,
                                  .pid_namespace = all,
                                  .ipc_namespace = all,
                                  .rlimits = all,
                                  .capabilities = all,
                                  .no_new_privileges = all,
                                  .cpu_quota = plan.at("cpu-quota") > 0,
                                  .enforce_disk_quota = all,
                                  .disk_watch_interval = 5s,
                                  .docker_cpu = true,
                                  .docker_memory = true};
  if (plan.at("bounded") > 0) {
    options.may_share_agent_pid_namespace = false;
    options.effective_capabilities = 0x1;    // CHOWN
    options.bounding_capabilities = 0x1021;  // And KILL and NET_ADMIN.
  }
  return options;
}

agent::ProvisioningOptions ProvisioningFor(const sim::Plan& plan) {
  agent::ProvisioningOptions options{.work_dir = "/work",
                                     .runtime_dir = "/run"};
  options.fetcher = {.cache_bytes = 50,
                     .stall_timeout = 10s,
                     .frameworks_home = "/frameworks"};
  options.images = {.docker_containerizer = true,
                    .default_registry = "registry.test",
                    .pull_timeout = 1min,
                    .gc_delay = kCollectionDelay,
                    .gc_interval = 10s};
  options.runtime.docker_enforce_task_user = plan.at("enforce-user") > 0;
  options.networks.cni_config_dir = "/cni";
  return options;
}

class LaunchSwarm {
 public:
  LaunchSwarm(sim::World& world, const sim::Plan& plan)
      : world_(world),
        plan_(plan),
        random_(world.NewRandom("launch swarm")),
        w_(world),
        host_(w_.agent_host),
        ledger_(w_, host_, TraitsOf(plan)),
        operator_(w_, host_, ledger_, *random_, plan.at("restart-percent")) {}

  // The agent's backends refer to `host_`.
  ~LaunchSwarm() {
    world_.EndScenario();
    w_.agent_host.TurnOff();
  }

  void Run() {
    Configure();
    w_.Begin();
    for (uint64_t i = 0; i < plan_.at("rounds") && !world_.failure(); ++i)
      RunRound();
    if (world_.failure()) return;
    Endings(w_, ledger_, operator_, *random_)
        .EndAllTasks(Draw("restart-percent"));
    if (world_.failure()) return;
    Audit();
    AwaitCollection();
  }

 private:
  bool Draw(const char* knob) { return random_->Below(100) < plan_.at(knob); }

  void Configure() {
    agent::AgentOptions& options = w_.options;
    options.isolation = IsolationFor(plan_);
    options.secrets_dir = "/secrets";
    options.attributes = "rack:a;slots:[1-5]";
    options.domain = host_.Read("/flags/domain");
    options.additive_reconfiguration = plan_.at("additive") > 0;
    options.executor_environment_variables = Facts{{"SITE", "test"}};
    options.v0.enabled = plan_.at("v0-drivers") > 0;
    options.gc_delay = kCollectionDelay;
    options.disk_watch_interval = 10s;
    options.long_journal_bytes = 8 << 10;
    if (plan_.at("secured") > 0) {
      options.security = std::make_shared<auth::Config>(auth::Config{
          .credentials = auth::Source{"admin secret\nguest secret"},
          .acls = auth::Source{host_.Read("/flags/acls")},
          .token_key = std::string(32, 'k'),
          .http_readonly = true,
          .http_readwrite = true});
    }
    agent::ProvisioningOptions steps = ProvisioningFor(plan_);
    if (plan_.at("default-dns") > 0)
      steps.networks.default_dns =
          agent::ParseDefaultDns(host_.Read("/flags/dns")).value();
    agent::AddProvisioningSteps(steps,
                                NewModelBackends(w_.agent_host, host_.record()),
                                &options.launch_steps);
    if (plan_.at("gpus") == 0) return;
    options.launch_steps.emplace_back([](io::Environment& environment) {
      return std::make_unique<agent::GpuStep>(
          environment,
          agent::GpuStep::Options{.files = {.directories = {"/cdi"}},
                                  .offered = 2,
                                  .state_dir = "/run/gpus"});
    });
  }

  void RunRound() {
    if (random_->Below(2) == 0) host_.MoveTag();
    const DrawOdds odds{plan_.at("feature-percent"),
                        plan_.at("refusal-percent")};
    std::vector<DrawnTask*> launched;
    for (uint64_t i = 2 + random_->Below(5); i > 0; --i)
      launched.push_back(&ledger_.Launch(*random_, odds, {}, {}));
    if (Draw("crash-percent")) Crash();
    const bool has_errors = Draw("disk-error-percent");
    if (has_errors) InjectDiskErrors();
    for (DrawnTask* task : launched) {
      if (!Draw("early-kill-percent") || task->ended) continue;
      world_.RunFor(random_->Between(0ms, 400ms));
      ledger_.Kill(*task);
    }
    ledger_.Settle();
    // What an error has left behind is removed at the next start.
    if (has_errors) operator_.Restart();
    for (uint64_t i = 0; i < plan_.at("operations") && !world_.failure(); ++i) {
      const std::vector<DrawnTask*> live = ledger_.Live();
      if (!live.empty()) operator_.Operate(*live[random_->Below(live.size())]);
    }
    const std::vector<DrawnTask*> live = ledger_.Live();
    for (size_t i = kMaxSteadyTasks; i < live.size(); ++i)
      ledger_.Kill(*live[i - kMaxSteadyTasks]);
    ledger_.Settle();
    Audit();
    if (Draw("restart-percent")) CompareAcrossRestart();
  }

  void Crash() {
    const bool loses_power = Draw("reboot-percent");
    if (random_->Below(2) == 0) {
      world_.RunFor(random_->Between(0ms, 1500ms));
    } else {
      w_.agent_process->DieAtDiskCall(1 + random_->Below(400), loses_power);
      world_.RunUntil([this] { return !w_.agent_process->alive(); }, 2s);
    }
    if (loses_power && w_.agent_host.has_power()) w_.agent_host.LosePower();
    operator_.Restart();
    ledger_.ForgetLostLaunches();
  }

  void InjectDiskErrors() {
    constexpr const char* kPlaces[] = {"/work/provisioner", "/run",
                                       "/work/fetcher", "/work/slaves", ""};
    ledger_.MarkStarting(&DrawnTask::saw_disk_errors);
    for (DrawnTask* task : ledger_.Live()) {
      if (!task->has_run) task->traits.insert("torn-output");
    }
    sim::DiskFaults faults{.under =
                               kPlaces[random_->Below(std::size(kPlaces))]};
    faults.read_fails = 0.2 * random_->Fraction();
    faults.write_fails = 0.05 * random_->Fraction();
    faults.sync_fails = faults.write_fails;
    w_.agent_host.files().SetFaults(faults);
    if (Draw("crash-percent")) {
      const io::Duration downtime = random_->Between(1ms, 500ms);
      operator_.StartAgain(downtime);
    }
    world_.RunFor(1500ms);
    w_.agent_host.files().EndFaults();
    if (w_.agent() == nullptr || !w_.agent()->registered()) operator_.Restart();
    if (!world_.failure()) ledger_.ForgetLostLaunches();
  }

  void Audit() {
    // A task that is killed early ends before a plugin that hangs has timed
    // out.
    for (int i = 0; i < 60 && !FindLeftover().empty(); ++i) world_.RunFor(3s);
    if (const std::string leftover = FindLeftover(); !leftover.empty())
      world_.Fail(leftover);
    world_.RunFor(1s);
    if (world_.failure()) return;
    std::string tasks;
    for (const DrawnTask* task : ledger_.Live()) {
      ChangeWords(tasks, task->id, true);

      AuditTask(*task);
    }

    const Facts state =
        operator_.Request(R"(POST /api/v1 {"type":"GET_STATE"})");
    std::string listed;
    for (const auto& [key, value] : state) {
      if (key.ends_with(".task_id.value") &&
          !absl::StrContains(key, "statuses") &&
          !absl::StrContains(key, "completed_tasks"))
        ChangeWords(listed, value, true);
    }
    if (listed != tasks)
      world_.Fail(absl::StrCat("the agent lists [", listed, "], but has [",
                               tasks, "]"));
  }

  void AuditTask(const DrawnTask& task) {
    if (ledger_.Observe(task)["running"] != "yes")
      ledger_.Fail(task, "does not run, but its end is not reported");
    if (host_.LayersOf(task.container).ends_with(' '))
      ledger_.Fail(task, "has lost a layer of its image");
    std::set<std::string> aliases;
    for (const DrawnTask* other : ledger_.Live()) {
      if (other != &task && task.traits.contains("gpu") &&
          other->traits.contains("gpu") &&
          task.variables.at("$GPU") == other->variables.at("$GPU"))
        ledger_.Fail(task, "has the GPU of " + other->id);
      if (task.traits.contains("blue") && other->traits.contains("alias"))
        aliases.insert(
            Expand("$IP $TASK-alias # network alias", other->variables));
    }
    const std::string hosts =
        host_.Read("/run/networks/" + task.container + "/hosts");
    std::set<std::string> lines = absl::StrSplit(hosts, '\n');
    std::erase_if(lines, [](const std::string& line) {
      return !line.ends_with("alias");
    });
    if (lines != aliases) ledger_.Fail(task, "has other aliases:\n" + hosts);
  }

  // Describes something that a container has left behind, or returns "".
  std::string FindLeftover() {
    std::string containers;
    for (const DrawnTask* task : ledger_.Live())
      ChangeWords(containers, task->container, true);
    std::string leftover;
    const auto check = [&](const std::string& place, absl::string_view id) {
      if (!absl::StrContains(containers, id.substr(0, id.find('.'))))
        leftover = absl::StrCat(place, " keeps the ended container ", id);
    };
    for (const auto& each : w_.agent_host.containers().Running()) {
      if (!agent::IsStandIn(each.id)) check("the kernel", each.id);
    }
    for (const auto& [id, exit] : w_.agent_host.containers().unreaped())
      check("the supervisor", id);
    for (const auto& [id, held] : w_.agent_host.containers().held())
      check(*held.begin(), id);
    for (const char* path :
         {"/work/provisioner/bundles", "/work/provisioner/networks",
          "/work/meta/nested", "/run/networks", "/run/secret-volumes",
          "/run/secret-configs", "/run/gpus"}) {
      const std::string names = host_.List(path);
      for (absl::string_view name :
           absl::StrSplit(names, ' ', absl::SkipEmpty()))
        check(path, name);
    }
    return leftover;
  }

  // What the API shows of the live tasks, except for what changes by itself.
  Facts LastingView() {
    Facts view;
    for (const char* request : {"GET /state", "GET /containers",
                                R"(POST /api/v1 {"type":"GET_STATE"})"})
      view.merge(operator_.Request(request));
    std::erase_if(view, [](const auto& fact) {
      const auto has = [&fact](const char* part) {
        return absl::StrContains(fact.first, part);
      };
      return !fact.first.starts_with("body.") ||
             std::ranges::any_of(
                 std::initializer_list<const char*>{
                     "completed_", "start_time", "statuses", "status_update",
                     "timestamp", "disk_used_bytes", "processes", "threads"},
                 has);
    });
    return view;
  }

  void CompareAcrossRestart() {
    const Facts before = LastingView();
    operator_.Restart();
    const std::string difference = DifferenceOf(before, LastingView());
    if (!difference.empty())
      world_.Fail("after a restart, the API" + difference);
    Audit();
  }

  void AwaitCollection() {
    // An image that was pulled ahead is held for a minute.
    world_.RunFor(1min + kCollectionDelay + 25s);
    for (const char* name :
         {"images", "layers", "blobs/sha256", "staging", "trash"}) {
      const std::string files =
          host_.List(absl::StrCat("/work/provisioner/store/", name));
      if (files.empty()) continue;
      world_.Fail(
          absl::StrCat("the image store keeps files in ", name, ": ", files));
    }
    const std::string parent =
        "/work/slaves/master-S0/frameworks/framework-1/executors/";
    const std::string tasks = host_.List(parent);
    for (absl::string_view task :
         absl::StrSplit(tasks, ' ', absl::SkipEmpty())) {
      const std::string runs = host_.List(absl::StrCat(parent, task, "/runs"));
      if (!runs.empty() && runs != "latest")
        world_.Fail(absl::StrCat("the sandbox of ", task, " is never deleted"));
    }
  }

  sim::World& world_;
  const sim::Plan& plan_;
  const std::unique_ptr<io::Random> random_;
  sim::ExecutorWorld w_;
  ModelHost host_;
  TaskLedger ledger_;
  AgentOperator operator_;
};

void RunLaunchSwarm(sim::World& world, const sim::Plan& plan) {
  LaunchSwarm(world, plan).Run();
}

const Registration launch_swarm({"Swarm.Launches", nullptr, DrawLaunchPlan,
                                 RunLaunchSwarm});

}  // namespace
}  // namespace quorate::scenarios
