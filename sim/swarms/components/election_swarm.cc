// Under faults, every lookup finds the same cluster record, and a candidate
// leads only while it names itself (election_programs.cc). After healing, the
// swarm injects single faults, and checks the time that each may cost.

#include <algorithm>
#include <optional>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "sim/swarms/components/component_swarm.h"
#include "sim/swarms/components/election_programs.h"
#include "sim/swarms/components/master_urls.h"
#include "sim/swarms/components/refusing_zookeeper.h"
#include "sim/swarms/components/swarms.h"
#include "sim/world/coordination.h"

namespace quorate::sim {
namespace {

// The time for round trips, a retry and a restart.
constexpr io::Duration kElectionSlack = 3s;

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
    if (!world_.failure()) CheckRefusedClient(*operator_, run_.group, *random_);
    if (!world_.failure()) MoveToNewPath();
    if (!world_.failure()) CheckPublisher();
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
    std::vector<std::string> ips;
    for (const Host* server : servers) ips.push_back(server->ip());
    run_.group = {ParseSpelledUrl(world_, ips, *random_), timeout_};
    if (world_.failure()) return;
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
      run_.may_refuse = true;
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
    switch (random_->Below(8)) {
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
      case 3:
        ContradictRecord();
        break;
      case 4:
        DenyAccess();
        break;
      case 5:
        DeleteCandidate(1 + random_->Below(3));
        world_.RunFor(timeout_ + kElectionSlack);
        ListZnodes();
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

  // Restarts the member, which must go on naming the one real cause.
  void ExpectProblem(ProgramHost& host, absl::string_view cause) {
    host.Restart();
    world_.RunFor(2 * timeout_);
    const auto& problems = host.program<ElectionMember>()->problems();
    if (problems.size() != 1 || !absl::StrContains(*problems.begin(), cause)) {
      world_.Fail(absl::StrCat("instead of '", cause, "', ", host.name(),
                               " reports: ", absl::StrJoin(problems, "; ")));
    }
  }

  // Masters of the first release and of another cluster have used the path.
  void ContradictRecord() {
    // This moves a former record that no lookup has been allowed to move yet.
    members_.back()->Restart();
    world_.RunFor(1s);
    operator_->Run<ZooKeeperOperator>([](auto& client) {
      client.Create("cluster_id", std::string(32, 'e'));
    });
    world_.RunFor(1s);
    ExpectProblem(AnyMember(*random_), "different clusters");
    operator_->Run<ZooKeeperOperator>(
        [](auto& client) { client.Delete("cluster_id"); });
  }

  void DenyAccess() {
    run_.may_refuse = true;
    ensemble_->Restrict(run_.group.url.path, "somebody:else");
    ExpectProblem(*members_.front(), "refused");
    ensemble_->Restrict(run_.group.url.path, "");
  }

  // A watcher learns at once that there is neither a record nor a leader.
  void WatchUnusedPath(ProgramHost& host) {
    host.Restart();
    world_.RunFor(500ms);
    const ElectionMember& watcher = *host.program<ElectionMember>();
    if (watcher.awaits_record() || watcher.leader() != "" ||
        !watcher.problems().empty()) {
      world_.Fail("a watcher does not find an unused path empty");
    }
  }

  // A new cluster starts without a retry, and reports no problem.
  void MoveToNewPath() {
    run_.group.url.path += "/next/cluster";
    run_.record.reset();
    operator_->Restart();
    if (random_->Below(2) == 0) WatchUnusedPath(*members_.back());
    for (ProgramHost* host : members_) host->Restart();
    AwaitOrder("a new cluster starts", 500ms);
    for (ProgramHost* host : members_) {
      for (const auto& problem : host->program<ElectionMember>()->problems())
        world_.Fail(absl::StrCat("without a fault: ", problem));
    }
  }

  void AwaitWatchers(absl::string_view what, const std::string& leader) {
    swarm_.Await(what, 2 * timeout_ + kElectionSlack, [&]() -> std::string {
      for (ProgramHost* host : members_) {
        const auto* member = host->program<ElectionMember>();
        if (member != nullptr && member->leader() != leader)
          return member->id() + " names another leader";
      }
      return "";
    });
  }

  // The masters change to the log's own election, and publish its winner.
  void CheckPublisher() {
    for (uint64_t i = 0; i < plan_.at("candidates"); ++i) {
      members_[i]->factory = nullptr;
      members_[i]->Restart();
    }
    ProgramHost& host = swarm_.AddHost("publisher");
    host.ensemble = &*ensemble_;
    host.factory = [this](io::Environment& environment) {
      return std::make_unique<LeaderPublisher>(environment, run_.group);
    };
    host.Supervise();
    AwaitWatchers("the published leader is followed", LeaderPublisher::kId);
    const bool is_cut_off = random_->Below(2) == 0;
    is_cut_off ? swarm_.Isolate(host) : DeleteCandidate(0);
    swarm_.Await("the publisher notices its loss", 2 * timeout_ + 1s, [&] {
      const LeaderPublisher& publisher = *host.program<LeaderPublisher>();
      if (publisher.problem().empty() == is_cut_off) return "wrong problem";
      return publisher.is_lost() ? "" : "it reports no loss";
    });
    swarm_.Reconnect();
    world_.RunFor(timeout_ + kElectionSlack);
    AwaitWatchers("a lost publication stays lost", "");
  }

  // Each candidate must have one znode.
  std::vector<std::string> ListZnodes() {
    operator_->Run<ZooKeeperOperator>([](auto& client) { client.List(); });
    world_.RunFor(1s);
    std::vector<std::string> names =
        operator_->program<ZooKeeperOperator>()->names.value_or(
            std::vector<std::string>());
    if (std::ranges::count_if(names, IsCandidateZnode) !=
        plan_.at("candidates")) {
      world_.Fail("the wrong znodes remain: " + absl::StrJoin(names, " "));
    }
    return names;
  }

  void CheckZnodes() {
    AnyMember(*random_).Restart();
    world_.RunFor(2 * timeout_);
    if (std::ranges::count(ListZnodes(), "cluster_id") != 0)
      world_.Fail("no lookup has moved the former record");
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
