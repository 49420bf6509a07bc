// Random changes of a few apps, pods and a group through any Marathon instance,
// while random faults hit Marathon, its store, the masters and the agents.

#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/substitute.h"
#include "scenarios/marathon/faults/checked_marathon.h"
#include "scenarios/scenario.h"
#include "sim/cluster/stack/operator.h"
#include "sim/swarms/frameworks/framework_host_swarm.h"
#include "sim/swarms/frameworks/operator_work.h"

namespace quorate::scenarios {
namespace {

constexpr char kSwarmImage[] = "registry.test/app:1";

sim::Plan DrawPlan(uint64_t seed) {
  using Kind = sim::Plan::Kind;
  const auto random = io::SeededRandom(seed).Split("marathon plan");
  sim::Plan plan = sim::DrawFrameworkHostPlan(*random, /*max_agents=*/4);
  plan.Add({"apps", Kind::kSize, 1 + random->Below(4), 1, 100});
  plan.Add({"most-instances", Kind::kSize, 1 + random->Below(6), 1, 100});
  plan.Add({"deploy", Kind::kWork, 50 + random->Below(300), 0, 100000});
  for (const char* work : {"scale", "restart-app", "delete-app", "kill-task",
                           "roll-back", "bad-deploy"}) {
    const uint64_t rate = 1 + random->Below(100);
    plan.Add({work, Kind::kWork, random->Below(2) == 0 ? rate : 0, 0, 100000});
  }
  for (const char* option : {"force", "constraints", "health-checks"}) {
    plan.Add({option, Kind::kOption, random->Below(2), 0, 1});
  }
  for (const char* option : {"residents", "haproxy"}) {
    plan.Add({option, Kind::kOption, random->Below(2), 0, 1});
  }
  for (const char* work :
       {"wipe-task", "maintenance", "drain", "restart-haproxy"}) {
    const uint64_t rate = 1 + random->Below(60);
    plan.Add({work, Kind::kWork, random->Below(3) == 0 ? rate : 0, 0, 100000});
  }
  // Bit i makes app i a pod.
  const uint64_t pods = random->Below(16);
  plan.Add({"pods", Kind::kOption, random->Below(2) == 0 ? pods : 0, 0, 15});
  plan.Add({"http-probes", Kind::kOption, random->Below(2), 0, 1});
  for (const char* work : {"deploy-group", "leader-pause"}) {
    const uint64_t rate = 1 + random->Below(100);
    plan.Add({work, Kind::kWork, random->Below(2) == 0 ? rate : 0, 0, 100000});
  }
  sim::DrawOperatorWork(*random, plan);
  plan.Add({"images", Kind::kOption, random->Below(2), 0, 1});
  for (const char* option : {"verify", "canaries"}) {
    plan.Add({option, Kind::kOption, random->Below(2), 0, 1});
  }
  for (const char* work : {"promote", "move", "rebalance"}) {
    const uint64_t rate = 1 + random->Below(60);
    plan.Add({work, Kind::kWork, random->Below(2) == 0 ? rate : 0, 0, 100000});
  }
  plan.Add({"resize", Kind::kOption, random->Below(2), 0, 1});
  for (const char* work : {"restore-app", "purge-volumes"}) {
    const uint64_t rate = 1 + random->Below(100);
    plan.Add({work, Kind::kWork, random->Below(2) == 0 ? rate : 0, 0, 100000});
  }
  plan.Add({"suspicion", Kind::kOption, random->Below(2), 0, 1});
  return plan;
}

class MarathonSwarm {
 public:
  MarathonSwarm(sim::World& world, const sim::Plan& plan)
      : world_(world),
        plan_(plan),
        bed_(world, sim::HostsOf(plan),
             sim::GroupOf(plan, CheckedMarathon::kName),
             CheckedMarathon::Factory(plan.at("suspicion") != 0)),
        master_(bed_),
        swarm_(world, plan, bed_.cluster, bed_.marathon, master_.client),
        marathon_(bed_, master_.client) {}

  void Run() {
    bed_.remote.images[kSwarmImage].layers = {"base", "app"};
    if (plan_.at("residents") != 0 || plan_.at("images") != 0) {
      bed_.EnableProvisioning();
    }
    if (plan_.at("haproxy") != 0) AddHaproxy();
    AddChanges();
    AddGroupChanges();
    AddOtherRequests();
    AddOperations();
    AddRollouts();
    AddVolumeRequests();
    operators_.emplace(world_, swarm_);
    swarm_.InjectFaults();
    operators_->Heal();
    if (haproxy_ != nullptr) haproxy_->failure_chance = 0;
    EndOperations();
    RepairCrashingApps();
    EndRollouts();
    swarm_.cluster().AwaitSettled();
    CheckFailoverIsQuiet();
    CheckReservations();
  }

 private:
  template <typename T>
  static T OneOf(io::Random& random, const std::vector<T>& values) {
    return values[random.Below(values.size())];
  }

  std::string AppId(uint64_t number) const {
    const bool resident = number % 2 == 0 && plan_.at("residents") != 0;
    const bool pod = (plan_.at("pods") >> number % 4 & 1) != 0;
    return absl::StrCat(resident ? "/db" : "", pod ? "/pod" : "/app", number);
  }
  std::string AnyApp(io::Random& random) const {
    return AppId(random.Below(plan_.at("apps")));
  }
  const sim::FrameworkHostNode& Via(io::Random& random) {
    return swarm_.group().Any(random);
  }
  bool Force(io::Random& random) const {
    return random.Below(2) == 0 && plan_.at("force") != 0;
  }

  // No more than every constraint of DrawApp can place.
  int DrawInstances(const TestApp& app, io::Random& random) {
    uint64_t most = plan_.at("most-instances");
    const uint64_t agents = swarm_.cluster().agents().size();
    if (absl::StrContains(app.constraint, "UNIQUE")) most = agents;
    if (absl::StrContains(app.constraint, "MAX_PER")) most = 2 * agents;
    return static_cast<int>(random.Below(most + 1));
  }

  TestApp DrawApp(const std::string& id, io::Random& random) {
    const std::vector<sim::AgentNode*>& agents = swarm_.cluster().agents();
    const std::string constraint = OneOf<std::string>(
        random, {"", R"("UNIQUE")", R"("MAX_PER","2")", R"("CLUSTER")",
                 absl::StrCat(R"("GROUP_BY",")", agents.size(), "\""),
                 absl::StrCat(R"("IS",")", agents.back()->ip(), "\"")});
    TestApp app{.id = id, .revision = ++revisions_};
    app.minimum_health = OneOf<double>(random, {0, 0.5, 0.75, 1});
    app.over_capacity = OneOf<double>(random, {0, 0.25, 1});
    // A volume cannot follow a constraint that changes.
    if (plan_.at("constraints") != 0 && !app.resident())
      app.constraint = constraint;
    app.balanced = haproxy_ != nullptr;
    app.health_check = random.Below(2) == 0 && plan_.at("health-checks") != 0;
    app.inactive_after_seconds = OneOf<int>(random, {0, 20, 120});
    app.expunge_after_seconds =
        app.inactive_after_seconds + OneOf<int>(random, {0, 20, 120});
    app.instances = DrawInstances(app, random);
    app.probed = plan_.at("http-probes") != 0 && random.Below(2) == 0;
    if (plan_.at("images") != 0 && random.Below(2) == 0)
      app.image = kSwarmImage;
    app.verified = plan_.at("verify") != 0 && random.Below(2) == 0;
    if (plan_.at("canaries") != 0)
      app.canaries = OneOf<int>(random, {0, 1, 1, 2});
    if (app.canaries > 0) app.promote_seconds = OneOf<int>(random, {0, 10});
    if (plan_.at("resize") != 0) app.size = OneOf<int>(random, {1, 2, 3});
    return app;
  }

  void AddChanges() {
    swarm_.Recur("deploy", [this](io::Random& random) {
      const std::string id = AnyApp(random);
      const bool force = Force(random);
      requested_[id] = DrawApp(id, random);
      marathon_.Put(Via(random), requested_[id], force);
    });
    swarm_.Recur("bad-deploy", [this](io::Random& random) {
      TestApp app = DrawApp(AnyApp(random), random);
      app.crashes = true;
      const bool force = Force(random);
      marathon_.Put(Via(random), app, force);
    });
    swarm_.Recur("scale", [this](io::Random& random) {
      const auto app = requested_.find(AnyApp(random));
      if (app == requested_.end()) return;
      app->second.instances = DrawInstances(app->second, random);
      const bool force = Force(random);
      marathon_.Put(Via(random), app->second, force);
    });
    swarm_.Recur("delete-app", [this](io::Random& random) {
      const std::string id = AnyApp(random);
      const bool force = Force(random);
      marathon_.Delete(Via(random), id, force);
    });
  }

  // The group has no app, one, or a second one that depends on the first.
  void AddGroupChanges() {
    swarm_.Recur("deploy-group", [this](io::Random& random) {
      std::vector<TestApp> apps = {DrawApp("/shop/cache", random),
                                   DrawApp("/shop/web", random)};
      apps[1].dependency = apps[0].id;
      apps.resize(OneOf<size_t>(random, {0, 1, 2, 2, 2}));
      const bool force = Force(random);
      marathon_.PutGroup(Via(random), "/shop", apps, force);
    });
  }

  void KillAnyTask(io::Random& random, bool wipe) {
    auto tasks = bed_.instances.Running(AnyApp(random));
    if (tasks.empty()) return;
    std::ranges::sort(tasks, {}, [](const Task* each) {
      return each->host->name() + "/" + each->spec.id;
    });
    const Task& task = *OneOf(random, tasks);
    marathon_.KillTask(Via(random), task, wipe);
  }

  void AddOtherRequests() {
    const auto ignore = [](const http::Response&) {};
    swarm_.Recur("restart-app", [=, this](io::Random& random) {
      const std::string target = "/v2/apps" + AnyApp(random) + "/restart";
      swarm_.client().Send(Via(random).address(), "POST", target, "", ignore);
    });
    swarm_.Recur("kill-task", [this](io::Random& random) {
      KillAnyTask(random, /*wipe=*/false);
    });
    swarm_.Recur("roll-back", [=, this](io::Random& random) {
      const marathon::State* state = marathon_.state();
      if (state == nullptr || state->deployments.empty()) return;
      const std::string target =
          absl::StrCat("/v2/deployments/", state->deployments.begin()->first,
                       Force(random) ? "?force=true" : "");
      swarm_.client().Send(Via(random).address(), "DELETE", target, "", ignore);
    });
  }

  void AddHaproxy() {
    haproxy_ = &marathon_.AddHaproxy();
    haproxy_->failure_chance = 0.05;
    swarm_.Recur("restart-haproxy", [this](io::Random& random) {
      random.Below(2) == 0 ? haproxy_->Kill() : haproxy_->LosePower();
      haproxy_->Restart();
    });
  }

  void AddOperations() {
    swarm_.Recur("leader-pause", [this](io::Random& random) {
      sim::FrameworkHostNode* leader = swarm_.group().Leader();
      if (leader == nullptr || leader->paused()) return;
      leader->PauseFor(random.Between(100ms, 6s));
    });
    swarm_.Recur("wipe-task", [this](io::Random& random) {
      KillAnyTask(random, /*wipe=*/true);
    });
    swarm_.Recur("maintenance", [this](io::Random& random) {
      const sim::AgentNode* agent = OneOf(random, swarm_.cluster().agents());
      master_.ScheduleMaintenance(*agent, io::WallTime());
    });
    swarm_.Recur("drain", [this](io::Random& random) {
      sim::AgentNode& agent = *OneOf(random, swarm_.cluster().agents());
      random.Below(2) == 0 ? master_.Drain(agent) : master_.Reactivate(agent);
    });
  }

  void AddVolumeRequests() {
    swarm_.Recur("restore-app", [this](io::Random& random) {
      const std::string target =
          "/v2/quorate/volumes" + AnyApp(random) + "::restore";
      swarm_.client().Send(Via(random).address(), "POST", target, "",
                           [](const http::Response&) {});
    });
    swarm_.Recur("purge-volumes", [this](io::Random& random) {
      const std::string id = AnyApp(random);
      marathon_.Purge(Via(random), id);
    });
  }

  void AddRollouts() {
    const auto ignore = [](const http::Response&) {};
    swarm_.Recur("promote", [this](io::Random& random) {
      const std::string id = AnyApp(random);
      const bool force = Force(random);
      marathon_.Promote(Via(random), id, force);
    });
    swarm_.Recur("move", [=, this](io::Random& random) {
      const std::string target = "/v2/quorate/drains/" +
                                 OneOf(random, swarm_.cluster().agents())->id();
      const char* method = random.Below(3) == 0 ? "DELETE" : "PUT";
      swarm_.client().Send(Via(random).address(), method, target, "", ignore);
    });
    swarm_.Recur("rebalance", [=, this](io::Random& random) {
      std::vector<std::string> agents;
      for (sim::AgentNode* agent : swarm_.cluster().agents()) {
        agents.push_back(absl::Substitute(
            R"({"id":"$0","hostname":"$1","cpus":1,"mem":512})", agent->id(),
            agent->ip()));
      }
      swarm_.client().Send(
          Via(random).address(), "POST", "/v2/quorate/rebalance",
          absl::StrCat(R"({"agents":[)", absl::StrJoin(agents, ","), "]}"),
          ignore);
    });
  }

  // Cancels the moves, which may have nowhere to go, and promotes the canaries.
  // The rounds outlast any request that is still on its way.
  void EndRollouts() {
    if (plan_.at("canaries") + plan_.at("move") + plan_.at("rebalance") == 0)
      return;
    for (int round = 0; round < 6; ++round) {
      world_.RunFor(30s);
      const marathon::State* state = marathon_.state();
      if (state == nullptr) continue;
      const sim::FrameworkHostNode& leader = *swarm_.group().Leader();
      swarm_.client().Send(leader.address(), "DELETE", "/v2/quorate/rebalance",
                           "", [](const http::Response&) {});
      for (const auto& [id, workload] : state->workloads) {
        if (workload.canary) marathon_.Promote(leader, id, /*force=*/true);
      }
    }
  }

  // Repeats the requests, because a drain must finish before it can be ended.
  void EndOperations() {
    if (plan_.at("maintenance") == 0 && plan_.at("drain") == 0) return;
    for (int round = 0; round < 12; ++round) {
      master_.CancelMaintenance();
      for (sim::AgentNode* agent : swarm_.cluster().agents())
        master_.Reactivate(*agent);
      world_.RunFor(1min);
    }
  }

  // The agents have exactly the reservations that Marathon keeps.
  void CheckReservations() {
    sim::World& world = world_;
    const std::set<std::string> reserved = master_.ReservedInstances();
    REQUIRE_NOW(marathon_.state() != nullptr);
    std::set<std::string> kept;
    for (const auto& [id, reservation] : marathon_.state()->reservations) {
      if (reservation.goal != marathon::Reservation::Goal::kRelease)
        kept.insert(id);
    }
    EXPECT_NOW(reserved == kept);
  }

  // A rollback can restore a definition that crashes, and that app would never
  // settle. All deadlines have passed after the first wait.
  void RepairCrashingApps() {
    sim::World& world = world_;
    if (plan_.at("bad-deploy") == 0) return;
    world.RunFor(2min);
    const auto random = world.NewRandom("repair");
    for (uint64_t i = 0; i < plan_.at("apps"); ++i) {
      const std::string id = AppId(i);
      EXPECT_SOON(marathon_.state() != nullptr, 60s);
      const auto spec = marathon_.state()->catalog.FindSpec(id);
      if (!spec || !absl::EndsWith(sim::CommandOf(*spec), "exit 1")) continue;
      const auto outcome = marathon_.Put(swarm_.group().AwaitLeader(),
                                         DrawApp(id, *random), /*force=*/true);
      EXPECT_SOON(outcome->has_value(), 60s);
      EXPECT_NOW(*outcome == 200);
    }
  }

  // A new leader loads everything from the store, and has nothing to do.
  void CheckFailoverIsQuiet() {
    sim::World& world = world_;
    // Faults that have ended can still cost a task until all timeouts pass.
    world.RunFor(2min);
    swarm_.cluster().AwaitSettled();
    const size_t started = marathon_.started();
    swarm_.group().AwaitLeader().Kill();
    world.RunFor(30s);
    swarm_.cluster().AwaitSettled();
    EXPECT_NOW(marathon_.started() == started);
  }

  sim::World& world_;
  const sim::Plan& plan_;
  sim::stack::Testbed bed_;
  sim::stack::Operator master_;
  sim::FrameworkHostSwarm swarm_;
  CheckedMarathon marathon_;
  std::optional<sim::OperatorWork> operators_;
  sim::HaproxyNode* haproxy_ = nullptr;
  int revisions_ = 0;
  std::map<std::string, TestApp>
      requested_;  // The latest good one of each app.
};

const Registration marathon_swarm({"Swarm.Marathon", nullptr, DrawPlan,
                                   [](sim::World& world,
                                      const sim::Plan& plan) {
                                     MarathonSwarm(world, plan).Run();
                                   }});

}  // namespace
}  // namespace quorate::scenarios
