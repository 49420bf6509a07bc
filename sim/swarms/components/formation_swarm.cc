// Empty replicas start with one mistake of the operator, which is then
// corrected. This swarm checks that:
//
// * the mistake forms no log, and every replica says why and what to do;
// * under faults that begin with the first start, one log forms, of all
// replicas;
// * a recorded cluster is begun anew only on a confirmed request, and only
// once;
// * a replica would drop each of its own messages if a field were out of range
//   or missing.

#include <glog/logging.h>

#include <map>
#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/log/log_node.h"
#include "core/log/paxos/messages.h"
#include "core/log/tool/client.h"
#include "core/protocol/link/port.h"
#include "sim/swarms/components/component_swarm.h"
#include "sim/swarms/components/malformed_messages.h"
#include "sim/swarms/components/swarms.h"

namespace quorate::sim {
namespace {

constexpr uint16_t kFounderPort = 5050;
constexpr char kLostCluster[] = "llllllllllllllll";
constexpr uint32_t kNewGeneration = 7;

enum class Mistake {
  kMissingReplica,
  kExtraReplica,
  kOtherQuorum,
  kFormationDisabled,
  kRecordUnknown,
  kRecordOfLostCluster,
  kNone,
};

// What the replicas of a run share.
struct FormationRun final : log::LogObserver {
  explicit FormationRun(World& world)
      : world(world), random(world.NewRandom("malformed messages")) {}

  void OnSent(const log::LogMessage& message) override {
    if (cluster_id.empty()) cluster_id = message.cluster_id();
    if (!message.cluster_id().empty() && message.cluster_id() != cluster_id)
      world.Fail("two logs have formed");
    // Heartbeats and writes outnumber the other kinds.
    if (random->Below(1 + sent[message.kind_case()]++ / 16) != 0) return;
    const std::string field = UncheckedField(message, *random);
    if (!field.empty()) world.Fail("a malformed message is accepted: " + field);
  }

  World& world;
  const std::unique_ptr<io::Random> random;
  std::map<int, uint64_t> sent;  // By kind.
  std::vector<io::Endpoint> addresses;
  std::string cluster_id;
  // The cluster id that is recorded outside the log, if that is known.
  std::optional<std::string> record = "";
};

// A replica that appends from time to time while it leads.
class Founder final : public Program, private log::LogNode::Listener {
 public:
  Founder(io::Environment& environment, FormationRun& run,
          const log::LogOptions& options)
      : environment_(environment), node_(environment, options, this) {
    port_ =
        wire::OpenPort(
            environment.clock(), environment.network(), options.address,
            {.on_http = [](auto, const auto&) {},
             .on_link = [this](auto link) { node_.Accept(std::move(link)); },
             .handshake = [this](const auto&) { return node_.MyHandshake(); }})
            .value();
    node_.Start();
    node_.SetPeers(run.addresses);
    if (run.record) CheckRecord(*run.record);
  }

  log::LogStatus status() const { return node_.status(); }
  // The answer to the latest CheckRecord, once it has come.
  const std::optional<absl::Status>& verdict() const { return verdict_; }
  void CheckRecord(const std::string& cluster_id) {
    verdict_.reset();
    node_.CheckRecord(cluster_id, [this](auto status) { verdict_ = status; });
  }

 private:
  void OnCommitted(uint64_t, absl::string_view) override {}
  void OnLeading(uint64_t) override { AppendLater(); }
  void OnLostLeadership(const absl::Status&) override { timer_.Cancel(); }

  void AppendLater() {
    timer_ = environment_.clock().RunAfter(300ms, [this] {
      AppendLater();
      node_.Append("entry", [this](const absl::StatusOr<uint64_t>& at) {
        if (at.ok() && *at % 8 == 0) node_.Truncate(*at, [](const auto&) {});
      });
    });
  }

  io::Environment& environment_;
  std::optional<absl::Status> verdict_;
  log::LogNode node_;
  std::unique_ptr<wire::Port> port_;
  io::Timer timer_;
};

// `mesos reinitialize`.
struct Reinitializer final : Program {
  Reinitializer(io::Environment& environment, const io::Endpoint& server,
                const log::AdminRequest& request)
      : client(environment, {.servers = {server}}) {
    client.Ask(request, [this](const auto& reply) {
      code = reply.ok() ? static_cast<absl::StatusCode>(reply->code())
                        : reply.status().code();
    });
  }

  std::optional<absl::StatusCode> code;
  log_tool::Client client;
};

class FormationSwarm {
 public:
  FormationSwarm(World& world, const Plan& plan)
      : world_(world),
        random_(world.NewRandom("formation")),
        quorum_(static_cast<int>(plan.at("quorum"))),
        mistake_(static_cast<Mistake>(plan.at("mistake"))),
        run_(world),
        swarm_(world, plan) {
    for (int i = 0; i < 2 * quorum_; ++i) {
      ProgramHost& host = swarm_.AddHost(absl::StrCat("replica", i));
      host.factory = [this, &host](io::Environment& environment) {
        return std::make_unique<Founder>(environment, run_, OptionsOf(host));
      };
      hosts_.push_back(&host);
    }
    extra_ = hosts_.back();
    hosts_.pop_back();
    for (ProgramHost* host : hosts_)
      run_.addresses.push_back({host->ip(), kFounderPort});
  }

  void Run() {
    if (mistake_ != Mistake::kNone) MakeMistake();
    const bool is_begun_anew = mistake_ == Mistake::kRecordOfLostCluster;
    if (is_begun_anew) {
      BeginAnew();
    } else {
      Correct();
    }
    for (ProgramHost* host : hosts_) swarm_.AddVictim(*host);
    swarm_.Recurring("outages", [this](io::Random& random) {
      ProgramHost& host = *hosts_[random.Below(hosts_.size())];
      if (!host.up()) return;
      host.LosePower();
      host.Supervise();
    });
    swarm_.RunFaults();
    // Late segments arrive within this time.
    swarm_.Await("one log forms", 45s, [=, this] {
      return Unformed(is_begun_anew ? kNewGeneration : 0);
    });
    CheckRecord(run_.cluster_id, absl::StatusCode::kOk);
    CheckRecord("another cluster!", absl::StatusCode::kFailedPrecondition);
  }

 private:
  log::LogOptions OptionsOf(const Host& host) {
    const bool differs =
        mistake_ == Mistake::kOtherQuorum && &host == hosts_[0];
    return {.directory = "/log",
            .quorum = quorum_ + (differs ? 1 : 0),
            .auto_initialize = mistake_ != Mistake::kFormationDisabled,
            .record = "the record",
            .address = {host.ip(), kFounderPort},
            .builtin_election = true,
            .segment_bytes = 64 << 10,
            .reserve_bytes = 4 << 10,
            .observer = &run_};
  }

  void MakeMistake() {
    std::vector<ProgramHost*> running = hosts_;
    if (mistake_ == Mistake::kMissingReplica) running.pop_back();
    if (mistake_ == Mistake::kExtraReplica) {
      running.push_back(extra_);
      run_.addresses.push_back({extra_->ip(), kFounderPort});
    }
    if (mistake_ == Mistake::kRecordUnknown) run_.record.reset();
    if (mistake_ == Mistake::kRecordOfLostCluster) run_.record = kLostCluster;
    for (ProgramHost* host : running) {
      host->Supervise();
      world_.RunFor(random_->Between(0ms, 100ms));
    }
    world_.RunFor(4s);
    for (ProgramHost* host : running) {
      const log::LogStatus status = host->program<Founder>()->status();
      if (status.state != log::LogStatus::State::kForming ||
          status.explanation.empty() || status.remedy.empty()) {
        world_.Fail(absl::StrCat("after a mistake, ", host->name(), " is ",
                                 log::ToString(status.state), ": ",
                                 status.explanation));
      }
    }
  }

  void Correct() {
    mistake_ = Mistake::kNone;
    run_.record = "";
    extra_->factory = nullptr;
    extra_->Restart();
    for (ProgramHost* host : hosts_) host->Restart();
  }

  void Reinitialize(const std::string& confirm, uint32_t generation,
                    absl::StatusCode expected) {
    log::AdminRequest request;
    request.mutable_reinitialize()->set_confirm(confirm);
    request.mutable_reinitialize()->set_generation(generation);
    const io::Endpoint server = run_.addresses[random_->Below(hosts_.size())];
    extra_->factory = [=](io::Environment& environment) {
      return std::make_unique<Reinitializer>(environment, server, request);
    };
    extra_->Restart();
    world_.RunFor(2s);
    if (extra_->program<Reinitializer>()->code != expected) {
      world_.Fail(absl::StrCat("a request to begin anew does not end with ",
                               absl::StatusCodeToString(expected)));
    }
  }

  void BeginAnew() {
    using Code = absl::StatusCode;
    const std::string confirm = log::ShortId(kLostCluster);
    Reinitialize("", kNewGeneration, Code::kFailedPrecondition);
    Reinitialize(confirm, 0, Code::kInvalidArgument);
    Reinitialize(confirm, kNewGeneration, Code::kOk);
    if (run_.cluster_id != kLostCluster) world_.Fail("another cluster begins");
    world_.RunFor(1s);
    Reinitialize(confirm, kNewGeneration, Code::kOk);
    Reinitialize("", kNewGeneration, Code::kAlreadyExists);
    Reinitialize(confirm, kNewGeneration + 1, Code::kAlreadyExists);
  }

  std::string Unformed(uint32_t generation) const {
    for (ProgramHost* host : hosts_) {
      const Founder* founder = host->program<Founder>();
      if (founder == nullptr) return host->name() + " is down";
      const log::LogStatus status = founder->status();
      if (!status.voting || status.members.size() != hosts_.size() ||
          status.generation != generation || status.leader_address.empty()) {
        return absl::StrCat(host->name(), ": ", status.explanation);
      }
    }
    return "";
  }

  void CheckRecord(const std::string& cluster_id, absl::StatusCode expected) {
    hosts_[0]->Run<Founder>([=](auto& it) { it.CheckRecord(cluster_id); });
    swarm_.Await("a record is judged", 1s, [&] {
      const auto& verdict = hosts_[0]->program<Founder>()->verdict();
      return verdict && verdict->code() == expected ? "" : "the wrong verdict";
    });
  }

  World& world_;
  const std::unique_ptr<io::Random> random_;
  const int quorum_;
  Mistake mistake_;
  FormationRun run_;
  std::vector<ProgramHost*> hosts_;
  // It runs the replica that is too many, or the operator's command.
  ProgramHost* extra_ = nullptr;
  ComponentSwarm swarm_;
};

}  // namespace

Plan DrawFormationPlan(uint64_t seed) {
  using Kind = Plan::Kind;
  const auto random = io::SeededRandom(seed).Split("formation plan");
  constexpr auto kNoMistake = static_cast<uint64_t>(Mistake::kNone);
  Plan plan;
  plan.Add({"quorum", Kind::kSize, 1 + random->Below(3), 1, 5});
  plan.Add({"mistake", Kind::kOption, random->Below(kNoMistake + 1), kNoMistake,
            kNoMistake});
  DrawOptionalKnob(*random, plan, "outages", Kind::kWork, 3000, 1);
  DrawGeneralKnobs(*random, plan);
  // The log has formed long before the usual end of the faults.
  CHECK(plan.Set("fault-phase-ms", 1000 + random->Below(15000)).ok());
  return plan;
}

void RunFormationSwarm(World& world, const Plan& plan) {
  FormationSwarm(world, plan).Run();
}

}  // namespace quorate::sim
