#include "sim/swarms/storage/storage_swarm.h"

#include <algorithm>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "io/random.h"
#include "sim/checkers/events/event_watcher.h"
#include "sim/swarms/acl_changes.h"
#include "sim/swarms/fault_injector.h"
#include "sim/swarms/node_faults.h"
#include "sim/swarms/storage/storage_cluster.h"

namespace quorate::sim {
namespace {

using std::chrono::seconds;
using Disk = StatefulNode::Disk;
using Volume = StatefulNode::Volume;

// All of them fit on one agent, at their largest size.
constexpr size_t kMaxVolumes = 12;

ClusterOptions OptionsOf(const Plan& plan) {
  const auto quorum = static_cast<int>(plan.at("quorum"));
  return {.masters = 2 * quorum - 1,
          .quorum = quorum,
          .agents = static_cast<int>(plan.at("agents")),
          .builtin_election = plan.at("builtin-election") != 0,
          .standby = plan.at("standby") != 0};
}

class StorageSwarm {
 public:
  StorageSwarm(World& world, const Plan& plan)
      : world_(world),
        plan_(plan),
        storage_(world, OptionsOf(plan)),
        events_(world, storage_.cluster().network(),
                [this] { return LeaderAddress(); }),
        injector_(world, storage_.cluster().network(), plan),
        acls_(storage_.cluster(), /*refuses_db=*/false) {}
  ~StorageSwarm() { *working_ = false; }

  void Run() {
    Cluster& cluster = storage_.cluster();
    for (StatefulNode* framework : storage_.frameworks()) {
      framework->reconciles = plan_.at("reconcile-operations") != 0;
    }
    SetThresholds(cluster, plan_);
    AddVictims();
    AddVolumeWork();
    AddOperatorWork();
    cluster.network().SetOptions(FaultInjector::NetworkOf(plan_));
    injector_.Begin();
    world_.RunFor(std::chrono::milliseconds(plan_.at("fault-phase-ms")));
    *working_ = false;
    cluster.network().SetOptions({});
    acls_.End();
    injector_.End();
    injector_.AwaitDisks();
    cluster.EndDisturbances();
    cluster.AwaitService();
    ReactivateAgents();
    // Every volume that is left must be usable.
    for (Volume* volume : Wanted()) volume->job = "test -e data";
    Await("each volume runs a job", [this] {
      return std::ranges::all_of(
          Wanted(), [](const Volume* volume) { return volume->job.empty(); });
    });
    storage_.AwaitSettled();
  }

 private:
  std::optional<io::Endpoint> LeaderAddress() {
    const MasterNode* leader = storage_.cluster().Leader();
    if (leader == nullptr) return std::nullopt;
    return leader->address();
  }

  void AddVictims() {
    Cluster& cluster = storage_.cluster();
    std::vector<Node*> nodes;
    const auto add = [&](Node* node) {
      nodes.push_back(node);
      injector_.Add({.host = node,
                     .process = [node] { return node->process(); },
                     .start = [node] { node->Restart(); }});
    };
    std::ranges::for_each(cluster.masters(), add);
    std::ranges::for_each(cluster.agents(), add);
    std::ranges::for_each(storage_.frameworks(), add);
    AddCrashLoops(injector_, nodes);
    for (Host* server : cluster.zookeepers()) {
      injector_.Add({.host = server, .start = [server] { server->Boot(); }});
    }
  }

  void AddVolumeWork() {
    Recurring("create-volume", [this](io::Random& random) { Create(random); });
    OnAnyVolume("run-job", [](Volume& volume, io::Random& random) {
      const bool ignores_term = random.Below(3) == 0;
      volume.job = absl::StrCat(ignores_term ? "trap '' TERM; " : "",
                                "touch data/file; sleep ", random.Below(40));
      volume.grace_period = seconds(random.Below(60));
      volume.greedy = random.Below(4) == 0;
    });
    OnAnyVolume("resize-volume", [](Volume& volume, io::Random& random) {
      volume.megabytes = static_cast<double>(50 + random.Below(200));
    });
    OnAnyVolume("destroy-volume",
                [](Volume& volume, io::Random&) { volume.wanted = false; });
    // Few other crashes fall between the record of a DESTROY and its deletion.
    OnAnyVolume("destroy-and-crash", [](Volume& volume, io::Random& random) {
      volume.wanted = false;
      volume.agent->DieAtDiskCall(1 + random.Below(12), /*power=*/false);
    });
  }

  void Create(io::Random& random) {
    AgentNode& agent = AnyAgent(random);
    StatefulNode& framework = *storage_.frameworks()[random.Below(2)];
    const auto disk = static_cast<Disk>(random.Below(3));
    const bool with_job = random.Below(2) == 0;
    const std::vector<Volume*> wanted = Wanted();
    const auto takes_disk = [&](const Volume* other) {
      return disk == Disk::kMount && other->disk == disk &&
             other->agent == &agent;
    };
    if (wanted.size() >= kMaxVolumes || std::ranges::any_of(wanted, takes_disk))
      return;
    Volume& volume = framework.Want(absl::StrCat("v", created_++), agent, disk);
    if (with_job) volume.job = "touch data/file; sleep 5";
  }

  void AddOperatorWork() {
    OperatorClient& client = storage_.operator_client();
    Recurring("drain", [this, &client](io::Random& random) {
      AgentNode& agent = AnyAgent(random);
      const uint64_t grace = random.Below(20);
      grace == 0 ? client.Deactivate(agent)
                 : client.Drain(agent, seconds(grace - 1));
    });
    Recurring("acl-change",
              [this](io::Random& random) { acls_.Change(random); });
    Recurring("reactivate", [this, &client](io::Random& random) {
      client.Reactivate(AnyAgent(random));
    });
    Recurring("operator-reserve", [this, &client](io::Random& random) {
      AgentNode& agent = AnyAgent(random);
      // Small, so that enough cpus always remain for the jobs.
      constexpr double kCpus = 0.001;
      random.Below(2) == 0 ? client.ReserveCpus(agent, kCpus)
                           : client.UnreserveCpus(agent, kCpus);
    });
  }

  void ReactivateAgents() {
    OperatorClient& client = storage_.operator_client();
    Await("the operator's calls are answered",
          [&client] { return client.idle(); });
    for (AgentNode* agent : storage_.cluster().agents()) {
      // A leader that steps down meanwhile answers with an error of its own.
      OperatorClient::Answer answer;
      do {
        Await(agent->name() + " is drained", [this, agent] {
          return storage_.cluster().Leader() != nullptr &&
                 storage_.DrainState(*agent) != mesos::v1::DRAINING;
        });
        answer = client.Reactivate(*agent);
        Await(agent->name() + " is reactivated", [&] {
          return *answer >= 500 ||
                 (*answer != 0 && !storage_.DrainState(*agent).has_value());
        });
      } while (*answer >= 500 && !world_.failure());
    }
  }

  void Await(const std::string& what, const std::function<bool()>& condition) {
    if (world_.RunUntil(condition, Cluster::kSettleBound)) return;
    world_.FailStuck("not in time after healing: " + what);
  }

  void Recurring(const char* knob, std::function<void(io::Random&)> event) {
    Recur(world_, plan_.at(knob), world_.NewRandom(absl::StrCat("work ", knob)),
          working_, std::move(event));
  }

  void OnAnyVolume(const char* knob, void (*change)(Volume&, io::Random&)) {
    Recurring(knob, [this, change](io::Random& random) {
      const std::vector<Volume*> wanted = Wanted();
      if (!wanted.empty()) change(*wanted[random.Below(wanted.size())], random);
    });
  }

  AgentNode& AnyAgent(io::Random& random) {
    return storage_.agent(random.Below(storage_.cluster().agents().size()));
  }

  std::vector<Volume*> Wanted() {
    std::vector<Volume*> wanted;
    for (StatefulNode* framework : storage_.frameworks()) {
      for (auto& [id, volume] : framework->volumes()) {
        if (volume.wanted) wanted.push_back(&volume);
      }
    }
    return wanted;
  }

  World& world_;
  const Plan& plan_;
  StorageCluster storage_;
  EventWatcher events_;
  FaultInjector injector_;
  AclChanges acls_;
  int created_ = 0;
  const std::shared_ptr<bool> working_ = std::make_shared<bool>(true);
};

}  // namespace

Plan DrawStoragePlan(uint64_t seed) {
  using Kind = Plan::Kind;
  auto random = io::SeededRandom(seed).Split("storage plan");
  Plan plan;
  plan.Add({"quorum", Kind::kSize, 1 + random->Below(2), 1, 3});
  plan.Add({"agents", Kind::kSize, 1 + random->Below(3), 1, 100});
  plan.Add({"fault-phase-ms", Kind::kTime, 20000 + random->Below(160000), 0,
            3600000});
  plan.Add({"builtin-election", Kind::kOption, random->Below(2), 0, 1});
  plan.Add({"standby", Kind::kOption, random->Below(2), 0, 1});
  plan.Add({"create-volume", Kind::kWork, 50 + random->Below(500), 0, 10000});
  plan.Add({"run-job", Kind::kWork, random->Below(600), 0, 10000});
  plan.Add({"resize-volume", Kind::kWork, random->Below(200), 0, 10000});
  plan.Add({"destroy-volume", Kind::kWork, random->Below(200), 0, 10000});
  plan.Add({"operator-reserve", Kind::kWork, random->Below(200), 0, 10000});
  const uint64_t drains = random->Below(60);
  plan.Add(
      {"drain", Kind::kWork, random->Below(3) == 0 ? 0 : drains, 0, 10000});
  plan.Add({"reactivate", Kind::kWork, random->Below(300), 0, 10000});
  FaultInjector::Draw(*random, plan);
  FaultInjector::DrawRestarts(*random, plan);
  plan.Add({"reconcile-operations", Kind::kOption, random->Below(2), 0, 1});
  const uint64_t changes = 1 + random->Below(80);
  plan.Add({"acl-change", Kind::kWork, random->Below(3) == 0 ? changes : 0, 0,
            10000});
  DrawRecoveryKnobs(*random, plan);
  plan.Add({"destroy-and-crash", Kind::kWork, random->Below(100), 0, 10000});
  return plan;
}

void RunStorageSwarm(World& world, const Plan& plan) {
  StorageSwarm(world, plan).Run();
}

}  // namespace quorate::sim
