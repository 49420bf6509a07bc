#include "core/log/paxos/membership.h"

#include <algorithm>
#include <functional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/base/mutation.h"
#include "core/log/paxos/messages.h"

namespace quorate::log {
namespace {

// Replicas that may report at once; more are ignored.
constexpr size_t kMaxReportingPeers = 100;

size_t Count(const Config& config,
             const std::function<bool(const MemberId&)>& holds) {
  size_t count = 0;
  for (const Member& member : config.members()) count += holds(member.id());
  return count;
}

std::string Seconds(io::Duration time) {
  return absl::StrCat(
      std::chrono::duration_cast<std::chrono::seconds>(time).count(), " s");
}

template <typename Ids>
bool Contains(const Ids& ids, const MemberId& id) {
  return std::find(ids.begin(), ids.end(), id) != ids.end();
}

using IdList = google::protobuf::RepeatedPtrField<std::string>;

// Returns the latest ids of `list` and `more`. Those that `change` names remain
// only if they are in `more`.
IdList Updated(const IdList& list, const Membership::Change& change,
               const std::vector<MemberId>& more) {
  std::vector<MemberId> ids;
  for (const MemberId& id : list) {
    if (!Contains(change.add, id) && !Contains(change.remove, id)) {
      ids.push_back(id);
    }
  }
  ids.insert(ids.end(), more.begin(), more.end());
  return {ids.end() - std::min<ptrdiff_t>(std::ssize(ids), kMaxRemoved),
          ids.end()};
}

}  // namespace

Membership::Membership(MemberId me, Options options, Config config,
                       uint64_t config_position, uint64_t learned_upto,
                       io::Instant now)
    : me_(std::move(me)),
      options_(std::move(options)),
      config_(std::move(config)),
      config_position_(config_position),
      learned_upto_(learned_upto),
      began_(now),
      promised_({me_}) {}

void Membership::Recall(const MemberId& id, std::string address,
                        io::Instant first, io::Instant last) {
  recalled_[id] = {std::move(address), first, last};
}

void Membership::OnPeer(io::Instant now, const PeerReport& report) {
  if (peers_.count(report.id) == 0) {
    if (peers_.size() >= kMaxReportingPeers) MakeRoom(now);
    if (peers_.size() >= kMaxReportingPeers && !IsMember(config_, report.id))
      return;
  }
  Peer& peer = peers_[report.id];
  if (peer.last_report != io::Instant() && report.learned_upto >= peer.target) {
    peer.caught_up = now;
  }
  if (peer.last_report == io::Instant()) peer.first_report = now;
  peer.report = report;
  peer.last_report = now;
  peer.target = learned_upto_;
}

// Evicts non-members that have fallen silent. Members are never evicted.
void Membership::MakeRoom(io::Instant now) {
  for (auto peer = peers_.begin(); peer != peers_.end();) {
    if (Recent(now, peer->first) || IsMember(config_, peer->first)) {
      ++peer;
    } else {
      peer = peers_.erase(peer);
    }
  }
}

void Membership::OnPromised(const MemberId& id) { promised_.insert(id); }

bool Membership::Recent(io::Instant now, const MemberId& id) const {
  if (id == me_) return true;
  auto peer = peers_.find(id);
  return peer != peers_.end() &&
         now - peer->second.last_report <= options_.recent;
}

// Returns whether the replica answers and its votes count.
bool Membership::Votes(io::Instant now, const MemberId& id) const {
  if (!Recent(now, id)) return false;
  if (id == me_) return true;
  const PeerReport& report = peers_.at(id).report;
  return !report.silent && !report.disk_full;
}

// Returns whether the replica votes, and can do so in this leader's ballot.
bool Membership::Follows(io::Instant now, const MemberId& id) const {
  return Votes(now, id) && (id == me_ || !peers_.at(id).report.outbid);
}

bool Membership::NeedsElection(io::Instant now) const {
  const Config& target = pending_->target;
  const size_t quorum = WriteQuorum(target.members_size());
  return Count(target, std::bind_front(&Membership::Votes, this, now)) >=
             quorum &&
         Count(target, std::bind_front(&Membership::Follows, this, now)) <
             quorum;
}

bool Membership::CaughtUp(io::Instant now, const MemberId& id) const {
  if (id == me_) return true;
  auto peer = peers_.find(id);
  return peer != peers_.end() && peer->second.caught_up &&
         now - *peer->second.caught_up <= options_.recent;
}

// Returns whether the replica can become a member: it answers, votes and has
// caught up. The leader is a member already.
bool Membership::Fit(io::Instant now, const MemberId& id) const {
  return WhyNotFit(now, id).empty();
}

std::string Membership::WhyNotFit(io::Instant now, const MemberId& id) const {
  auto found = peers_.find(id);
  const std::string replica = absl::StrCat("replica ", ShortId(id));
  if (found == peers_.end()) {
    return absl::StrCat(replica,
                        " is unknown to the leader: start it, and check that "
                        "it reaches the other replicas");
  }
  const Peer& peer = found->second;
  if (!Recent(now, id)) {
    return absl::StrCat(replica, " has not answered for ",
                        Seconds(now - peer.last_report),
                        ": start it, or leave it out");
  }
  if (peer.report.silent) {
    return absl::StrCat(replica,
                        " does not vote: its start handshake is not "
                        "over, or it is quarantined");
  }
  if (peer.report.disk_full) return absl::StrCat(replica, "'s disk is full");
  if (peer.report.damaged > 0) {
    return absl::StrCat(replica, " is repairing ", peer.report.damaged,
                        " damaged records");
  }
  if (!CaughtUp(now, id)) {
    return absl::StrCat(replica, " is still catching up: it has learned ",
                        peer.report.learned_upto, " of ", learned_upto_,
                        " positions");
  }
  return "";
}

absl::Status Membership::Refusal(const Change& change) const {
  if (change.add.empty() && change.remove.empty()) {
    return absl::InvalidArgumentError("the change names no member");
  }
  // An automatic change yields to a request as long as it is not proposed.
  if (pending_ && (pending_->request || pending_->step != Step::kPreparing)) {
    return absl::FailedPreconditionError(
        "another change of the members is under way; try again when it is "
        "over");
  }
  const std::set<MemberId> added(change.add.begin(), change.add.end());
  const std::set<MemberId> removed(change.remove.begin(), change.remove.end());
  if (added.size() != change.add.size() ||
      removed.size() != change.remove.size()) {
    return absl::InvalidArgumentError("a member is named twice");
  }
  for (const MemberId& id : change.add) {
    if (IsMember(config_, id)) {
      return absl::AlreadyExistsError(
          absl::StrCat(ShortId(id), " is a member already"));
    }
  }
  for (const MemberId& id : change.remove) {
    if (!IsMember(config_, id)) {
      return absl::NotFoundError(absl::StrCat(ShortId(id), " is no member"));
    }
  }
  if (!change.bulk && (change.add.size() > 1 || change.remove.size() > 1)) {
    return absl::InvalidArgumentError(
        "more than one addition, removal or swap at once: make them one by "
        "one, or pass --bulk");
  }
  const size_t size =
      config_.members_size() + change.add.size() - change.remove.size();
  if (size == 0) {
    return absl::InvalidArgumentError("the log needs at least one member");
  }
  if (size > kMaxMembers) {
    return absl::InvalidArgumentError(
        absl::StrCat("at most ", kMaxMembers, " members are allowed"));
  }
  return absl::OkStatus();
}

Config Membership::Changed(const Change& change) const {
  std::map<MemberId, std::string> members;
  for (const Member& member : config_.members()) {
    if (!Contains(change.remove, member.id())) {
      members[member.id()] = member.address();
    }
  }
  for (const MemberId& id : change.add) members[id] = "";
  Config config;
  for (auto& [id, address] : members) {
    auto peer = peers_.find(id);
    if (id == me_) {
      address = options_.address;
    } else if (peer != peers_.end() && !peer->second.report.address.empty()) {
      address = peer->second.report.address;
    }
    Member& member = *config.add_members();
    member.set_id(id);
    if (!address.empty()) member.set_address(address);
  }
  if (!change.reason.empty()) config.set_reason(change.reason);
  std::vector<MemberId> removed = change.remove;
  std::vector<MemberId> automatic;
  if (change.automatic) {
    automatic.swap(removed);
    automatic.insert(automatic.end(), change.add.begin(), change.add.end());
  }
  *config.mutable_removed() = Updated(config_.removed(), change, removed);
  *config.mutable_automatic() = Updated(config_.automatic(), change, automatic);
  return config;
}

void Membership::Begin(io::Instant now, std::optional<uint64_t> request,
                       const Change& change) {
  pending_ = Pending{};
  pending_->request = request;
  pending_->target = Changed(change);
  pending_->added = change.add;
  pending_->since = now;
  planned_.reset();
}

// Whether `config` has the change already, through an earlier request for a
// removal, or because a leader was quicker than the operator.
bool Membership::IsRepeated(io::Instant now, const Change& change,
                            const Config& config) const {
  const bool was_requested =
      !change.remove.empty() &&
      std::ranges::all_of(change.remove, [&](const MemberId& id) {
        return Contains(config.removed(), id);
      });
  const auto added = [&](const MemberId& id) {
    return IsMember(config, id) &&
           (was_requested ||
            (Contains(config.automatic(), id) && Votes(now, id)));
  };
  const auto dropped = [&](const MemberId& id) {
    return !IsMember(config, id) && Contains(config.automatic(), id);
  };
  return change.add.size() + change.remove.size() > 0 &&
         std::ranges::all_of(change.add, added) &&
         (was_requested || std::ranges::all_of(change.remove, dropped));
}

void Membership::Request(io::Instant now, uint64_t id, const Change& change,
                         Output* out) {
  if (pending_ && !pending_->request && pending_->step != Step::kPreparing &&
      IsRepeated(now, change, pending_->target)) {
    pending_->request = id;
    pending_->since = now;
    return;
  }
  if (!pending_ && IsRepeated(now, change, config_)) {
    planned_.reset();
    // The answer may have been lost with a leader that removed itself, so check
    // again whether the removed members may be stopped.
    pending_ = Pending{.request = id,
                       .target = config_,
                       .added = {},
                       .step = Step::kSettling,
                       .since = now,
                       .position = config_position_};
    return Advance(now, out);
  }
  if (absl::Status refusal = Refusal(change); !refusal.ok()) {
    out->finished.push_back({id, refusal});
    return;
  }
  Begin(now, id, change);
  Advance(now, out);
}

std::string Membership::Unprepared(io::Instant now) const {
  const Config& target = pending_->target;
  for (const MemberId& id : pending_->added) {
    if (std::string why = WhyNotFit(now, id); !why.empty()) return why;
  }
  const size_t members = target.members_size();
  const size_t promised =
      Count(target, [this](const MemberId& id) { return promised_.count(id); });
  if (promised < PromiseQuorum(members)) {
    return absl::StrCat("only ", promised, " of the ", members,
                        " new members have promised to follow this leader");
  }
  const size_t voting = Count(
      target, [this, now](const MemberId& id) { return Follows(now, id); });
  if (voting < WriteQuorum(members)) {
    return absl::StrCat("only ", voting, " of the ", members,
                        " new members answer and vote: start them, or choose "
                        "others");
  }
  const size_t caught_up = Count(
      target, [this, now](const MemberId& id) { return CaughtUp(now, id); });
  if (caught_up < WriteQuorum(members)) {
    return absl::StrCat("only ", caught_up, " of the ", members,
                        " new members hold all that was decided; the others "
                        "are catching up");
  }
  return "";
}

// What was decided below and at the first position of the new members has to
// be on the disks of a quorum of them.
std::string Membership::Unsettled() const {
  const uint64_t needed = pending_->position + 2;
  if (learned_upto_ < needed) {
    return "the new members have not decided anything yet";
  }
  const Config& target = pending_->target;
  const size_t hold = Count(target, [this, needed](const MemberId& id) {
    if (id == me_) return stored_upto_ >= needed;
    auto peer = peers_.find(id);
    return peer != peers_.end() && peer->second.report.stored_upto >= needed;
  });
  if (hold >= WriteQuorum(target.members_size())) return "";
  return absl::StrCat("only ", hold, " of the ", target.members_size(),
                      " new members hold all that was decided; do not stop the "
                      "removed ones yet");
}

void Membership::Finish(absl::Status status, Output* out) {
  if (pending_->request) {
    out->finished.push_back({*pending_->request, std::move(status)});
    pending_->request.reset();
  }
}

void Membership::Prepare(io::Instant now, Output* out) {
  for (Member& member : *pending_->target.mutable_members()) {
    // The request may have preceded the new replica's first report. Without a
    // declared quorum, this address is how the members find it.
    const auto peer = peers_.find(member.id());
    if (options_.declared_quorum == 0 && peer != peers_.end()) {
      member.set_address(peer->second.report.address);
    }
    if (promised_.count(member.id()) == 0) {
      out->ask_promise.push_back(member.id());
    }
  }
  const std::string missing = Unprepared(now);
  if (missing.empty() || Mutated(Bug::kConfigUnprepared)) {
    out->propose = pending_->target;
    pending_->step = Step::kProposed;
  } else if (!pending_->request && NeedsElection(now)) {
    out->reelect = true;
  } else if (now - pending_->since > options_.timeout) {
    Finish(absl::DeadlineExceededError(
               absl::StrCat("the members were not changed: ", missing)),
           out);
    pending_.reset();
  }
}

void Membership::Conclude(io::Instant now, Output* out) {
  const std::string missing = Unsettled();
  if (missing.empty()) {
    Finish(absl::OkStatus(), out);
    out->resign = !IsMember(pending_->target, me_);
    pending_.reset();
  } else if (now - pending_->since > options_.timeout) {
    Finish(absl::DeadlineExceededError(
               absl::StrCat("the members were changed at position ",
                            pending_->position, ", but ", missing)),
           out);
  }
}

void Membership::Advance(io::Instant now, Output* out) {
  switch (pending_->step) {
    case Step::kPreparing:
      return Prepare(now, out);
    case Step::kProposed:
      // A proposal cannot be withdrawn.
      if (now - pending_->since > options_.timeout) {
        Finish(absl::DeadlineExceededError(
                   "the change is proposed, and not decided yet: it may still "
                   "happen"),
               out);
      }
      return;
    case Step::kSettling:
      return Conclude(now, out);
  }
}

void Membership::OnChosenConfig(io::Instant now, uint64_t position,
                                const Config& config, Output* out) {
  config_ = config;
  const bool is_new = std::exchange(config_position_, position) < position;
  // A deposed leader may get its successor's members before it notices.
  if (!pending_ || pending_->step != Step::kProposed || !is_new ||
      MembersOf(config) != MembersOf(pending_->target))
    return;
  pending_->step = Step::kSettling;
  pending_->position = position;
  out->barrier = true;
  Advance(now, out);
}

// Without a declared quorum, members find each other at the recorded addresses.
bool Membership::HasMovedMember(io::Instant now) const {
  if (options_.declared_quorum != 0) return false;
  return std::ranges::any_of(config_.members(), [&](const Member& member) {
    if (member.address().empty() || !Follows(now, member.id())) return false;
    const std::string& address = member.id() == me_
                                     ? options_.address
                                     : peers_.at(member.id()).report.address;
    return !address.empty() && address != member.address();
  });
}

void Membership::OnTick(io::Instant now, Output* out) {
  if (!pending_ && HasMovedMember(now)) {
    Begin(now, std::nullopt,
          {.automatic = true, .reason = "a member has a new address"});
  }
  if (!pending_ && options_.automatic) ConsiderAutomatic(now);
  if (pending_) Advance(now, out);
}

std::optional<int> Membership::Declared(io::Instant now) const {
  for (const auto& [id, peer] : peers_) {
    const bool matters = IsMember(config_, id) || CaughtUp(now, id);
    if (matters && Recent(now, id) &&
        peer.report.declared_quorum != options_.declared_quorum) {
      return std::nullopt;
    }
  }
  return options_.declared_quorum;
}

bool Membership::QuorumMismatch(io::Instant now) const {
  if (options_.declared_quorum == 0) return false;
  const std::optional<int> declared = Declared(now);
  // An even number of members has a quorum one larger than the odd number
  // below.
  return !declared ||
         WriteQuorum(config_.members_size()) != static_cast<size_t>(*declared);
}

Membership::Contact Membership::ContactWith(const MemberId& id) const {
  Contact contact;
  if (auto recalled = recalled_.find(id); recalled != recalled_.end()) {
    contact = recalled->second;
  }
  if (auto peer = peers_.find(id); peer != peers_.end()) {
    contact.address = peer->second.report.address;
    contact.last = peer->second.last_report;
    if (contact.first == io::Instant()) {
      contact.first = peer->second.first_report;
    }
  }
  for (const Member& member : config_.members()) {
    if (member.id() == id && contact.address.empty()) {
      contact.address = member.address();
    }
  }
  return contact;
}

// The address only tells what the operator intends. The learner keeps its own
// id, and has no vote before the present members have chosen the change.
Membership::Change Membership::SwapsInPlace(
    const std::vector<MemberId>& absent, std::vector<MemberId> learners) const {
  Change change{.reason = "a new replica runs at a silent member's address"};
  for (const MemberId& member : absent) {
    const std::string address = ContactWith(member).address;
    const auto learner = std::ranges::find_if(
        learners,
        [&](const MemberId& id) { return ContactWith(id).address == address; });
    if (address.empty() || learner == learners.end()) continue;
    change.add.push_back(*learner);
    change.remove.push_back(member);
    learners.erase(learner);
  }
  return change;
}

// A learner that appeared after a member fell silent was started to replace it.
// One that ran beside it is a spare, and the member may only be rebooting.
std::optional<Membership::Plan> Membership::EarliestSwap(
    io::Instant now, const std::vector<MemberId>& absent,
    const std::vector<MemberId>& learners) const {
  std::optional<Plan> earliest;
  for (const MemberId& member : absent) {
    const io::Instant last = ContactWith(member).last;
    const io::Instant gone = std::max(last, began_) + options_.gone_after;
    for (const MemberId& learner : learners) {
      const bool is_spare = ContactWith(learner).first <= last;
      const io::Instant due =
          (is_spare ? std::max(now, gone) : now) + options_.agree_for;
      if (earliest && earliest->due <= due) continue;
      earliest = Plan{{.add = {learner},
                       .remove = {member},
                       .reason = "a learner replaces a silent member"},
                      due};
    }
  }
  return earliest;
}

// Returns the next step towards the declared number of live members. A member
// that answers is never dropped.
std::optional<Membership::Plan> Membership::NextAutomatic(
    io::Instant now) const {
  const auto size = static_cast<size_t>(config_.members_size());
  std::vector<MemberId> absent = MembersOf(config_);
  std::erase_if(absent, [&](const MemberId& id) { return Recent(now, id); });
  const size_t live = size - absent.size();
  if (options_.declared_quorum == 0 || live < WriteQuorum(size)) {
    return std::nullopt;
  }
  std::vector<MemberId> learners;
  for (const auto& [id, peer] : peers_) {
    if (!IsMember(config_, id) && !Contains(config_.removed(), id) &&
        Fit(now, id)) {
      learners.push_back(id);
    }
  }
  if (absent.empty() && learners.empty()) return std::nullopt;
  const io::Instant soon = now + options_.plain_after;
  if (Change swaps = SwapsInPlace(absent, learners); !swaps.add.empty()) {
    return Plan{std::move(swaps), soon};
  }
  const auto wanted = static_cast<size_t>(2 * options_.declared_quorum - 1);
  if (!Declared(now) || wanted > kMaxMembers) return std::nullopt;
  const std::string reason =
      absl::StrCat("all declare --quorum=", options_.declared_quorum);
  if (size > wanted && live == wanted) {
    return Plan{{.remove = absent, .reason = reason}, soon};
  }
  if (live + learners.size() > wanted) {
    // A dropped member that has returned must not keep a new one out.
    std::erase_if(learners, [this](const MemberId& id) {
      return Contains(config_.automatic(), id);
    });
  }
  if (learners.empty() || live + learners.size() > wanted) return std::nullopt;
  if (size >= wanted) return EarliestSwap(now, absent, learners);
  // A silent member may declare the old size.
  if (!absent.empty() && live + learners.size() < wanted) return std::nullopt;
  learners.resize(std::min(learners.size(), wanted - size));
  // Two members would stop at the failure of either.
  if (size + learners.size() == 2) return std::nullopt;
  return Plan{{.add = learners, .reason = reason}, soon};
}

void Membership::ConsiderAutomatic(io::Instant now) {
  std::optional<Plan> next = NextAutomatic(now);
  if (!next || !planned_ || next->change.add != planned_->change.add ||
      next->change.remove != planned_->change.remove) {
    planned_ = std::move(next);
  }
  if (!planned_ || now < planned_->due) return;
  Change change = std::move(planned_->change);
  change.automatic = true;
  Begin(now, std::nullopt, change);
}

std::string Membership::ExplainPlan(io::Instant now) const {
  const auto name = [this](std::string* out, const MemberId& id) {
    const std::string address = ContactWith(id).address;
    absl::StrAppend(out, ShortId(id), address.empty() ? "" : " at ", address);
  };
  const Change& change = planned_->change;
  std::vector<std::string> steps;
  if (!change.add.empty()) {
    steps.push_back("gives a vote to " + absl::StrJoin(change.add, ", ", name));
  }
  if (!change.remove.empty()) {
    steps.push_back("drops " + absl::StrJoin(change.remove, ", ", name));
  }
  const auto left = std::chrono::ceil<std::chrono::seconds>(
      std::max(planned_->due, now) - now);
  return absl::StrCat("in ", Seconds(left), " the leader ",
                      absl::StrJoin(steps, " and "));
}

std::string Membership::ExplainDelayedGrowth(io::Instant now) const {
  if (!options_.automatic || !Declared(now) ||
      2 * options_.declared_quorum - 1 <= config_.members_size())
    return "";
  std::vector<std::string> silent;
  for (const MemberId& id : MembersOf(config_)) {
    if (!Recent(now, id))
      silent.push_back(ShortId(id) + " at " + ContactWith(id).address);
  }
  const bool has_learner = std::ranges::any_of(peers_, [&](const auto& each) {
    return !IsMember(config_, each.first) && Fit(now, each.first);
  });
  if (silent.empty() || !has_learner) return "";
  return absl::StrCat("; the log grows once the leader hears from ",
                      absl::StrJoin(silent, " and "));
}

// Says why a silent member is not replaced, if a learner waits beside it.
std::string Membership::ExplainIdleLearners(io::Instant now) const {
  const auto answers = std::bind_front(&Membership::Recent, this, now);
  if (!options_.automatic || options_.declared_quorum == 0 ||
      std::ranges::all_of(MembersOf(config_), answers))
    return "";
  std::vector<std::string> reasons;
  for (const auto& [id, peer] : peers_) {
    if (IsMember(config_, id) || !answers(id)) continue;
    std::string why = WhyNotFit(now, id);
    if (Contains(config_.removed(), id))
      why = absl::StrCat("replica ", ShortId(id), " was removed by request");
    if (!why.empty()) reasons.push_back(std::move(why));
  }
  if (reasons.empty()) return "";
  return "no learner can replace the silent member: " +
         absl::StrJoin(reasons, "; ");
}

std::string Membership::Explain(io::Instant now) const {
  if (pending_) {
    std::string missing;
    if (pending_->step == Step::kPreparing) missing = Unprepared(now);
    if (pending_->step == Step::kSettling) missing = Unsettled();
    return absl::StrCat("a change of the members is under way",
                        missing.empty() ? "" : ": ", missing);
  }
  if (planned_) return ExplainPlan(now);
  if (!QuorumMismatch(now)) return ExplainIdleLearners(now);
  std::vector<std::string> declared = {
      absl::StrCat(ShortId(me_), " --quorum=", options_.declared_quorum)};
  for (const auto& [id, peer] : peers_) {
    if (!Recent(now, id)) continue;
    declared.push_back(
        absl::StrCat(ShortId(id), " --quorum=", peer.report.declared_quorum));
  }
  return absl::StrCat("--quorum does not fit the ", config_.members_size(),
                      " members: ", absl::StrJoin(declared, ", "),
                      "; votes are counted by the members alone",
                      ExplainDelayedGrowth(now));
}

}  // namespace quorate::log
