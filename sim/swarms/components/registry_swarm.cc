// Besides C1, C5 and registry_entries.h, this swarm checks that:
//
// * a registrar says when it stops leading, and only then refuses operations;
// * all registrars name the same leader for an epoch;
// * after healing, every operation is answered, every registrar votes, knows
//   the leader and has its state, and snapshots keep the log short;
// * a registrar that is no member follows the log, and is told that it cannot
//   lead;
// * records are read as they were written;
// * a leader that is cut off answers within its timeout.

#include <map>
#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/coordination/registry/records.h"
#include "core/coordination/registry/registrar.h"
#include "core/log/paxos/log.pb.h"
#include "core/protocol/link/port.h"
#include "sim/checkers/cluster/registry_linearizability.h"
#include "sim/checkers/log/log_agreement.h"
#include "sim/swarms/components/component_swarm.h"
#include "sim/swarms/components/registry_entries.h"
#include "sim/swarms/components/registry_operations.h"
#include "sim/swarms/components/swarms.h"

namespace quorate::sim {
namespace {

using registry::Registrar;

constexpr uint16_t kRegistrarPort = 5050;
constexpr io::Duration kFetchTimeout = 5s;

// What the registrars of a run share.
struct RegistryRun {
  void NoteLeader(uint64_t epoch, const std::string& id) {
    const std::string& known = leaders.emplace(epoch, id).first->second;
    if (known == id) return;
    world.Fail(absl::StrCat("both ", known, " and ", id,
                            " are named as the leader of epoch ", epoch));
  }

  World& world;
  const Plan& plan;
  LogAgreement agreement{world};
  RegistryLinearizability linearizability{world};
  RegistryEntries entries{world, plan.at("snapshot-bytes"),
                          plan.at("part-bytes")};
  std::vector<io::Endpoint> addresses;
  std::map<uint64_t, std::string> leaders;  // By epoch.
};

Registrar::Options RegistrarOptions(RegistryRun& run, const Host& host) {
  return {.fetch_timeout = kFetchTimeout,
          .store_timeout = std::chrono::milliseconds(run.plan.at("store-ms")),
          .snapshot_threshold = run.plan.at("snapshot-bytes"),
          .snapshot_part_bytes = run.plan.at("part-bytes"),
          .observer = run.linearizability.Observe(host.name())};
}

log::LogOptions RegistryLogOptions(RegistryRun& run, const Host& host) {
  return {.directory = "/log",
          .quorum = static_cast<int>(run.plan.at("quorum")),
          .address = {host.ip(), kRegistrarPort},
          .builtin_election = run.plan.at("rivals") == 0,
          .segment_bytes = 64 << 10,
          .reserve_bytes = 16 << 10,
          .observer = run.agreement.Observe(host.name())};
}

class RegistrarProgram final : public Program {
 public:
  RegistrarProgram(io::Environment& environment, RegistryRun& run, Host& host)
      : environment_(environment),
        run_(run),
        registrar_(
            environment, RegistrarOptions(run, host),
            RegistryLogOptions(run, host),
            [this](const absl::Status&) { OnLost(); },
            [this](const auto& leader) { OnLeader(leader); },
            [this](bool voting) { voting_ = voting; }) {
    info_.set_id(absl::StrCat(host.name(), "/", host.processes().size()));
    info_.set_ip(0);
    info_.set_port(kRegistrarPort);
    info_.mutable_address()->set_ip(host.ip());
    info_.mutable_address()->set_port(kRegistrarPort);
    log::LogNode& log = registrar_.log();
    port_ =
        wire::OpenPort(
            environment.clock(), environment.network(),
            {host.ip(), kRegistrarPort},
            {.on_http = [](auto, const auto&) {},
             .on_link = [&log](auto link) { log.Accept(std::move(link)); },
             .handshake = [&log](const auto&) { return log.MyHandshake(); }})
            .value();
    log.Start();
    log.SetPeers(run.addresses);
    StandBy();
  }

  const Registrar& registrar() const { return registrar_; }
  const std::string& id() const { return info_.id(); }
  bool acting() const { return acting_; }
  int unanswered() const { return unanswered_; }
  // The outcome of the latest recovery.
  const absl::Status& recovery() const { return recovery_; }

  void Recover() {
    if (acting_ || std::exchange(recovering_, true)) return;
    registrar_.Recover(info_, [this](absl::StatusOr<uint64_t> epoch) {
      if (!std::exchange(recovering_, false))
        Fail("answers a recovery that is not under way");
      recovery_ = epoch.status();
      acting_ = epoch.ok();
      acting_ ? run_.NoteLeader(*epoch, id()) : StandBy();
    });
  }

  void Resign() {
    recovering_ = acting_ = false;
    registrar_.Resign();
    StandBy();
  }

  void Apply(const registry::Operation& operation) {
    ++unanswered_;
    const bool leads = acting_;
    registrar_.Apply(operation, [this, leads](const absl::Status& outcome) {
      --unanswered_;
      if (absl::IsFailedPrecondition(outcome) == leads)
        Fail(leads ? "leads and refuses" : "accepts without leading");
    });
  }

  // Returns what keeps this registrar from being at rest under `leader`.
  std::string Unsettled(const RegistrarProgram& leader, bool is_member) const {
    if (unanswered_ > 0 || registrar_.queued_bytes() > 0)
      return id() + " has operations without an answer";
    if (voting_ != is_member) return id() + " misreports its vote";
    if (leader_ != leader.id() || epoch_ != run_.leaders.rbegin()->first)
      return id() + " does not name the leader and its epoch";
    if (RegistryModel::DigestOf(registrar_.state()) !=
        RegistryModel::DigestOf(leader.registrar_.state())) {
      return id() + " has another state than the leader";
    }
    return "";
  }

 private:
  void Fail(absl::string_view what) {
    run_.world.Fail(absl::StrCat(id(), " ", what));
  }

  // With the log's own election, a registrar always waits for its turn. The
  // election may also come first.
  void StandBy() {
    if (run_.plan.at("rivals") != 0) return;
    standby_ = environment_.clock().RunAfter(
        environment_.random().Between(0s, 2s), [this] { Recover(); });
  }

  void OnLost() {
    if (!std::exchange(acting_, false)) Fail("loses what it has not won");
    StandBy();
  }

  void OnLeader(const std::optional<Registrar::Leader>& leader) {
    leader_ = leader ? leader->info.id() : "";
    if (!leader) return;
    epoch_ = leader->epoch;
    if (!run_.agreement.IsEpoch(epoch_)) Fail("names a term that never began");
    run_.NoteLeader(epoch_, leader_);
  }

  io::Environment& environment_;
  RegistryRun& run_;
  mesos::v1::MasterInfo info_;
  bool recovering_ = false;
  bool acting_ = false;
  bool voting_ = false;
  std::string leader_;
  uint64_t epoch_ = 0;
  absl::Status recovery_;
  int unanswered_ = 0;
  io::Timer standby_;
  Registrar registrar_;
  std::unique_ptr<wire::Port> port_;
};

class RegistrySwarm {
 public:
  RegistrySwarm(World& world, const Plan& plan)
      : run_{world, plan}, swarm_(world, plan) {
    run_.agreement.appends_differ = false;
    run_.agreement.on_entry = [this](uint64_t position, const auto& entry) {
      run_.linearizability.Entry(position, entry);
      if (entry.type() != log::APPEND) return;
      for (const auto& payload : entry.payload()) run_.entries.Check(payload);
    };
    for (uint64_t i = 0; i < 2 * plan.at("quorum") - 1; ++i) {
      ProgramHost& host = AddRegistrar(absl::StrCat("master", i));
      hosts_.push_back(&host);
      run_.addresses.push_back({host.ip(), kRegistrarPort});
    }
    for (ProgramHost* host : hosts_) swarm_.AddVictim(*host);
  }

  void Run() {
    run_.world.RunFor(3s);
    AwaitOrder("the registry forms");
    swarm_.Recurring("operations", [this](auto& random) { Submit(random); });
    swarm_.Recurring("rivals", [this](io::Random& random) {
      AnyHost(random).Run<RegistrarProgram>([](auto& it) { it.Recover(); });
    });
    swarm_.Recurring("resign", [this](io::Random& random) {
      AnyHost(random).Run<RegistrarProgram>([](auto& it) { it.Resign(); });
    });
    swarm_.RunFaults();
    // Late segments and pending elections may still depose a leader.
    run_.world.RunFor(35s);
    AwaitOrder("the registry recovers");
    CheckCalmService();
    if (!run_.world.failure()) CheckRecords();
    if (!run_.world.failure()) CheckNonMember();
    if (!run_.world.failure() && hosts_.size() > 1) CutOffLeader();
  }

 private:
  ProgramHost& AddRegistrar(const std::string& name) {
    ProgramHost& host = swarm_.AddHost(name);
    host.factory = [this, &host](io::Environment& environment) {
      return std::make_unique<RegistrarProgram>(environment, run_, host);
    };
    return host;
  }

  ProgramHost& AnyHost(io::Random& random) {
    return *hosts_[random.Below(hosts_.size())];
  }

  RegistrarProgram* Leader() const {
    for (ProgramHost* host : hosts_) {
      auto* program = host->program<RegistrarProgram>();
      if (program != nullptr && program->acting()) return program;
    }
    return nullptr;
  }

  // A burst goes to every registrar, and those that do not lead refuse it.
  void Submit(io::Random& random) {
    for (uint64_t n = 1 + random.Below(8); n > 0; --n) {
      registry::Operation operation = DrawRegistryOperation(random);
      // It may come from an agent or a framework of a later release.
      if (n == 1) run_.entries.AddUnknownField(operation);
      ApplyEverywhere(operation);
    }
  }

  std::string Unsettled() const {
    const RegistrarProgram* leader = Leader();
    if (leader == nullptr) return "no registrar leads";
    for (ProgramHost* host : hosts_) {
      const auto* program = host->program<RegistrarProgram>();
      if (program == nullptr) return host->name() + " is down";
      std::string wrong = program->Unsettled(*leader, /*is_member=*/true);
      if (!wrong.empty()) return wrong;
    }
    return "";
  }

  void AwaitOrder(absl::string_view what) {
    swarm_.Await(what, 20s, [this] {
      if (run_.plan.at("rivals") != 0 && Leader() == nullptr)
        hosts_[0]->Run<RegistrarProgram>([](auto& it) { it.Recover(); });
      return Unsettled();
    });
  }

  // Everything that the log holds now is given up after a bounded number of
  // operations. The leader stays, also when it is idle for longer than its
  // timeouts, and a restarted registrar finds the same state.
  void CheckCalmService() {
    if (run_.world.failure()) return;
    const auto random = run_.world.NewRandom("calm operations");
    const uint64_t epoch = run_.leaders.rbegin()->first;
    const uint64_t end = Leader()->registrar().log().status().learned_upto;
    swarm_.Await("a snapshot shortens the log", 15s, [&]() -> std::string {
      const RegistrarProgram* leader = Leader();
      if (leader == nullptr) return "no registrar leads";
      if (leader->registrar().log().status().base >= end) return "";
      Submit(*random);
      return "old entries remain";
    });
    run_.world.RunFor(kFetchTimeout + 1s);
    AwaitOrder("the registrars agree");
    if (run_.leaders.rbegin()->first != epoch)
      return run_.world.Fail("the leader has changed without a fault");
    AnyHost(*random).Restart();
    run_.world.RunFor(3s);
    AwaitOrder("a restarted registrar agrees");
  }

  void ApplyEverywhere(const registry::Operation& operation) {
    for (ProgramHost* host : hosts_)
      host->Run<RegistrarProgram>([=](auto& it) { it.Apply(operation); });
  }

  void CheckRecords() {
    using Record = mesos::v1::AgentID;
    const auto random = run_.world.NewRandom("records");
    std::map<std::string, std::string> expected;
    registry::Operation write;
    const auto put = [&](const std::string& name) {
      Record record;
      record.set_value(expected[name] = random->Uuid());
      registry::PutRecord("record/" + name, record, write);
    };
    for (int n = 0; n < 8; ++n) {
      const std::string name = absl::StrCat(random->Below(3));
      put(name);
      if (random->Below(2) == 0) continue;
      expected.erase(name);
      registry::EraseRecord("record/" + name, write);
    }
    put("last");
    ApplyEverywhere(write);
    run_.world.RunFor(1s);
    AwaitOrder("the records are stored");
    if (run_.world.failure()) return;
    std::map<std::string, std::string> found;
    for (const auto& [name, record] : registry::ReadRecords<Record>(
             Leader()->registrar().state(), "record/")) {
      found[name] = record.value();
    }
    if (found != expected) run_.world.Fail("other records are read");
  }

  void CutOffLeader() {
    const RegistrarProgram* leader = Leader();
    for (ProgramHost* host : hosts_) {
      if (host->program<RegistrarProgram>() == leader) swarm_.Isolate(*host);
    }
    ApplyEverywhere(DrawRegistryOperation(*run_.world.NewRandom("cut off")));
    run_.world.RunFor(std::chrono::milliseconds(run_.plan.at("store-ms") + 50));
    if (leader->unanswered() > 0 || leader->acting())
      run_.world.Fail("a leader without a quorum outlasts its timeout");
  }

  void CheckNonMember() {
    ProgramHost& host = AddRegistrar("extra");
    host.Supervise();
    host.Run<RegistrarProgram>([](auto& it) { it.Recover(); });
    swarm_.Await("an extra registrar follows", 4s, [&]() -> std::string {
      const auto* extra = host.program<RegistrarProgram>();
      if (extra == nullptr || Leader() == nullptr) return "a registrar is gone";
      if (run_.plan.at("rivals") != 0 &&
          !absl::IsFailedPrecondition(extra->recovery())) {
        return "it is not told that it cannot lead";
      }
      return extra->Unsettled(*Leader(), /*is_member=*/false);
    });
  }

  RegistryRun run_;
  std::vector<ProgramHost*> hosts_;
  ComponentSwarm swarm_;
};

}  // namespace

Plan DrawRegistryPlan(uint64_t seed) {
  using Kind = Plan::Kind;
  const auto random = io::SeededRandom(seed).Split("registry plan");
  constexpr uint64_t kQuorums[] = {1, 2, 2, 2, 3};
  Plan plan;
  plan.Add({"quorum", Kind::kSize, kQuorums[random->Below(5)], 1, 4});
  plan.Add({"operations", Kind::kWork, random->Below(5000), 0, 100000});
  plan.Add({"store-ms", Kind::kOption, 500 + random->Below(4500), 5000, 5000});
  plan.Add(
      {"snapshot-bytes", Kind::kOption, 100 + random->Below(3900), 4000, 4000});
  plan.Add({"part-bytes", Kind::kOption, 30 + random->Below(400), 4000, 4000});
  DrawOptionalKnob(*random, plan, "rivals", Kind::kWork, 1000, 2);
  DrawOptionalKnob(*random, plan, "resign", Kind::kWork, 500, 3);
  DrawGeneralKnobs(*random, plan);
  return plan;
}

void RunRegistrySwarm(World& world, const Plan& plan) {
  RegistrySwarm(world, plan).Run();
}

}  // namespace quorate::sim
