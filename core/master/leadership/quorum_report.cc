#include "core/master/leadership/quorum_report.h"

#include <algorithm>
#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/base/json/writer.h"
#include "core/base/version.h"
#include "core/protocol/monitoring/certificate_expiry.h"
#include "core/protocol/wire/leader_term.h"

namespace quorate::master {
namespace {

using json::JsonWriter;
using log::LogStatus;
using Health = QuorumReport::Health;
using Member = QuorumReport::Member;
using Problem = QuorumReport::Problem;
using Severity = QuorumReport::Severity;
using Need = LogStatus::Need;

constexpr char kWait[] = "wait some seconds";
constexpr char kReplace[] =
    "start another one in its place, with an empty --work_dir, and wait for "
    "its "
    "vote or run 'mesos-log members replace OLD NEW'";

// What a member's state means, and what to do about it. `what` follows the
// member's name.
struct Meaning {
  const char* state;
  Severity severity;
  const char* what;
  std::string remedy;
  Need need = Need::kOther;
};

const std::vector<Meaning>& Meanings() {
  static const auto& meanings = *new std::vector<Meaning>{
      {"missing", Severity::kWarning, "does not answer",
       absl::StrCat("start it, or check its network connection; if its "
                    "machine is lost, ",
                    kReplace,
                    "; to do without it, restart the others with a smaller "
                    "--quorum, or run 'mesos-log members remove ID'"),
       Need::kNewMember},
      {"behind", Severity::kWarning, "has not caught up with the log",
       "wait for it to catch up; if it does not, check its disk and network"},
      {"not voting", Severity::kWarning, "answers, but does not vote",
       "its own /quorum shows what it is waiting for"},
      {"disk full", Severity::kWarning, "has no space left on its disk",
       "make space for its --work_dir; it then resumes by itself"},
      {"damaged", Severity::kWarning, "has found damaged records on its disk",
       "wait until it has repaired them from its peers; then replace the disk"},
      {"quarantined", Severity::kWarning,
       "must not vote any more: its disk is not the one that it promised with, "
       "as after restoring a backup or copying a disk",
       absl::StrCat("stop it and move its --work_dir away; ", kReplace),
       Need::kNewMember},
      {"cloned", Severity::kWarning,
       "was cloned, or restored from a backup: its disk is not the one that it "
       "promised with, and no copy of it votes",
       absl::StrCat(
           "stop it, and any other that runs with a copy of that disk; "
           "move their --work_dir away; ",
           kReplace),
       Need::kNewMember},
      {"foreign", Severity::kWarning, "belongs to another log",
       "stop it, or give it its own --masters, or its own path in --zk"},
      {"misconfigured", Severity::kWarning, "declares another --quorum", ""},
      {"learner", Severity::kNote,
       "follows without a vote: it is not one of the log's members",
       "'mesos-log members add ID' gives it a vote, 'replace OLD ID' the one "
       "of another; or restart all masters with the new --masters (with "
       "ZooKeeper, the new --quorum), and wait"},
      {"dropped", Severity::kWarning,
       "has lost its vote, because the others declare a smaller --quorum",
       "if that was a mistake, restart the others with this one's --quorum; "
       "if the cluster should be smaller, stop this one for good"},
      {"forming", Severity::kCritical, "has not found its log yet",
       "start all masters, each with the same --masters (with ZooKeeper, the "
       "same --quorum)"},
      {"opening", Severity::kWarning, "is reading its disk", kWait},
  };
  return meanings;
}

const Meaning* MeaningOf(const std::string& state) {
  for (const Meaning& meaning : Meanings()) {
    if (state == meaning.state) return &meaning;
  }
  return nullptr;
}

bool GivesVotes(const Member& member) {
  return member.votes &&
         (member.state == "ok" || member.state == "behind" ||
          member.state == "damaged" || member.state == "misconfigured");
}

// How many more failures the log tolerates while `alive` members vote.
size_t Tolerated(size_t alive, size_t quorum) {
  return alive < quorum ? 0 : alive - quorum;
}

std::string AddressOf(const mesos::v1::MasterInfo& info) {
  return absl::StrCat(info.address().ip(), ":", info.address().port());
}

std::string NameOf(const Member& member) {
  if (!member.address.empty()) return member.address;
  return absl::StrCat("replica ", absl::BytesToHexString(member.id));
}

class Reporter {
 public:
  Reporter(const LogStatus& log, const LeadershipState& leadership_state,
           const mesos::v1::MasterInfo& me)
      : log_(log), leadership_state_(leadership_state) {
    report_.phase = leadership_state.phase;
    report_.leader = leadership_state.leader;
    report_.me = me;
    report_.cluster_id = log.cluster_id;
    report_.generation = log.generation;
    report_.voters = log.members.size();
    report_.quorum = log.members.size() / 2 + 1;
    report_.complete =
        leadership_state.phase == LeadershipState::Phase::kLeading &&
        log.state == LogStatus::State::kLeading;
  }

  QuorumReport Make() {
    report_.url_prefix = leadership_state_.url_prefix;
    AddMembers();
    JudgeElection();
    for (const Member& member : report_.members) Judge(member);
    JudgeLeadership();
    JudgeLog();
    std::stable_sort(report_.problems.begin(), report_.problems.end(),
                     [](const Problem& a, const Problem& b) {
                       return a.severity > b.severity;
                     });
    report_.health = Health::kHealthy;
    if (!report_.problems.empty()) {
      const Severity gravest = report_.problems.front().severity;
      if (gravest == Severity::kWarning) report_.health = Health::kDegraded;
      if (gravest == Severity::kCritical) report_.health = Health::kUnavailable;
    }
    return std::move(report_);
  }

 private:
  void AddMembers() {
    AddSelf();
    for (const LogStatus::Peer& peer : log_.peers) AddPeer(peer);
    for (const LogStatus::Refusal& refusal : log_.refusals) {
      const bool known = std::any_of(
          report_.members.begin(), report_.members.end(),
          [&](const Member& m) { return m.address == refusal.address; });
      if (known) continue;
      Member non_member;
      non_member.address = refusal.address;
      non_member.state = "foreign";
      report_.members.push_back(std::move(non_member));
    }
  }

  void AddSelf() {
    Member self;
    self.id = log_.member_id;
    self.address = AddressOf(report_.me);
    self.self = true;
    self.leads = report_.complete;
    self.votes = std::count(log_.members.begin(), log_.members.end(),
                            log_.member_id) > 0;
    self.learned_upto = log_.learned_upto;
    self.declared_quorum = log_.declared_quorum;
    self.silent = io::Duration::zero();
    self.state = OwnState();
    if (self.state == "ok" && IsMisconfigured(self)) {
      self.state = "misconfigured";
    }
    report_.members.push_back(std::move(self));
  }

  std::string OwnState() const {
    const bool serves = log_.state == LogStatus::State::kFollowing ||
                        log_.state == LogStatus::State::kElecting ||
                        log_.state == LogStatus::State::kLeading;
    if (!serves) return log::ToString(log_.state);
    if (!log_.voting) return "not voting";
    if (Metric("log/disk_full") > 0) return "disk full";
    return Metric("log/damaged") > 0 ? "damaged" : "ok";
  }

  double Metric(const std::string& name) const {
    auto metric = log_.metrics.find(name);
    return metric == log_.metrics.end() ? 0 : metric->second;
  }

  void AddPeer(const LogStatus::Peer& peer) {
    // This is a removed member, or a new replica that went away.
    if (!peer.member && peer.state == "silent") return;
    Member member;
    member.id = peer.id;
    member.address = peer.address;
    member.votes = peer.member;
    member.leads = IsLeader(peer) && HasLeader();
    member.learned_upto = peer.learned_upto;
    member.declared_quorum = peer.declared_quorum;
    if (peer.silent != io::Duration::max()) member.silent = peer.silent;
    member.state = StateOf(peer);
    if (member.state == "ok" && IsMisconfigured(member)) {
      member.state = "misconfigured";
    }
    report_.members.push_back(std::move(member));
  }

  std::string StateOf(const LogStatus::Peer& peer) const {
    if (peer.state == "cloned" || peer.state == "quarantined" ||
        peer.state == "dropped") {
      return peer.state;
    }
    if (!peer.member) return "learner";
    if (peer.state != "silent") {
      return report_.complete || peer.state != "behind" ? peer.state : "ok";
    }
    if (RefusalAt(peer.address) != nullptr) return "foreign";
    // Followers need not exchange messages, but they do keep a link to each
    // other.
    const bool link = peer.protocol_version != 0;
    return report_.complete || !link ? "missing" : "unknown";
  }

  const LogStatus::Refusal* RefusalAt(const std::string& address) const {
    for (const LogStatus::Refusal& refusal : log_.refusals) {
      if (refusal.address == address) return &refusal;
    }
    return nullptr;
  }

  bool IsMisconfigured(const Member& member) const {
    return member.declared_quorum > 0 && report_.voters > 0 &&
           static_cast<size_t>(member.declared_quorum) != report_.quorum;
  }

  // True if every voter expects more members, as after a restore or a force.
  bool LacksMembers() const {
    return std::ranges::all_of(report_.members, [this](const Member& member) {
      return !member.votes ||
             static_cast<size_t>(member.declared_quorum) > report_.quorum;
    });
  }

  void Judge(const Member& member) {
    const Meaning* meaning = MeaningOf(member.state);
    if (meaning == nullptr) return;
    Problem problem{.severity = meaning->severity,
                    .kind = meaning->state,
                    .master = NameOf(member),
                    .what = meaning->what,
                    .remedy = meaning->remedy,
                    .need = meaning->need};
    Detail(member, &problem);
    if (member.self && !log_.explanation.empty()) ExplainSelf(&problem);
    OverrideRemedy(&problem);
    report_.problems.push_back(std::move(problem));
  }

  // The usual remedies change the members. That is needless if the leader is
  // about to, and impossible without a majority.
  void OverrideRemedy(Problem* problem) const {
    const std::string& state = problem->kind;
    if ((state == "missing" || problem->need == Need::kMajority) &&
        !report_.complete && !HasLeader() &&
        !leadership_state_.election_problem.empty()) {
      problem->remedy = absl::StrCat(
          state == "missing" ? "it" : "they",
          " may well run, because masters find each other through ZooKeeper; "
          "solve that problem first");
    } else if (state == "missing" && (log_.need == Need::kMissingChanges ||
                                      (!HasLeader() && !MajorityIsHere()))) {
      problem->remedy = "start it, or check its network connection";
    } else if (state == "missing" && IsChanging()) {
      problem->remedy =
          "start it, unless it is gone for good; " + log_.explanation;
    } else if ((state == "learner" || state == "dropped" ||
                state == "misconfigured") &&
               IsChanging()) {
      problem->remedy = "wait: " + log_.explanation;
    } else if (const std::string awaited = AwaitedForGrowth();
               (state == "learner" || state == "misconfigured") &&
               !awaited.empty()) {
      problem->remedy =
          absl::StrCat("the log grows once the leader hears from ", awaited,
                       "; check both directions of that connection");
    } else {
      return;
    }
    problem->need = Need::kOther;
  }

  // A silent member may still declare the old size, so it delays a growth that
  // all other masters declare. Returns "" if none does.
  std::string AwaitedForGrowth() const {
    if (!report_.complete || report_.members.size() <= report_.voters)
      return "";
    std::vector<std::string> silent;
    for (const Member& member : report_.members) {
      if (member.state != "missing" &&
          static_cast<size_t>(member.declared_quorum) <= report_.quorum)
        return "";
      if (member.state == "missing" && member.votes)
        silent.push_back(NameOf(member));
    }
    return absl::StrJoin(silent, " and ");
  }

  bool IsChanging() const { return Metric("log/members_changing") > 0; }

  // A master knows why its own replica does not vote.
  void ExplainSelf(Problem* problem) const {
    const std::string& state = problem->kind;
    const bool waits =
        state == "forming" || state == "opening" || state == "not voting";
    if (!waits && state != "learner" && state != "quarantined") return;
    problem->what = log_.explanation;
    if (!log_.remedy.empty()) {
      problem->remedy = log_.remedy;
      problem->need = log_.need;
    } else if (waits) {
      problem->remedy =
          absl::StrCat(kWait, "; then start those that it waits for");
    }
  }

  void Detail(const Member& member, Problem* problem) const {
    const std::string& state = member.state;
    if (state == "missing" && member.silent) {
      absl::StrAppend(
          &problem->what, "; it was last seen ",
          std::chrono::duration_cast<std::chrono::seconds>(*member.silent)
              .count(),
          " s ago");
    } else if (state == "behind") {
      absl::StrAppend(&problem->what, ": ", member.learned_upto, " of ",
                      log_.learned_upto, " positions");
    } else if (state == "misconfigured") {
      const size_t right = report_.quorum;
      problem->what =
          absl::StrCat("runs with --quorum=", member.declared_quorum, ", for ",
                       2 * member.declared_quorum - 1, " masters; the log has ",
                       report_.voters);
      problem->remedy =
          LacksMembers()
              ? absl::StrCat(
                    "start the other masters with an empty --work_dir; they "
                    "get their votes within seconds, or with 'mesos-log "
                    "members add ID'; to stay at ",
                    report_.voters, ", start it again with --quorum=", right)
              : absl::StrCat("start it again with --quorum=", right,
                             ", unless the number of masters is being changed: "
                             "then start all of them with the new one, and the "
                             "log follows within seconds");
      problem->remedy += ". Without --quorum, the length of --masters decides";
    } else if (const auto* refusal = RefusalAt(member.address);
               state == "foreign" && refusal != nullptr) {
      problem->what = refusal->reason;
      if (!refusal->remedy.empty()) problem->remedy = refusal->remedy;
      const auto& needs = log_.needs_of_refusals;
      problem->need = needs.contains(refusal->address)
                          ? needs.at(refusal->address)
                          : Need::kOther;
    }
  }

  // A problem with the election or the announcement is the cause of the
  // problems that are added later.
  void JudgeElection() {
    if (leadership_state_.election_problem.empty()) return;
    Add(report_.complete || HasLeader() ? Severity::kWarning
                                        : Severity::kCritical,
        "election", leadership_state_.election_problem,
        "check that ZooKeeper runs, that this master reaches it, and that it "
        "may "
        "write below the path in --zk, which no other cluster may "
        "use; the master then resumes by itself");
  }

  void JudgeLeadership() {
    if (log_.need == Need::kMissingChanges) {
      return Add(Severity::kCritical, "missing changes", log_.explanation,
                 log_.remedy, log_.need);
    }
    switch (leadership_state_.phase) {
      case LeadershipState::Phase::kLeading:
        if (!report_.complete) {
          return Add(Severity::kCritical, "no leader",
                     "is losing its leadership of the log",
                     "wait some seconds for another master to be elected");
        }
        report_.epoch = leadership_state_.epoch;
        return CountVotes();
      case LeadershipState::Phase::kRecovering:
        return JudgeRecovery();
      case LeadershipState::Phase::kFollowing:
        return JudgeLeader();
    }
  }

  void CountVotes() {
    const size_t alive = static_cast<size_t>(std::count_if(
        report_.members.begin(), report_.members.end(), GivesVotes));
    report_.tolerates = Tolerated(alive, report_.quorum);
    if (alive >= report_.quorum) return;
    // No master is lost, so advice on a recovery would do harm.
    const auto full =
        std::ranges::count_if(report_.members, [](const Member& each) {
          return each.votes && each.state == "disk full";
        });
    if (alive + full >= report_.quorum) {
      for (Problem& problem : report_.problems) {
        if (problem.kind == "disk full") problem.severity = Severity::kCritical;
      }
      return;
    }
    Add(Severity::kCritical, "no quorum",
        absl::StrCat("reaches ", alive, " of ", report_.voters,
                     " voting masters, itself included; ", report_.quorum,
                     " are needed"),
        "see the problems of the other masters");
  }

  // Judges a master that is elected and still recovering.
  void JudgeRecovery() {
    const bool has_log = log_.state == LogStatus::State::kLeading;
    const bool has_cause = !leadership_state_.election_problem.empty();
    if (has_log && has_cause) return;
    const bool can_wait =
        has_log || has_cause || report_.voters == 0 || MajorityIsHere();
    Add(Severity::kCritical, "recovering",
        absl::StrCat("is elected, and does not lead yet",
                     Because(log_.explanation)),
        can_wait ? kWait : absl::StrCat(kWait, "; then ", StartMajority()),
        can_wait ? Need::kOther : Need::kMajority);
  }

  bool Votes() const { return log_.voting && report_.members.front().votes; }

  // True if the log's leader is the elected master. Replicas that do not vote
  // are not notified of every leader of the log.
  bool AgreesOnLeader() const {
    return leadership_state_.leader &&
           (!Votes() ||
            leadership_state_.leader->id() == leadership_state_.log_leader_id);
  }

  // True if `peer` is the elected master.
  bool IsLeader(const LogStatus::Peer& peer) const {
    return leadership_state_.leader && peer.state != "silent" &&
           peer.address == AddressOf(*leadership_state_.leader);
  }

  bool HasContactWithLeader() const {
    return std::any_of(log_.peers.begin(), log_.peers.end(),
                       [this](const auto& peer) { return IsLeader(peer); });
  }

  // True if this master follows, and knows of nothing that keeps the elected
  // master from leading.
  bool HasLeader() const {
    if (leadership_state_.phase != LeadershipState::Phase::kFollowing)
      return false;
    switch (log_.state) {
      case LogStatus::State::kOpening:
      case LogStatus::State::kForming:
      case LogStatus::State::kQuarantined:
        return leadership_state_.leader
            .has_value();  // No replica sends it messages.
      default:
        return AgreesOnLeader() && HasContactWithLeader();
    }
  }

  // Judges a follower's view of the leader.
  void JudgeLeader() {
    if (!leadership_state_.leader) return JudgeNoLeader();
    if (leadership_state_.leader->id() == leadership_state_.log_leader_id) {
      report_.epoch = leadership_state_.log_leader_epoch;
    }
    if (HasLeader()) return;
    if (AgreesOnLeader()) {
      return Add(
          Severity::kCritical, "no leader",
          absl::StrCat("cannot reach ", leadership_state_.leader->pid(),
                       ", which was elected"),
          "check that the elected master runs and is reachable from this one");
    }
    Add(Severity::kCritical, "recovering",
        absl::StrCat(leadership_state_.leader->pid(),
                     " is elected, and the log does not say so yet"),
        "wait some seconds; if that does not help, look at what that master "
        "says");
  }

  void JudgeNoLeader() {
    // The cause has been reported already.
    if (!leadership_state_.election_problem.empty() ||
        log_.state == LogStatus::State::kForming) {
      return;
    }
    Add(Severity::kCritical, "no leader",
        absl::StrCat("knows no leader", Because(log_.explanation)),
        NoLeaderRemedy(), NoLeaderNeed());
  }

  Need NoLeaderNeed() const {
    if (log_.state == LogStatus::State::kOpening ||
        log_.state == LogStatus::State::kQuarantined)
      return Need::kOther;
    if (!MajorityIsHere()) return Need::kMajority;
    return log_.voting ? Need::kOther : log_.need;
  }

  std::string NoLeaderRemedy() const {
    if (log_.state == LogStatus::State::kOpening) return kWait;
    if (log_.state == LogStatus::State::kQuarantined) {
      return "ask another master; a quarantined one does not learn the leader";
    }
    if (!MajorityIsHere()) return StartMajority();
    if (!log_.voting && !log_.remedy.empty()) return log_.remedy;
    // A restarted replica votes again on all that it had no space to store.
    if (Metric("log/disk_full") > 0)
      return "make space on the masters' full disks; an election may need it";
    return absl::StrCat(kWait,
                        ": enough masters run to elect one; if none leads "
                        "then, check /quorum on each of them");
  }

  // This is an estimate: of some members, this master may know only that it has
  // a link to them.
  bool MajorityIsHere() const {
    const auto here = std::count_if(
        report_.members.begin(), report_.members.end(), [](const Member& m) {
          return m.votes && (GivesVotes(m) || m.state == "unknown" ||
                             m.state == "not voting" || m.state == "disk full");
        });
    return static_cast<size_t>(here) >= report_.quorum;
  }

  std::string StartMajority() const {
    const auto barred =
        std::ranges::count_if(report_.members, [](const Member& m) {
          return m.votes && (m.state == "quarantined" || m.state == "cloned");
        });
    if (report_.voters - static_cast<size_t>(barred) < report_.quorum) {
      return "too few masters may still vote; stop all masters, run "
             "'mesos-log force' on one that is not quarantined, and start the "
             "others empty (on hosts from 'mesos init', run 'mesos recover' "
             "there instead, and then on the others)";
    }
    return absl::StrCat("start the masters that do not run: ", report_.quorum,
                        " of ", report_.voters,
                        " are needed; if their logs are lost, stop all "
                        "masters, run 'mesos-log force' on the one that has "
                        "learned the most, and start the others empty");
  }

  // Adds the remaining problems that the log reports.
  void JudgeLog() {
    if (report_.voters > 0 && report_.voters % 2 == 0) {
      Add(Severity::kNote, "even number",
          absl::StrCat("has ", report_.voters,
                       " masters in its log, which tolerate no more failures "
                       "than ",
                       report_.voters - 1),
          "add one, or remove one: 'mesos-log members'");
    }
    if (report_.complete && !log_.explanation.empty() &&
        log_.need != Need::kMissingChanges) {
      Add(Severity::kNote, "log", log_.explanation,
          "none; if it persists, run 'mesos-log status'");
    }
  }

  // Adds a problem that concerns this master.
  void Add(Severity severity, absl::string_view kind, absl::string_view what,
           absl::string_view remedy, Need need = Need::kOther) {
    report_.problems.push_back({severity, std::string(kind),
                                NameOf(report_.members.front()),
                                std::string(what), std::string(remedy), need});
  }

  static std::string Because(const std::string& explanation) {
    return explanation.empty() ? "" : absl::StrCat(": ", explanation);
  }

  const LogStatus& log_;
  const LeadershipState& leadership_state_;
  QuorumReport report_;
};

const char* ToString(Health health) {
  constexpr const char* kNames[] = {"healthy", "degraded", "unavailable"};
  return kNames[static_cast<int>(health)];
}

const char* ToString(Severity severity) {
  constexpr const char* kNames[] = {"note", "warning", "critical"};
  return kNames[static_cast<int>(severity)];
}

const char* ToString(LeadershipState::Phase phase) {
  constexpr const char* kNames[] = {"following", "recovering", "leading"};
  return kNames[static_cast<int>(phase)];
}

void WriteMaster(JsonWriter& w, const mesos::v1::MasterInfo& info) {
  w.Key("id").String(info.id());
  w.Key("address").String(AddressOf(info));
  w.Key("hostname").String(info.hostname());
  w.Key("port").Uint(info.port());
  w.Key("version").String(info.version());
}

void WriteMembers(JsonWriter& w, const std::vector<Member>& members) {
  w.Key("masters").StartArray();
  for (const Member& member : members) {
    w.StartObject();
    w.Key("id").String(absl::BytesToHexString(member.id));
    w.Key("address").String(member.address);
    w.Key("self").Bool(member.self);
    w.Key("leads").Bool(member.leads);
    w.Key("votes").Bool(member.votes);
    w.Key("state").String(member.state);
    if (member.silent) {
      w.Key("silent_seconds")
          .Double(std::chrono::duration<double>(*member.silent).count());
    }
    w.Key("learned_upto").Uint(member.learned_upto);
    if (member.declared_quorum > 0) {
      w.Key("declared_quorum").Int(member.declared_quorum);
    }
    w.EndObject();
  }
  w.EndArray();
}

void WriteProblems(JsonWriter& w, const std::vector<Problem>& problems) {
  w.Key("problems").StartArray();
  for (const Problem& problem : problems) {
    w.StartObject();
    w.Key("severity").String(ToString(problem.severity));
    w.Key("kind").String(problem.kind);
    w.Key("master").String(problem.master);
    w.Key("what").String(problem.what);
    w.Key("remedy").String(problem.remedy);
    w.EndObject();
  }
  w.EndArray();
}

}  // namespace

QuorumReport MakeQuorumReport(const LogStatus& log,
                              const LeadershipState& leadership_state,
                              const mesos::v1::MasterInfo& me) {
  return Reporter(log, leadership_state, me).Make();
}

void AddStaleGeneration(uint32_t accepted, QuorumReport& report) {
  report.health = Health::kUnavailable;
  report.problems.insert(
      report.problems.begin(),
      {.severity = Severity::kCritical,
       .kind = "stale generation",
       .master = AddressOf(report.me),
       .what = absl::StrCat(
           "is refused by agents that have accepted generation ", accepted,
           "; its log has generation ", report.generation),
       .remedy = wire::StaleGenerationRemedy(accepted),
       .need = Need::kMajority});
}

void AdviseJoinedHosts(QuorumReport& report) {
  for (Problem& problem : report.problems) {
    std::string& remedy = problem.remedy;
    if (problem.need == Need::kOneHistory) {
      remedy =
          "if that host is a copy of another, switch it off; if its history is "
          "the one to keep, switch the other off and run 'mesos recover' on "
          "it; if it was reverted to a snapshot, run 'mesos recover' there "
          "while the other masters run";
    } else if (problem.kind == "no quorum" || problem.need == Need::kMajority) {
      remedy =
          "start the master hosts that are down; if they are lost, run 'mesos "
          "recover' on one that is left";
    } else if (problem.need == Need::kNewGeneration) {
      remedy =
          "the cluster was recovered without this host; run 'mesos recover' "
          "here once it reaches the new masters";
    } else if (problem.need == Need::kNewMember) {
      remedy = absl::StrCat(
          problem.kind == "missing" ? "start it; if its host is lost, " : "",
          "run 'mesos leave HOST --dead', and 'mesos join' on a new host");
    } else if (problem.kind == "learner") {
      remedy =
          "wait some seconds, since its host is joining or has just left; if "
          "that does not help, repeat its 'mesos join' or 'mesos leave'";
    } else if (problem.kind == "even number") {
      remedy = "add one with 'mesos join', or remove one with 'mesos leave'";
    }
  }
}

void AddCertificateExpiry(const std::optional<io::CertificateExpiry>& expiry,
                          io::WallTime now, QuorumReport& report) {
  const auto what = monitoring::ExpiryWarning(expiry, now);
  if (!what) return;
  const bool expired = expiry->time <= now;
  const Severity severity = expired ? Severity::kWarning : Severity::kNote;
  report.problems.insert(
      std::ranges::find_if(
          report.problems,
          [&](const auto& other) { return other.severity < severity; }),
      {severity, "certificate", AddressOf(report.me), *what,
       std::string(monitoring::kExpiryRemedy)});
  if (expired && report.health == Health::kHealthy) {
    report.health = Health::kDegraded;
  }
}

void AddUnreadableSecrets(size_t count, QuorumReport& report) {
  if (count == 0) return;
  report.problems.insert(
      std::ranges::find_if(report.problems,
                           [](const auto& other) {
                             return other.severity < Severity::kWarning;
                           }),
      {Severity::kWarning, "secrets_key", AddressOf(report.me),
       absl::StrCat("The master at ", AddressOf(report.me),
                    " lacks the key of ", count,
                    " of the stored secrets. While it leads, no task that uses "
                    "them can start."),
       "Add the former key to its --secrets_key, and run `mesos secret rekey`. "
       "If that key is lost, delete those secrets and set them again."});
  if (report.health == Health::kHealthy) report.health = Health::kDegraded;
}

std::string QuorumJson(const QuorumReport& report) {
  std::string text;
  JsonWriter w(&text);
  w.StartObject();
  w.Key("status").String(ToString(report.health));
  w.Key("healthy").Bool(report.health == Health::kHealthy);
  w.Key("complete").Bool(report.complete);
  w.Key("phase").String(ToString(report.phase));
  w.Key("master").StartObject();
  WriteMaster(w, report.me);
  w.EndObject();
  if (report.leader) {
    w.Key("leader").StartObject();
    WriteMaster(w, *report.leader);
    if (report.epoch > 0) w.Key("epoch").Uint(report.epoch);
    w.EndObject();
    if (!report.complete) {
      w.Key("ask").String(absl::StrCat(report.url_prefix,
                                       AddressOf(*report.leader), "/quorum"));
    }
  }
  w.Key("cluster_id").String(absl::BytesToHexString(report.cluster_id));
  w.Key("generation").Uint(report.generation);
  w.Key("voters").Uint(report.voters);
  w.Key("quorum").Uint(report.quorum);
  if (report.tolerates) w.Key("tolerates").Uint(*report.tolerates);
  WriteMembers(w, report.members);
  WriteProblems(w, report.problems);
  if (!report.token_expires.empty())
    w.Key("token_expires").String(report.token_expires);
  w.EndObject();
  return text;
}

}  // namespace quorate::master
