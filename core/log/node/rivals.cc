#include "core/log/node/rivals.h"

#include <algorithm>
#include <bit>
#include <chrono>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/log/paxos/messages.h"
#include "core/log/paxos/missing_changes.h"
#include "core/log/paxos/usage.h"

namespace quorate::log {
namespace {

constexpr size_t kMaxRivals = 64;
// Longer than a copy needs to find its original, even on a host that boots.
constexpr io::Duration kSeniorityUnit = std::chrono::seconds(30);
constexpr io::Duration kLeaderHeardWithin = std::chrono::seconds(1);
// Longer than a leader takes to notice that it has lost its majority.
constexpr io::Duration kEarlierGenerationWorks = std::chrono::seconds(5);
// Longer than a failover takes, even through ZooKeeper.
constexpr io::Duration kEarlierGenerationElects = std::chrono::seconds(15);

// A provider soon gives the address of a removed server to someone else.
constexpr io::Duration kFormerAddressLifetime = std::chrono::days(90);
constexpr size_t kMaxDefeatBytes = 1024;
// Longer than a master takes between two requests to its host's other logs.
constexpr io::Duration kHostWaitsFor = std::chrono::seconds(5);

// A partition or a restart of a cluster that was seen to work must not give the
// lead back to the replica that waits for it.
bool IsRemembered(Relation relation, const Claim& claim) {
  if (relation != Relation::kOtherCluster) return false;
  return claim.standing.members() > 1 || claim.standing.expects_more();
}

}  // namespace

Rivals::Rivals(const io::Clock& clock, const LogOptions& options,
               const LocalReplica& replica, const Applier& applier,
               const PeerTable& peer_table, HelloSender& hellos,
               const ProposerDriver& proposer, LossWatch& losses,
               VotingGate& gate)
    : clock_(clock),
      options_(options),
      replica_(replica),
      applier_(applier),
      peer_table_(peer_table),
      hellos_(hellos),
      proposer_(proposer),
      losses_(losses),
      gate_(gate) {}

bool Rivals::ExpectsMore() const {
  const bool record_decides =
      !options_.record.empty() && !options_.builtin_election;
  return applier_.Alone() && options_.quorum > 1 && !record_decides;
}

Standing Rivals::OwnStanding() const {
  Standing standing;
  standing.set_superseded(replica_.superseded());
  standing.set_directory(options_.directory.substr(0, kMaxReasonBytes));
  standing.set_replaying(!applier_.recovered());
  if (standing.replaying() || !replica_.active()) return standing;
  const io::Instant now = clock_.Now();
  const bool alone = applier_.Alone();
  // What an only member has voted for is chosen, and outlives a crash.
  const uint64_t length =
      std::max(applier_.applied(), alone ? replica_.acceptor().voted_end() : 0);
  standing.set_members(applier_.config().members_size());
  standing.set_length(length);
  standing.set_alone(alone);
  standing.set_expects_more(ExpectsMore());
  standing.set_leads(proposer_.leading());
  standing.set_has_leader(
      applier_.missing().empty() &&
      (proposer_.leading() ||
       (last_heartbeat_ && now - *last_heartbeat_ < kLeaderHeardWithin)));
  // The mere passing of time must not depose a rival that has taken writes.
  const io::Instant until = outranked_since_.value_or(now);
  const auto units = static_cast<uint64_t>(
      (until - std::min(until, first_led_.value_or(until))) / kSeniorityUnit);
  standing.set_seniority(static_cast<uint32_t>(std::bit_width(units)));
  standing.set_moved(replica_.identity().has_former_address());
  standing.set_unused_generation(alone &&
                                 applier_.config().reason() == kForcedReason &&
                                 length == applier_.config_position() + 1);
  for (const auto& [nonce, heard] : forks_) standing.add_forks(nonce);
  standing.set_former_address(FormerAddress());
  AddUsage(standing);
  return standing;
}

void Rivals::AddUsage(Standing& standing) const {
  if (options_.rivalry == LogOptions::Rivalry::kByLength) return;
  *standing.add_usage() = standing.alone() || has_chosen_votes_
                              ? UsageWithVotes()
                              : applier_.usage();
  standing.set_host_waits(clock_.Now() < host_waits_until_);
  if (!on_dispute_) return;
  standing.set_survey(survey_);
  standing.mutable_usage()->Add(usage_of_host_.begin(), usage_of_host_.end());
}

// After a power cut, the latest entries are only votes.
Usage Rivals::UsageWithVotes() const {
  Usage usage = applier_.usage();
  for (const auto& [position, slot] : replica_.acceptor().Unsettled()) {
    if (position >= applier_.applied() && slot.entry)
      RecordUsage(position, *slot.entry, usage);
  }
  return usage;
}

// Catching up with that history would overwrite the only copy of a change.
bool Rivals::HasVotedForMissing(const Standing& other) const {
  if (other.usage().empty() || !other.usage(0).has_missing()) return false;
  const uint32_t generation = replica_.identity().generation();
  const Usage own = UsageWithVotes();
  return std::ranges::any_of(MissingChanges(other.usage(0), generation),
                             [&](const witness::Change& change) {
                               return HasChange(own, generation, change);
                             });
}

// A member that has come back with another history has seen its changes
// committed. A copy of a member is no witness, because Judge deals with copies.
void Rivals::HearWitness(const LogMessage& message) {
  const Standing& standing = message.hello().standing();
  if (standing.usage().empty() || standing.alone() || standing.has_leader() ||
      message.hello().status() != ACTIVE || message.from() == replica_.me() ||
      !applier_.Votes(message.from()) || !peer_table_.IsSilent(message.from()))
    return;
  const auto latest =
      LatestChange(standing.usage(0), message.generation(), standing.length());
  if (!latest) return;
  witness::Changes seen;
  witness::Change& change = *seen.add_changes() = *latest;
  change.set_log_id(replica_.cluster_id());
  change.set_witness("the member at " + message.hello().address());
  losses_.CheckWitness(seen);
}

std::string Rivals::FormerAddress() const {
  const SuperblockProto& identity = replica_.identity();
  const io::WallTime moved_at{std::chrono::seconds(identity.moved_at())};
  return options_.quorum == 0 && applier_.Alone() &&
                 clock_.WallNow() - moved_at < kFormerAddressLifetime
             ? identity.former_address()
             : "";
}

// A backup that was restored at the former address of a replica is no copy of
// that one. The two would never have met at any other address.
bool Rivals::IsUnrelatedRestore(const LogMessage& message) const {
  const Hello& hello = message.hello();
  return replica_.active() && message.cluster_id() == replica_.cluster_id() &&
         message.generation() != replica_.identity().generation() &&
         message.from() != replica_.me() && !hello.address().empty() &&
         (hello.address() == FormerAddress() ||
          hello.standing().former_address() == options_.address.ToString());
}

bool Rivals::HasDispute() const {
  return std::ranges::any_of(rivals_, [](const auto& each) {
    return each.second.relation <= Relation::kFork &&
           each.second.claim.status == ACTIVE;
  });
}

std::vector<std::string> Rivals::Forks() const {
  std::vector<std::string> addresses;
  for (const auto& [address, rival] : rivals_) {
    if (rival.relation == Relation::kFork) addresses.push_back(address);
  }
  return addresses;
}

void Rivals::SetUsageOfHost(const std::vector<Usage>& others, bool is_whole) {
  usage_of_host_ = others;
  const auto survey = is_whole ? Standing::WHOLE : Standing::PARTIAL;
  if (std::exchange(survey_, survey) != survey && replica_.ready())
    hellos_.Send();
}

// A member of a working log stays, whatever has happened to its host's master.
void Rivals::FollowHost(const StatusRequest& request) {
  if (options_.rivalry != LogOptions::Rivalry::kAsHostDecides) return;
  host_waits_until_ =
      request.host_waits() ? clock_.Now() + kHostWaitsFor : io::Instant::min();
  const std::string& defeat = request.host_has_given_way();
  if (!defeat.empty() && (applier_.Alone() || HasDispute()))
    gate_.Quarantine(defeat.substr(0, kMaxDefeatBytes), /*superseded=*/true);
}

std::set<std::string> Rivals::Winners() const {
  std::set<std::string> addresses = {replica_.identity().rival_address(),
                                     FormerAddress()};
  for (const auto& [address, rival] : rivals_) addresses.insert(address);
  addresses.erase("");
  return addresses;
}

std::string Rivals::DescribeOutdatedChanges() const {
  return DescribeOwnChanges(OwnStanding(), later_generation_);
}

// A replica may be given one of its own addresses as a peer's.
bool Rivals::IsOwn(const LogMessage& message) const {
  const SuperblockProto& identity = replica_.identity();
  return message.boot_nonce() == (identity.has_last_life()
                                      ? identity.last_life().boot_nonce()
                                      : replica_.boot_nonce()) &&
         message.from() == replica_.me();
}

std::optional<Relation> Rivals::RelationOf(const LogMessage& message) {
  const bool is_copy = message.from() == replica_.me();
  if (!replica_.active() || message.cluster_id().empty()) {
    return is_copy ? std::optional(Relation::kCopy) : std::nullopt;
  }
  if (message.cluster_id() != replica_.cluster_id())
    return Relation::kOtherCluster;
  if (message.generation() != replica_.identity().generation())
    return Relation::kOtherGeneration;
  // Often only the longer history can tell, so it names its forks in Hellos.
  const Standing& standing = message.hello().standing();
  const uint64_t nonce = message.boot_nonce();
  // Only a copy of this very process's disk can have got ahead of it.
  const bool follows_copy =
      first_led_ && !is_copy &&
      message.learned_upto() > applier_.AloneUpto().value_or(kMaxNumber);
  const bool has_missing = HasVotedForMissing(standing);
  has_chosen_votes_ |= has_missing;
  if (forks_.contains(nonce) || follows_copy || has_missing ||
      applier_.Contradicts(message) ||
      std::ranges::count(standing.forks(), replica_.boot_nonce()) != 0) {
    if (forks_.size() < kMaxRivals || forks_.contains(nonce))
      forks_[nonce] = clock_.Now();
    return Relation::kFork;
  }
  if (standing.superseded()) return Relation::kFork;
  return is_copy ? std::optional(Relation::kCopy) : std::nullopt;
}

// A process that has the disk of an earlier time, when its member was alone,
// must not pass for that member's next incarnation.
bool Rivals::IsStaleCopy(const LogMessage& message) const {
  if (!message.has_alone_upto() || message.alone_upto() >= applier_.applied())
    return false;
  const auto seen = peer_table_.history().SeenOf(message.from());
  return !seen || seen->boot_nonce() != message.boot_nonce();
}

bool Rivals::Screen(const LogMessage& message) {
  if (IsUnrelatedRestore(message)) unrelated_ = message.boot_nonce();
  if (IsOwn(message) || unrelated_ == message.boot_nonce()) return false;
  const std::optional<Relation> relation = RelationOf(message);
  if (message.has_hello()) OnHello(relation, message);
  if (!replica_.ready() || replica_.superseded()) return false;
  if (relation == Relation::kOtherGeneration) {
    const Standing& standing = message.hello().standing();
    return !standing.replaying() && !standing.unused_generation();
  }
  if (relation) return relation == Relation::kOtherCluster;
  if (message.cluster_id().empty() || !replica_.active()) return true;
  if (IsStaleCopy(message)) {
    hellos_.SendIfDue();  // Its header gives the copy the proof below.
    return false;
  }
  if (const auto upto = applier_.AloneUpto();
      upto && message.learned_upto() > *upto && !replica_.quarantined()) {
    gate_.Quarantine(
        absl::StrCat(
            "replica ", ShortId(message.from()), " has learned ",
            message.learned_upto(), " positions, and this only member ", *upto,
            ": its directory was copied, or restored from a "
            "snapshot; ",
            DescribeOwnChanges(OwnStanding(), message.hello().standing())),
        /*superseded=*/true, message.hello().address());
    return false;
  }
  if (message.has_heartbeat()) last_heartbeat_ = clock_.Now();
  return true;
}

void Rivals::OnHello(std::optional<Relation> relation,
                     const LogMessage& message) {
  const Hello& hello = message.hello();
  if (hello.standing().replaying()) return;
  if (relation == Relation::kOtherGeneration &&
      message.generation() > replica_.identity().generation())
    later_generation_ = hello.standing();
  // Between generations that have both led, the later one wins (Admission).
  if (relation == Relation::kOtherGeneration &&
      !hello.standing().unused_generation() &&
      !OwnStanding().unused_generation() && applier_.recovered()) {
    relation.reset();
  }
  const bool is_known = rivals_.erase(hello.address()) != 0;
  if (relation && rivals_.size() < kMaxRivals) {
    rivals_.emplace(hello.address(),
                    Rival{*relation, ClaimOf(message), clock_.Now()});
    if (!is_known) hellos_.Send();
  }
  if (relation || is_known) Rule();
  if (relation == Relation::kFork && replica_.ready()) HearWitness(message);
}

void Rivals::OnTick() {
  const io::Instant now = clock_.Now();
  if (!first_tick_) first_tick_ = now;
  if (!first_led_ && proposer_.leading()) first_led_ = now;
  if (on_dispute_ && (replica_.superseded() || HasDispute())) {
    on_dispute_(replica_.superseded() ? replica_.identity().reason() : "");
  } else {
    survey_ = Standing::ASKING;  // The next dispute needs new answers.
  }
  if (rivals_.empty() && forks_.empty()) return;
  std::erase_if(forks_, [now](const auto& each) {
    return now - each.second > PeerTable::kSilentAfter;
  });
  const bool waits = !gate_.obstacle().why.empty();
  std::erase_if(rivals_, [now, waits](const auto& each) {
    const Rival& rival = each.second;
    return now - rival.heard > PeerTable::kSilentAfter &&
           !(waits && IsRemembered(rival.relation, rival.claim));
  });
  hellos_.SendIfDue();
  Rule();
}

// If the host that was forced had led, the others are still electing.
bool Rivals::HearsEarlierMajority(const Claim& mine, const Rival& rival) const {
  if (!mine.standing.unused_generation() || mine.status != ACTIVE ||
      rival.relation != Relation::kOtherGeneration ||
      rival.claim.generation > mine.generation ||
      clock_.Now() - first_tick_.value_or(clock_.Now()) >
          kEarlierGenerationElects) {
    return false;
  }
  const size_t heard = std::ranges::count_if(rivals_, [&](const auto& each) {
    const Claim& claim = each.second.claim;
    return each.second.relation == Relation::kOtherGeneration &&
           claim.generation == rival.claim.generation &&
           claim.status == ACTIVE && !claim.standing.unused_generation();
  });
  return heard >= WriteQuorum(rival.claim.standing.members());
}

void Rivals::Rule() {
  if (!replica_.active() || !applier_.recovered()) return;
  const SuperblockProto& identity = replica_.identity();
  Claim mine{identity.status(),
             identity.generation(),
             identity.incarnation(),
             replica_.boot_nonce(),
             OwnStanding(),
             options_.rivalry == LogOptions::Rivalry::kAsHostDecides};
  // Only a leader of several members is judged, so one that waits remains one.
  if (std::exchange(waits_for_fork_, false)) {
    mine.standing.set_leads(true);
    mine.standing.set_has_leader(false);
  }
  const auto waited_since = std::exchange(waiting_since_, std::nullopt);
  holds_appends_ = false;
  Explanation obstacle;
  for (const auto& [address, rival] : rivals_) {
    switch (Judge(rival.relation, mine, rival.claim)) {
      case Ruling::kGoOn:
        if (HearsEarlierMajority(mine, rival))
          obstacle = ObstacleOf(address, rival);
        break;
      case Ruling::kHold:
        holds_appends_ = true;
        break;
      case Ruling::kGiveWay:
        return GiveWay(address, rival);
      case Ruling::kQuarantine:
        return gate_.Quarantine(absl::StrCat(
            "the process at ", address,
            " has the id of this replica: its directory was copied"));
      case Ruling::kWait:
        obstacle = ObstacleOf(address, rival);
        waits_for_fork_ |= rival.relation <= Relation::kFork;
        if (rival.relation != Relation::kOtherGeneration) break;
        waiting_since_ = waited_since.value_or(clock_.Now());
        if (rival.heard - *waiting_since_ >= kEarlierGenerationWorks)
          return GiveWay(address, rival);
    }
  }
  if (obstacle.why.empty()) {
    if (const auto since = std::exchange(outranked_since_, std::nullopt);
        since && first_led_)
      *first_led_ += clock_.Now() - *since;
  } else if (!outranked_since_) {
    outranked_since_ = clock_.Now();
  }
  gate_.SetObstacle(std::move(obstacle));
}

std::string Rivals::Defeat(const std::string& address,
                           const Rival& rival) const {
  return absl::StrCat(
      rival.relation == Relation::kOtherGeneration
          ? absl::StrCat(
                "it was forced or restored, although the log works at ",
                address, "; those commands are for one host only")
          : absl::StrCat("the log goes on at ", address,
                         " with another history: a directory was copied, or "
                         "restored from a snapshot"),
      "; ", DescribeOwnChanges(OwnStanding(), rival.claim.standing));
}

void Rivals::GiveWay(const std::string& address, const Rival& rival) {
  gate_.Quarantine(Defeat(address, rival), /*superseded=*/true, address,
                   DescribeOwnChanges(rival.claim.standing, OwnStanding()));
}

Explanation Rivals::ObstacleOf(const std::string& address,
                               const Rival& rival) const {
  if (rival.relation != Relation::kOtherCluster) {
    return {"does not vote: " + Defeat(address, rival),
            rival.relation == Relation::kOtherGeneration
                ? SupersededRemedy(options_.directory)
                : absl::StrCat("stop one of the two; ", options_.directory,
                               " is unchanged, and this replica resumes once "
                               "the other is off")};
  }
  const Standing& standing = rival.claim.standing;
  return {
      absl::StrCat("does not vote: it is the only member of its log, its flags "
                   "declare more, and the replica at ",
                   address, " belongs to another cluster"),
      absl::StrCat(
          "if this one has only run alone by mistake, stop it, move ",
          options_.directory, " away and start it empty (",
          DescribeOwnChanges(OwnStanding(), {}), "); ",
          standing.alone()
              ? absl::StrCat("if that one has (its log has ", standing.length(),
                             " entries, and this one ", applier_.applied(),
                             "), do so with ", standing.directory(), " there (",
                             DescribeOwnChanges(standing, {}), "); ")
              : "",
          "if that is a cluster of its own, correct this one's list of peers "
          "and restart it")};
}

std::string Rivals::ForkRemedy(const Standing& rival) const {
  const Standing own = OwnStanding();
  const std::string here = DescribeOwnChanges(own, rival);
  const std::string there = DescribeOwnChanges(rival, own);
  if (rival.has_leader() == own.has_leader())
    return absl::StrCat(
        "keep one of the two, and start the other's replicas empty; here, ",
        here, "; there, ", there);
  // Only the logs of `mesos init` declare no quorum. The changes may be in the
  // host's other logs, which that command judges separately.
  if (options_.quorum == 0 && !applier_.Alone() && !rival.alone())
    return absl::StrCat("run 'mesos recover' on ",
                        rival.has_leader() ? "this host; " : "that host; ",
                        rival.has_leader() ? here : there);
  return absl::StrCat(
      rival.has_leader() ? "stop this replica" : "stop that replica", ", move ",
      rival.has_leader() ? options_.directory : rival.directory(),
      " away and start it empty; ", rival.has_leader() ? here : there);
}

std::map<std::string, LogStatus::Need> Rivals::Needs() const {
  std::map<std::string, LogStatus::Need> needs;
  for (const auto& [address, rival] : rivals_) {
    if (rival.claim.standing.superseded())
      needs[address] = LogStatus::Need::kOneHistory;
  }
  return needs;
}

std::vector<LogStatus::Refusal> Rivals::Report() const {
  std::vector<LogStatus::Refusal> report;
  for (const auto& [address, rival] : rivals_) {
    const Standing& standing = rival.claim.standing;
    const std::string directory =
        standing.has_directory() ? standing.directory() : "its directory";
    LogStatus::Refusal refusal{address, ""};
    if (standing.superseded()) {
      refusal.reason =
          "its replica has given way, because its directory holds a copy or "
          "another history of this log; " +
          DescribeOwnChanges(standing, OwnStanding());
      refusal.remedy = SupersededRemedy(directory);
    } else if (replica_.superseded() || !gate_.obstacle().why.empty()) {
      continue;  // This replica's own explanation names the one to empty.
    } else if (rival.relation == Relation::kOtherCluster) {
      refusal.reason = "its replica belongs to another cluster";
      // The other one may be the real cluster, if this one is alone.
      if (standing.alone() &&
          (!applier_.Alone() || standing.length() < applier_.applied())) {
        refusal.remedy = absl::StrCat(
            "if it should belong to this one, stop it, move ", directory,
            " away and start it empty; ", DescribeOwnChanges(standing, {}));
      }
    } else if (rival.relation != Relation::kOtherGeneration) {
      refusal.reason =
          "its replica and this one have copies or two histories of one log";
      refusal.remedy = ForkRemedy(standing);
    } else {
      continue;
    }
    report.push_back(std::move(refusal));
  }
  return report;
}

}  // namespace quorate::log
