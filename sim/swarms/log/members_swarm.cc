// Besides C1 and C2, this swarm checks that:
//
// * the leader makes each automatic change of docs/internals/replicated-log.md
//   at its time, neither earlier nor later, and makes no other one;
// * a valid request succeeds, also if it is repeated, and no invalid one does;
// * `mesos recover` forces a log only without a majority, a witness of a leader
//   and an objection, and brings the other hosts back;
// * a member needs no join token, and one from a backup is quarantined;
// * after each step, every replica reports the truth (status_checks.h).
//
// With the knob `reverts` or `mistakes`, a run is that of reverts.h or
// mistakes.h instead.

#include "sim/swarms/log/members_swarm.h"

#include <algorithm>
#include <chrono>
#include <functional>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/log/hosts/majority_recovery.h"
#include "core/log/paxos/messages.h"
#include "io/status_macros.h"
#include "sim/cluster/log/log_laws.h"
#include "sim/swarms/log/log_console.h"
#include "sim/swarms/log/mistakes.h"
#include "sim/swarms/log/reverts.h"
#include "sim/swarms/log/status_checks.h"

namespace quorate::sim {
namespace {

using std::chrono_literals::operator""ms;
using std::chrono_literals::operator""s;
using Action = log_tool::RecoveryStep::Action;
using Code = absl::StatusCode;
using Goal = log_tool::ReplicaChange::Goal;

constexpr char kJoinToken[] = "token";
// The delays of the automatic changes.
constexpr io::Duration kPlainDelay = 5s;
constexpr io::Duration kReplacementDelay = 30s;
constexpr io::Duration kGoneAfter = 15s;
// The time for an election, a start and catching up.
constexpr io::Duration kChangeSlack = 6s;

LogClusterOptions MembersOptions(const Plan& plan) {
  LogClusterOptions options;
  options.replicas = 2 * static_cast<int>(plan.at("quorum")) - 1;
  options.builtin_election = true;
  options.log.segment_bytes = 64 << 10;
  options.log.tools_append = true;
  options.log.join_token = kJoinToken;
  options.log.member_gone_after = kGoneAfter;
  options.log.membership_timeout = 5s;
  return options;
}

// The host on which the operator runs `mesos recover`.
struct ScriptedRecovery final : log_tool::RecoveringHost {
  ScriptedRecovery(World& world, LogConsole& console, std::vector<int> servers)
      : world(world), console(console), servers(std::move(servers)) {}

  absl::StatusOr<Views> Survey() override {
    ASSIGN_OR_RETURN(const auto view, console.Survey(servers));
    return Views{{"the log", view}};
  }
  absl::StatusOr<std::vector<std::string>> LeadersOfAgents() override {
    return leaders_of_agents;
  }
  absl::Status Confirm(const std::string& consequences) override {
    is_confirmed = !consequences.empty() && perform != nullptr;
    return is_confirmed ? absl::OkStatus() : absl::CancelledError("declined");
  }
  absl::Status Perform(const log_tool::RecoveryStep& step) override {
    return is_confirmed ? perform(step.action)
                        : absl::InternalError("a step is not confirmed");
  }
  void Pause(io::Duration time) override { world.RunFor(time); }

  World& world;
  LogConsole& console;
  const std::vector<int> servers;
  absl::StatusOr<std::vector<std::string>> leaders_of_agents =
      std::vector<std::string>();
  // The operator declines unless this is set.
  std::function<absl::Status(Action)> perform;
  bool is_confirmed = false;
};

// Between two steps, exactly the members run, and they declare their number.
class MembersSwarm {
 public:
  MembersSwarm(World& world, const Plan& plan)
      : world_(world),
        plan_(plan),
        random_(world.NewRandom("members")),
        facts_{.quorum = static_cast<int>(plan.at("quorum"))},
        log_(world, MembersOptions(plan)),
        console_(world, log_) {
    log_.agreement().on_entry = [this](uint64_t position, const auto& entry) {
      if (entry.type() == log::LEADER) facts_.epoch = position;
      if (entry.type() == log::CONFIG) facts_.config_position = position;
    };
    for (int i = 0; i < log_.size(); ++i) members_.push_back(i);
  }

  void Run() {
    world_.RunFor(4s);
    facts_.cluster_id = log_.status(0).cluster_id;
    for (uint64_t i = 0; i < plan_.at("steps") && !world_.failure(); ++i) {
      if (OneIn(3)) Truncate();
      if (plan_.at("other-token") != 0 && OneIn(2)) MistypeToken();
      Shuffle();
      Step();
      CheckService();
    }
    if (facts_.generation == 0) CheckDecisionsHaveLasted(world_, log_);
    if (plan_.at("restore") != 0 && facts_.quorum > 1 && !world_.failure())
      RestoreDisk();
  }

 private:
  bool OneIn(uint64_t n) { return random_->Below(n) == 0; }
  template <typename... Words>
  void Say(const Words&... words) {
    world_.Span("user", absl::StrCat(words...), true);
  }
  // Whether a second event meets the change that is pending.
  bool Interferes() { return plan_.at("interference") != 0 && OneIn(2); }
  bool Require(bool holds, absl::string_view otherwise) {
    if (!holds) world_.Fail(std::string(otherwise));
    return !world_.failure();
  }
  bool Expect(const absl::Status& status, Code code, absl::string_view what) {
    return Require(status.code() == code,
                   absl::StrCat(what, " ends with ", status.ToString()));
  }

  // A step takes its victims from the end of members_.
  void Shuffle() {
    for (size_t i = members_.size(); i > 1; --i)
      std::swap(members_[i - 1], members_[random_->Below(i)]);
  }

  void Step() {
    const uint64_t kind = random_->Below(facts_.quorum == 1 ? 1 : 8);
    world_.Note("operator", "takes step", kind);
    if (kind <= 1) return facts_.quorum == 3 ? Shrink() : Grow();
    if (kind == 2) return ReplaceDisk();
    if (kind == 3) return OneIn(2) ? ReplaceHost() : UseSpare();
    if (kind == 4) return Swap();
    if (kind == 5) return StopOne();
    kind == 6 || facts_.quorum == 3 ? StopMajority() : Recover();
  }

  void Stop(int i) { OneIn(2) ? log_.Kill(i) : log_.LosePower(i); }

  void Start(int i) {
    log_.Start(i);
    const auto has_opened = [&] {
      if (log_.progress(i).state != log::LogStatus::State::kOpening)
        return true;
      return !Require(log_.status(i).metrics["log/recovered"] == 0,
                      "a replica has recovered before it has read its disk");
    };
    Require(world_.RunUntil(has_opened, 5s), "a replica does not start");
  }

  void ReplaceLeader() {
    for (const int leader : log_.Leaders()) {
      Say("makes replica", leader, " hand over");
      log_.TransferLeadership(leader);
    }
  }

  void Declare(int quorum) {
    Say("restarts the members with --quorum=", quorum);
    facts_.quorum = quorum;
    for (const int i : members_) {
      world_.RunFor(2s);
      log_.SetQuorum(i, quorum);
      log_.Kill(i);
      Start(i);
    }
  }

  int RetireOne() {
    const int i = members_.back();
    members_.pop_back();
    Say("stops replica", i, " for good");
    log_.Retire(i);
    return i;
  }

  int Add(int quorum) {
    Say("starts the empty replica", log_.size(), " with --quorum=", quorum);
    return log_.Add(quorum);
  }

  void Hold(io::Duration time, absl::string_view when) {
    const uint64_t before = facts_.config_position;
    world_.RunFor(time);
    Require(facts_.config_position == before,
            absl::StrCat("the members change ", when));
  }

  // An invalid request must fail in every phase of the change.
  void AwaitChange(io::Duration delay, absl::string_view what) {
    if (Interferes() && members_.size() > 3) {
      // The successor of a leader begins the delay anew.
      Hold(random_->Between(0s, delay - 1s), absl::StrCat("too early: ", what));
      ReplaceLeader();
    }
    Say("awaits that ", what);
    Hold(delay - 1s, absl::StrCat("too early: ", what));
    const auto is_done = [this] {
      return log_.agreement().members().size() == members_.size() &&
             std::ranges::all_of(
                 members_, [this](int i) { return log_.disks().Votes(i); });
    };
    const io::Instant deadline = world_.now() + kChangeSlack + 1s;
    while (!is_done() && !world_.failure()) {
      if (world_.now() > deadline) {
        return world_.FailStuck(absl::StrCat(
            "not within ", (delay + kChangeSlack) / 1s, " s: ", what));
      }
      world_.RunFor(50ms);
      for (const int leader : log_.Leaders()) RemoveStranger(leader);
    }
  }

  void RemoveStranger(int leader) {
    log_.process(leader).Run([this, leader] {
      log_.node(leader)->ChangeMembers(
          {.remove = {std::string(log::kMemberIdBytes, '?')}},
          [&world = world_](const absl::Status& status) {
            if (status.ok()) world.Fail("a stranger is removed");
          });
    });
  }

  void CheckService() {
    if (world_.failure()) return;
    world_.RunFor(4s);
    log::AdminRequest request;
    request.set_append(random_->Uuid());
    const auto reply = console_.Ask(members_, request);
    if (!Expect(reply.status(), Code::kOk, "an append")) return;
    log_.durability().Acknowledged(reply->position(), request.append());
    world_.RunFor(1s);
    for (int i = 0; i < log_.size() && !world_.failure(); ++i) {
      if (!log_.up(i)) continue;
      const std::string wrong = WrongStatus(log_, console_, facts_, i);
      Require(wrong.empty(), wrong);
    }
  }

  // The truncation removes the entry that began the epoch.
  void Truncate() {
    facts_.base = log_.agreement().learned();
    Say("truncates below position ", facts_.base);
    for (const int leader : log_.Leaders()) log_.Truncate(leader, facts_.base);
    world_.RunFor(1s);
    log_.Kill(members_.back());
    Start(members_.back());
    CheckService();
  }

  void RestartWithToken(int i, const char* token) {
    Say("restarts replica", i, " with the join token '", token, "'");
    log_.Kill(i);
    log_.SetJoinToken(i, token);
    Start(i);
  }

  // Only a replica that wants to join needs the token.
  void MistypeToken() {
    RestartWithToken(members_.back(), "mistyped");
    CheckService();
    RestartWithToken(members_.back(), kJoinToken);
    CheckService();
  }

  void Grow() {
    const int quorum = facts_.quorum + 1;
    if (OneIn(2)) {
      const std::vector<int> added = {Add(quorum), Add(quorum)};
      Hold(2 * kPlainDelay, "before all declare the new size");
      Declare(quorum);
      members_.insert(members_.end(), added.begin(), added.end());
      return AwaitChange(kPlainDelay, "the log grows");
    }
    Declare(quorum);
    const int silent = members_.back();
    if (quorum == 3) Stop(silent);
    members_.push_back(Add(quorum));
    Hold(2 * kPlainDelay, "to two, or without the word of a silent member");
    if (quorum == 3) {
      Start(silent);
      AwaitChange(kPlainDelay, "the log gains a fourth member");
    }
    members_.push_back(Add(quorum));
    AwaitChange(kPlainDelay, "the log grows");
  }

  void Shrink() {
    RetireOne();
    if (OneIn(2)) {
      const int last = RetireOne();
      Hold(2 * kPlainDelay, "before all declare the new size");
      Start(last);
      members_.push_back(last);
    }
    Declare(2);
    Hold(2 * kPlainDelay, "although more members answer than are declared");
    RetireOne();
    world_.RunFor(1s);
    for (const int i : members_) {
      Require(log_.status(i).metrics["log/recovered"] == 0,
              "a replica has recovered although the log is about to shrink");
    }
    AwaitChange(kPlainDelay - 1s, "the log shrinks");
  }

  void ReplaceDisk() {
    Stop(members_.back());
    Say("wipes the disk of replica", members_.back());
    log_.Wipe(members_.back());
    Start(members_.back());
    AwaitChange(kPlainDelay, "an empty replica replaces its predecessor");
  }

  // The witnesses of a disk's later starts remember them through their own
  // restarts.
  void RestoreDisk() {
    Shuffle();
    const int restored = members_.back();
    log_.Kill(restored);
    const FileSystem::NodePtr backup = log_.Backup(restored);
    Start(restored);
    CheckService();
    for (const int i : members_) Stop(i);
    Say("reverts the disk of replica", restored);
    log_.Restore(restored, backup);
    for (const int i : members_) Start(i);
    world_.RunFor(2s);
    Require(log_.Quarantined(restored), "a restored disk votes");
  }

  void ReplaceHost() {
    const int silent = RetireOne();
    world_.RunFor(3s);
    const int i = members_.emplace_back(Add(facts_.quorum));
    if (Interferes()) return ReturnInTime(silent);
    if (OneIn(2)) {
      RestartWithToken(i, "mistyped");
      Hold(kReplacementDelay + kChangeSlack, "without the join token");
      RestartWithToken(i, kJoinToken);
    }
    AwaitChange(kReplacementDelay, "a new host replaces a silent member");
  }

  // The silent member returns while its replacement is pending.
  void ReturnInTime(int silent) {
    Hold(random_->Between(0s, kReplacementDelay - 2s), "too early");
    Say("starts replica", silent, " again");
    Start(silent);
    Hold(kReplacementDelay + kChangeSlack, "although the member has returned");
    RetireOne();
    members_.push_back(silent);
  }

  void UseSpare() {
    const int spare = Add(facts_.quorum);
    CheckService();
    RetireOne();
    members_.push_back(spare);
    AwaitChange(kGoneAfter + kReplacementDelay, "a spare replaces a member");
  }

  absl::Status Request(const std::vector<int>& add,
                       const std::vector<int>& remove, bool bulk = false) {
    log::AdminRequest request;
    log::ChangeMembers& change = *request.mutable_change_members();
    for (const int i : add) change.add_add(log_.disks().MemberOn(i));
    for (const int i : remove) change.add_remove(log_.disks().MemberOn(i));
    if (bulk || !Interferes()) change.set_bulk(bulk);
    Say("adds {", absl::StrJoin(add, ", "), "} and removes {",
        absl::StrJoin(remove, ", "), "}");
    return console_.Ask(members_, request).status();
  }

  void Swap() {
    const bool bulk = OneIn(2);
    std::vector<int> added = {Add(facts_.quorum)};
    if (bulk) added.push_back(Add(facts_.quorum));
    const std::vector<int> removed(members_.end() - std::ssize(added),
                                   members_.end());
    world_.RunFor(3s);
    Expect(Request({}, {}), Code::kInvalidArgument, "an empty change");
    Expect(Request({}, added), Code::kNotFound, "removing a learner");
    Expect(Request({added[0], added[0]}, {}, true), Code::kInvalidArgument,
           "adding a replica twice");
    Expect(Request({}, members_, true), Code::kInvalidArgument, "removing all");
    if (bulk) Expect(Request(added, {}), Code::kInvalidArgument, "adding two");
    if (OneIn(2)) {
      Stop(added[0]);
      world_.RunFor(3s);
      Expect(Request(added, removed, bulk), Code::kDeadlineExceeded,
             "adding a dead replica");
      Start(added[0]);
    }
    Expect(Request(added, removed, bulk), Code::kOk, "a swap");
    std::ranges::copy(added, members_.end() - std::ssize(added));
    if (Interferes()) return ActOnSwap(removed);
    Expect(Request(added, removed, bulk), Code::kOk, "a repeated swap");
    if (OneIn(3)) {
      CheckService();
      Stop(members_[0]);
      Hold(kGoneAfter + kReplacementDelay + kChangeSlack, "to a removed one");
      Start(members_[0]);
    }
    for (const int i : removed) log_.Retire(i);
  }

  // The answer has said that the removed members may be stopped.
  void ActOnSwap(const std::vector<int>& removed) {
    for (const int i : removed) log_.Retire(i);
    Say("cuts the power");
    for (const int i : members_) log_.LosePower(i);
    for (const int i : members_) Start(i);
  }

  void StopOne() {
    const int live = members_.front();
    const int dead = members_.back();
    Stop(dead);
    CheckService();
    Expect(console_.Change(Goal::kCheckRemoval, dead, members_), Code::kOk,
           "the check whether a dead member may leave");
    Expect(console_.Change(Goal::kCheckRemoval, live, members_),
           facts_.quorum == 2 ? Code::kFailedPrecondition : Code::kOk,
           "the check whether a live member may leave");
    Expect(console_.Change(Goal::kAwaitMember, live, members_), Code::kOk,
           "waiting for a live member");
    Expect(console_.Change(OneIn(2) ? Goal::kAwaitMember : Goal::kAdd, dead,
                           members_),
           Code::kDeadlineExceeded, "waiting for a dead member");
    ScriptedRecovery host(world_, console_, {live});
    const auto steps = log_tool::RecoverLogs(host, log_.address(live).ip);
    Require(steps.ok() && steps->empty(), "a log with a majority is recovered");
    Start(dead);
  }

  void StopMajority() {
    const int survivor = members_.front();
    const std::vector<int> dead(members_.end() - facts_.quorum, members_.end());
    for (const int i : dead) log_.Kill(i);
    world_.RunFor(5s);
    const auto status = console_.Status({dead[0], survivor});
    if (!Expect(status.status(), Code::kOk, "a survivor's status")) return;
    const std::string& why = status->explanation();
    for (const int i : members_) {
      const std::string id = log::ShortId(log_.disks().MemberOn(i));
      Require(absl::StrContains(why, id) != log_.up(i) &&
                  absl::StrContains(why, "mesos-log force") &&
                  status->leader_address().empty(),
              "a survivor misreports the outage: " + why);
    }
    Expect(console_.Status(dead).status(), Code::kUnavailable,
           "the status of dead replicas");
    ScriptedRecovery host(world_, console_, members_);
    const uint64_t obstacle = random_->Below(4);
    if (obstacle == 1) host.leaders_of_agents->push_back("10.0.9.9:5050");
    if (obstacle == 2) host.leaders_of_agents = absl::UnknownError("no answer");
    const int at = obstacle == 3 ? dead[0] : survivor;
    Expect(log_tool::RecoverLogs(host, log_.address(at).ip).status(),
           obstacle == 0 ? Code::kCancelled : Code::kUnavailable,
           "a recovery that must not take place");
    for (const int i : dead) Start(i);
  }

  absl::Status Perform(Action action, int i) {
    Say("takes a step of `mesos recover` at replica", i);
    if (action == Action::kJoin)
      return console_.Change(Goal::kAdd, i, members_);
    log_.Kill(i);
    if (action == Action::kDiscard) {
      log_.Wipe(i);
    } else {
      ASSIGN_OR_RETURN(facts_.generation, log_.Force(i));
    }
    Start(i);
    return absl::OkStatus();
  }

  void Recover() {
    for (size_t n = 1; n < members_.size(); ++n) log_.Kill(members_[n]);
    for (const int i : members_) {
      const bool is_first = log_.up(i);
      if (!is_first) Start(i);
      world_.RunFor(4s);
      const log::LogStatus old = log_.status(i);
      Require(is_first || (!old.voting &&
                           absl::StrContains(old.explanation, "generation")),
              "a replica of an earlier generation does not stop");
      ScriptedRecovery host(world_, console_, members_);
      host.perform = [this, i](Action action) { return Perform(action, i); };
      const auto steps = log_tool::RecoverLogs(host, log_.address(i).ip);
      if (!Expect(steps.status(), Code::kOk, "a recovery")) return;
      const Action first = is_first ? Action::kForce : Action::kDiscard;
      Require(!steps->empty() && steps->front().action == first &&
                  log_.disks().Votes(i),
              "a recovery takes the wrong steps");
    }
  }

  World& world_;
  const Plan& plan_;
  const std::unique_ptr<io::Random> random_;
  LogFacts facts_;
  std::vector<int> members_;
  LogCluster log_;
  LogConsole console_;
};

}  // namespace

Plan DrawMembersPlan(uint64_t seed) {
  const auto random = io::SeededRandom(seed).Split("members plan");
  constexpr uint64_t kQuorums[] = {1, 2, 2, 2, 3};
  Plan plan;
  plan.Add({"quorum", Plan::Kind::kSize, kQuorums[random->Below(5)], 1, 3});
  plan.Add({"steps", Plan::Kind::kSize, 1 + random->Below(3), 1, 50});
  const uint64_t other_token = random->Below(3) == 0 ? 1 : 0;
  plan.Add({"other-token", Plan::Kind::kOption, other_token, 0, 1});
  plan.Add({"restore", Plan::Kind::kOption, random->Below(2), 0, 1});
  const uint64_t mistakes = std::max<uint64_t>(random->Below(8), 3) - 3;
  plan.Add({"mistakes", Plan::Kind::kStrength, mistakes, 0, 50});
  plan.Add({"truncations", Plan::Kind::kOption, random->Below(2), 0, 1});
  const uint64_t founded = random->Below(5) == 0 ? 1 : 0;
  plan.Add({"founded", Plan::Kind::kOption, founded, 0, 1});
  plan.Add({"host-decides", Plan::Kind::kOption, random->Below(2), 0, 1});
  plan.Add({"interference", Plan::Kind::kOption, random->Below(2), 0, 1});
  const uint64_t reverts = random->Below(4) == 0 ? 2 + random->Below(12) : 0;
  plan.Add({"reverts", Plan::Kind::kStrength, reverts, 0, 50});
  plan.Add({"unused", Plan::Kind::kOption, random->Below(2), 0, 1});
  plan.Add({"turns", Plan::Kind::kOption, random->Below(2), 0, 1});
  return plan;
}

void RunMembersSwarm(World& world, const Plan& plan) {
  if (const uint64_t reverts = plan.at("reverts"); reverts > 0)
    return RevertDisks(world, 2 * static_cast<int>(plan.at("quorum")) - 1,
                       reverts, plan.at("truncations") != 0);
  if (const uint64_t mistakes = plan.at("mistakes"); mistakes > 0)
    return MakeMistakes(world, *world.NewRandom("mistakes"), mistakes,
                        {.truncates = plan.at("truncations") != 0,
                         .is_founded = plan.at("founded") != 0,
                         .host_decides = plan.at("host-decides") != 0,
                         .is_unused = plan.at("unused") != 0,
                         .takes_turns = plan.at("turns") != 0});
  MembersSwarm(world, plan).Run();
}

}  // namespace quorate::sim
