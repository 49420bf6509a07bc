// Under faults, every lookup finds the same cluster record, and a candidate
// leads only while it names itself (election_programs.cc). After healing, the
// swarm injects single faults, and checks the time that each may cost.

#include <algorithm>
#include <optional>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "sim/swarm/components/component_swarm.h"
#include "sim/swarm/components/election_programs.h"
#include "sim/swarm/components/swarms.h"
#include "sim/zookeeper/coordination.h"

namespace quorate::sim {
namespace {

// The time for round trips, a retry and a restart.
constexpr io::Duration kElectionSlack = 3s;

// Returns the servers' URL in one of the spellings that guides use.
std::string DrawZooKeeperUrl(const std::vector<Host*>& servers,
                             io::Random& random) {
  const std::string credentials = random.Below(2) == 0 ? "user:secret@" : "";
  const std::string port = random.Below(2) == 0 ? ":2181" : "";
  const std::string each_path = random.Below(2) == 0 ? "/mesos" : "";
  const std::string comma = random.Below(2) == 0 ? ", " : ",zk://";
  std::vector<std::string> items;
  for (const Host* server : servers)
    items.push_back(absl::StrCat(server->ip(), port, each_path));
  if (each_path.empty()) items.back() += "/mesos/";
  return absl::StrCat("zk://", credentials, absl::StrJoin(items, comma));
}

// Returns `url` with a typo in its port or its path. A master that accepted it
// would look for its cluster in another place.
std::string WithTypo(const std::string& url, io::Random& random) {
  constexpr const char* kTypos[] = {":0/",  ":21x/", ":70000/", ":/",
                                    "/../", "/./",   "//",      "/ "};
  const char* typo = kTypos[random.Below(std::size(kTypos))];
  return absl::StrReplaceAll(url, {{":2181/mesos", absl::StrCat(typo, "mesos")},
                                   {"/mesos", absl::StrCat(typo, "mesos")}});
}

class ElectionSwarm {
 public:
  ElectionSwarm(World& world, const Plan& plan)
      : world_(world),
        plan_(plan),
        random_(world.NewRandom("election")),
        run_{world},
        timeout_(std::chrono::milliseconds(plan.at("session-ms"))),
        swarm_(world, plan) {}

  void Run() {
    StartZooKeeper();
    if (world_.failure()) return;
    WriteOtherZnodes();
    // The masters may write only below their own path.
    if (plan_.at("read-only-root") != 0) ensemble_->Restrict("/", "admin:x");
    ensemble_->faults = {
        .max_lag = std::chrono::milliseconds(plan_.at("zookeeper-lag-ms")),
        .reply_lost =
            static_cast<double>(plan_.at("zookeeper-reply-lost")) / 1000};
    AddMembers("candidate", plan_.at("candidates"), true);
    AddMembers("watcher", plan_.at("watchers"), false);
    AddZooKeeperFaults();
    swarm_.RunFaults();
    ensemble_->faults = {};
    // Late replies arrive, and the sessions of earlier processes expire.
    world_.RunFor(30s + 2 * timeout_);
    AwaitOrder("the election recovers", kElectionSlack);
    for (int i = 0; i < 4 && !world_.failure(); ++i) InjectOneFault();
    CheckZnodes();
  }

 private:
  void StartZooKeeper() {
    std::vector<Host*> servers;
    for (uint64_t i = 0; i < plan_.at("zookeepers"); ++i) {
      ProgramHost& host = swarm_.AddHost(absl::StrCat("zookeeper", i));
      swarm_.AddVictim(host);
      servers.push_back(&host);
    }
    ensemble_.emplace(world_, servers);
    const std::string text = DrawZooKeeperUrl(servers, *random_);
    const auto url = election::ParseMasterUrl(text);
    if (!url.ok() || !url->zookeeper || url->zookeeper->path != "/mesos" ||
        url->zookeeper->servers.size() != servers.size() ||
        url->zookeeper->credentials.empty() != (text.find('@') == text.npos)) {
      return world_.Fail(absl::StrCat(text, " is not understood"));
    }
    const std::string mistyped = WithTypo(text, *random_);
    if (election::ParseMasterUrl(mistyped).ok())
      return world_.Fail(absl::StrCat(mistyped, " is accepted"));
    run_.group = {*url->zookeeper, timeout_};
    operator_ = &swarm_.AddHost("operator");
    operator_->ensemble = &*ensemble_;
    operator_->factory = [this](io::Environment& environment) {
      return std::make_unique<ZooKeeperOperator>(environment, run_.group);
    };
    operator_->Supervise();
    world_.RunFor(2s);
  }

  // Writes what the first release or another program has left under the path.
  void WriteOtherZnodes() {
    if (plan_.at("former-record") != 0) run_.record = std::string(32, 'f');
    operator_->Run<ZooKeeperOperator>([this](auto& client) {
      if (!run_.record && plan_.at("foreign-znodes") == 0 &&
          plan_.at("read-only-root") == 0) {
        return;
      }
      client.Create("", "");
      if (run_.record) client.Create("cluster_id", *run_.record + "\n");
      if (plan_.at("foreign-znodes") == 0) return;
      // Each would lead if it counted.
      client.Create("json.info_-000000001", "not JSON");
      for (const char* name : {"json.info_-2", "-000000003", "info_-000000004"})
        client.Create(name, R"({"id": "", "ip": 0, "port": 1})");
    });
    world_.RunFor(1s);
  }

  void AddMembers(const char* role, uint64_t count, bool candidate) {
    for (uint64_t i = 0; i < count; ++i) {
      ProgramHost& host = swarm_.AddHost(absl::StrCat(role, i));
      host.ensemble = &*ensemble_;
      host.factory = [this, &host, candidate](io::Environment& environment) {
        return std::make_unique<ElectionMember>(
            environment, run_,
            absl::StrCat(host.name(), "/", host.processes().size()), candidate);
      };
      swarm_.AddVictim(host);
      members_.push_back(&host);
    }
  }

  ProgramHost& AnyMember(io::Random& random) {
    return *members_[random.Below(members_.size())];
  }

  void DeleteCandidate(size_t rank) {
    operator_->Run<ZooKeeperOperator>(
        [rank](auto& client) { client.DeleteCandidate(rank); });
  }

  void AddZooKeeperFaults() {
    FaultInjector& injector = swarm_.injector();
    injector.AddKind("session-expiry", [this](io::Random& random) {
      ensemble_->ExpireSessionsOf(AnyMember(random));
    });
    injector.AddKind("session-move", [this](io::Random& random) {
      ensemble_->BreakConnectionsOf(AnyMember(random));
    });
    injector.AddKind("znode-deleted", [this](io::Random& random) {
      DeleteCandidate(random.Below(members_.size()));
    });
    injector.AddKind("access-denied", [this, &injector](io::Random& random) {
      const std::string path = run_.group.url.path;
      ensemble_->Restrict(path, "somebody:else");
      injector.For(DrawFaultDuration(random), {},
                   [this, path] { ensemble_->Restrict(path, ""); });
    });
  }

  ProgramHost* Leader() const {
    for (ProgramHost* host : members_) {
      const auto* member = host->program<ElectionMember>();
      if (member != nullptr && member->elected()) return host;
    }
    return nullptr;
  }

  std::string LeaderId() const {
    return Leader() ? Leader()->program<ElectionMember>()->id() : "";
  }

  void AwaitOrder(absl::string_view what, io::Duration bound) {
    swarm_.Await(what, bound, [this]() -> std::string {
      const std::string leader = LeaderId();
      if (leader.empty()) return "no candidate leads";
      for (ProgramHost* host : members_) {
        const auto* member = host->program<ElectionMember>();
        if (member == nullptr) return host->name() + " is down";
        if (member->leader() != leader)
          return member->id() + " does not name the leader";
        if (member->awaits_record())
          return member->id() + " waits for the cluster record";
        if (!member->problem().empty())
          return absl::StrCat(member->id(), " reports: ", member->problem());
      }
      return "";
    });
  }

  void InjectOneFault() {
    const std::string leader = LeaderId();
    const auto replaced = [&] {
      const std::string now = LeaderId();
      return now.empty() || now == leader ? "no other candidate leads" : "";
    };
    switch (random_->Below(5)) {
      case 0:
        Leader()->LosePower();
        swarm_.Await("a dead leader is replaced", timeout_ + kElectionSlack,
                     replaced);
        break;
      case 1:
        DeleteCandidate(0);
        swarm_.Await("a leader without its znode is replaced", kElectionSlack,
                     replaced);
        break;
      case 2:
        ensemble_->BreakConnectionsOf(*Leader());
        world_.RunFor(3 * timeout_);
        if (LeaderId() != leader)
          world_.Fail("a broken connection has deposed the leader");
        break;
      default:
        CutOff(AnyMember(*random_));
    }
    AwaitOrder("all follow one leader again", timeout_ + kElectionSlack);
  }

  // A member that cannot reach ZooKeeper must neither lead nor name a leader,
  // and must tell the operator why.
  void CutOff(ProgramHost& host) {
    const bool restarts = random_->Below(2) == 0;
    const bool candidate = host.name().starts_with("candidate");
    swarm_.Isolate(host);
    if (restarts) host.Restart();
    const auto unaware = [&]() -> std::string {
      const auto* member = host.program<ElectionMember>();
      if (member == nullptr) return "it is down";
      if (member->elected() || member->leader() != "")
        return "it does not report that it knows no leader";
      if ((candidate && member->problem().empty()) ||
          (member->awaits_record() && !member->has_record_problem())) {
        return "it reports no problem";
      }
      return "";
    };
    swarm_.Await("a member that is cut off gives up its session",
                 2 * timeout_ + 1s, [&] {
                   const auto* member = host.program<ElectionMember>();
                   return member && member->elected() ? "it still leads" : "";
                 });
    swarm_.Await(host.name() + " notices that it is cut off", 2 * timeout_ + 1s,
                 unaware);
    // Its session expires meanwhile.
    world_.RunFor(timeout_);
    swarm_.Reconnect();
  }

  // Each candidate has one znode, and a lookup has moved the former record.
  void CheckZnodes() {
    AnyMember(*random_).Restart();
    world_.RunFor(2 * timeout_);
    operator_->Run<ZooKeeperOperator>([](auto& client) { client.List(); });
    world_.RunFor(1s);
    const auto& names = operator_->program<ZooKeeperOperator>()->names;
    if (!names) return world_.Fail("the operator cannot list the znodes");
    if (std::ranges::count_if(*names, IsCandidateZnode) !=
            plan_.at("candidates") ||
        std::ranges::count(*names, "cluster_id") != 0) {
      world_.Fail("the wrong znodes remain: " + absl::StrJoin(*names, " "));
    }
  }

  World& world_;
  const Plan& plan_;
  const std::unique_ptr<io::Random> random_;
  ElectionRun run_;
  const io::Duration timeout_;
  std::optional<Ensemble> ensemble_;
  ProgramHost* operator_ = nullptr;
  std::vector<ProgramHost*> members_;
  ComponentSwarm swarm_;
};

}  // namespace

Plan DrawElectionPlan(uint64_t seed) {
  using Kind = Plan::Kind;
  const auto random = io::SeededRandom(seed).Split("election plan");
  Plan plan;
  plan.Add({"candidates", Kind::kSize, 1 + random->Below(4), 1, 100});
  plan.Add({"watchers", Kind::kSize, 1 + random->Below(2), 1, 100});
  plan.Add({"zookeepers", Kind::kSize, 1 + 2 * random->Below(2), 1, 7});
  plan.Add(
      {"session-ms", Kind::kOption, 2000 + random->Below(8000), 10000, 60000});
  for (const char* name : {"former-record", "foreign-znodes", "read-only-root"})
    DrawOptionalKnob(*random, plan, name, Kind::kOption, 1, 3);
  for (const char* name :
       {"session-expiry", "session-move", "znode-deleted", "access-denied"}) {
    DrawOptionalKnob(*random, plan, name, Kind::kFault, 500, 3);
  }
  DrawOptionalKnob(*random, plan, "zookeeper-lag-ms", Kind::kStrength, 1500, 3);
  DrawOptionalKnob(*random, plan, "zookeeper-reply-lost", Kind::kStrength, 300,
                   3);
  DrawGeneralKnobs(*random, plan);
  return plan;
}

void RunElectionSwarm(World& world, const Plan& plan) {
  ElectionSwarm(world, plan).Run();
}

}  // namespace quorate::sim
