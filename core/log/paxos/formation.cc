#include "core/log/paxos/formation.h"

#include <openssl/sha.h>

#include <algorithm>
#include <set>
#include <tuple>
#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/base/mutation.h"
#include "core/log/paxos/messages.h"

namespace quorate::log {
namespace {

constexpr size_t kMaxFormationPeers = kMaxMembers;
constexpr size_t kClusterIdBytes = 16;

bool SameMembers(const Config& a, const Config& b) {
  return MembersOf(a) == MembersOf(b);
}

}  // namespace

std::string ClusterIdOf(const Config& members) {
  std::string text = "genesis";
  for (const Member& member : members.members()) {
    absl::StrAppend(&text, "/", absl::BytesToHexString(member.id()));
  }
  unsigned char digest[SHA256_DIGEST_LENGTH];
  SHA256(reinterpret_cast<const unsigned char*>(text.data()), text.size(),
         digest);
  return std::string(reinterpret_cast<char*>(digest), kClusterIdBytes);
}

Formation::Formation(MemberId me, Options options, std::optional<Config> pinned)
    : me_(std::move(me)),
      options_(options),
      pinned_(std::move(pinned)),
      seen_(Seen()) {}

Config Formation::Seen() const {
  Config seen;
  std::set<MemberId> ids = {me_};
  for (const auto& [id, peer] : peers_) {
    if (peer.status == FORMATTED || peer.status == PINNED) ids.insert(id);
  }
  // Without addresses: every member has to pin the same bytes.
  for (const MemberId& id : ids) seen.add_members()->set_id(id);
  return seen;
}

void Formation::OnHello(io::Instant now, const MemberId& from,
                        const Cluster& cluster, const Hello& hello,
                        Output* out) {
  if (from == me_ ||
      (peers_.size() >= kMaxFormationPeers && peers_.count(from) == 0)) {
    return;
  }
  const Config& theirs = hello.members();
  peers_[from] = {hello.status(),          theirs,
                  hello.declared_quorum(), now,
                  hello.address(),         hello.initialized()};
  // A generation that has had no leader may yet give way to an earlier one.
  if (hello.status() != ACTIVE || cluster.id.empty() ||
      hello.standing().replaying() || hello.standing().unused_generation()) {
    return OnTick(now, out);
  }
  const bool named = IsMember(theirs, me_);
  if (!pinned_.has_value() && named && !Mutated(Bug::kWipedKeepsId)) {
    forgotten_ = true;
  } else if (!pinned_.has_value() || (SameMembers(*pinned_, theirs) &&
                                      cluster.id == ClusterIdOf(*pinned_))) {
    // Do not join if another set is pinned: that set may have completed
    // elsewhere.
    const Output::Genesis genesis{cluster.id, cluster.generation, theirs};
    OnGenesis(now, genesis, out);
    if (discovered_) Prefer(genesis, hello.standing());
  }
}

// A host that has started with default flags has a short log of its own.
void Formation::Prefer(const Output::Genesis& genesis,
                       const Standing& standing) {
  const auto rank = [this](const std::string& id, const Standing& each) {
    return std::tuple(MayBe(id), each.members() != 1, each.expects_more(),
                      each.length());
  };
  if (genesis.cluster_id != discovered_->cluster_id) {
    if (rank(genesis.cluster_id, standing) <=
        rank(discovered_->cluster_id, discovered_standing_)) {
      return;
    }
    discovered_ = genesis;
  }
  discovered_standing_ = standing;
}

// After a forced recovery members of two generations may run.
void Formation::OnGenesis(io::Instant now, Output::Genesis genesis,
                          Output* out) {
  if (pinned_.has_value()) {
    if (MayBe(genesis.cluster_id)) out->genesis = std::move(genesis);
    return;
  }
  if (!discovered_) {
    discovered_at_ = now;
    discovered_ = std::move(genesis);
  } else if (discovered_->cluster_id == genesis.cluster_id &&
             discovered_->generation < genesis.generation) {
    discovered_ = std::move(genesis);
  }
}

void Formation::Forget(io::Instant now) {
  for (auto peer = peers_.begin(); peer != peers_.end();) {
    if (now - peer->second.last_hello > options_.forget) {
      peer = peers_.erase(peer);
    } else {
      ++peer;
    }
  }
}

void Formation::OnTick(io::Instant now, Output* out) {
  Forget(now);
  if (discovered_ && now - discovered_at_ >= options_.delay &&
      MayBe(discovered_->cluster_id)) {
    out->genesis = discovered_;
    return;
  }
  if (pinned_.has_value()) return CheckComplete(out);
  Config seen = Seen();
  if (!SameMembers(seen, seen_) || since_ == io::Instant()) {
    seen_ = std::move(seen);
    since_ = now;
  }
  // Other replicas may already have a log, and --quorum=1 may be a mistake.
  const bool alone = options_.quorum == 1 && !others_;
  const bool settled = alone || now - since_ >= options_.delay;
  if (!settled) return;
  if (Obstacle().why.empty()) {
    out->pin = seen_;
  } else if (succession_ && succession_->id == recorded_ && AwaitsLostLog() &&
             options_.quorum > 1 && MayForm() && ObstacleSeen().why.empty() &&
             now - since_ >= kSuccessionDelay) {
    out->genesis = Output::Genesis{*recorded_, succession_->generation, {}};
    out->genesis->members.add_members()->set_id(me_);
    out->genesis->members.set_reason(SuccessionReason(succession_->generation));
  }
}

std::string SuccessionReason(uint32_t generation) {
  return absl::StrCat("generation ", generation,
                      " replaces the removed log of a single master");
}

bool Formation::MayForm() const {
  return options_.auto_initialize || options_.initialized ||
         std::ranges::any_of(
             peers_, [](const auto& each) { return each.second.initialized; });
}

bool Formation::AwaitsLostLog() const {
  return !recorded_.value_or("").empty() && !pinned_ && !discovered_ &&
         !forgotten_;
}

void Formation::OnPinned(const Config& members) { pinned_ = members; }

absl::Status Formation::OnReinitialize(const Reinitialize& request,
                                       std::string* ask, Output* out) const {
  if (!AwaitsLostLog()) {
    return absl::FailedPreconditionError(absl::StrCat(
        "this replica does not wait for a lost log; it is ", Explain().why));
  }
  if (const Explanation obstacle = ObstacleSeen(); !obstacle.why.empty()) {
    return absl::FailedPreconditionError(absl::StrCat(
        "all masters must run, each with an empty log: ", obstacle.why, "; ",
        obstacle.remedy));
  }
  if (request.confirm() != ShortId(*recorded_)) {
    return absl::FailedPreconditionError(absl::StrCat(
        "this gives up the log of cluster ", absl::BytesToHexString(*recorded_),
        " for good, with its quotas, weights, maintenance schedule, tokens and "
        "secrets. If no disk or backup has that log, repeat the command with "
        "--confirm=",
        ShortId(*recorded_)));
  }
  if (request.generation() == 0) {
    return absl::InvalidArgumentError(
        "the request has no generation; check the clock of its sender");
  }
  if (const MemberId first = Seen().members(0).id(); first != me_) {
    *ask = peers_.at(first).address;
    return absl::FailedPreconditionError(
        absl::StrCat("the replica at ", *ask, " has to begin the log"));
  }
  out->genesis = Output::Genesis{*recorded_, request.generation(), {}};
  out->genesis->members.add_members()->set_id(me_);
  return absl::OkStatus();
}

bool Formation::HasPinned(const Peer& peer, const Config& members) const {
  return peer.status != FORMATTED && SameMembers(peer.members, members);
}

// Every member, not just a quorum, must have pinned this set.
void Formation::CheckComplete(Output* out) const {
  for (const MemberId& member : MembersOf(*pinned_)) {
    if (member == me_) continue;
    auto peer = peers_.find(member);
    if (peer == peers_.end() || !HasPinned(peer->second, *pinned_)) return;
  }
  const std::string id = ClusterIdOf(*pinned_);
  if (MayBe(id)) out->genesis = Output::Genesis{id, 0, *pinned_};
}

bool Formation::MayBe(const std::string& cluster_id) const {
  if (options_.record.empty()) return true;
  return recorded_ && (recorded_->empty() || *recorded_ == cluster_id);
}

Explanation Formation::RecordedObstacle() const {
  if (options_.record.empty() || recorded_ == "") return {};
  if (!recorded_) {
    return {absl::StrCat("is waiting to learn whether ", options_.record,
                         " names one"),
            "check that ZooKeeper is running and reachable from this master"};
  }
  return {
      absl::StrCat(
          options_.record, " names cluster ",
          absl::BytesToHexString(*recorded_),
          discovered_ && discovered_->cluster_id != *recorded_
              ? absl::StrCat(", but the reachable replicas belong to cluster ",
                             absl::BytesToHexString(discovered_->cluster_id))
              : ", and none of its masters answers"),
      absl::StrCat(
          "start the masters that hold its log; if that is removed or lost, "
          "restore a backup ('mesos-log restore'), or run 'mesos reinitialize' "
          "to go on with an empty log and keep the agents and their tasks; to "
          "abandon those too and form a new cluster, delete ",
          options_.record)};
}

Explanation Formation::Obstacle() const {
  if (forgotten_) {
    return {
        "this replica was part of a log, but its disk holds an older state, as "
        "after restoring a backup",
        "move its directory away and start it empty: it joins as a new "
        "one"};
  }
  if (Explanation obstacle = RecordedObstacle(); !obstacle.why.empty()) {
    return obstacle;
  }
  if (!MayForm()) {
    return {"--no-log_auto_initialize prevents forming one",
            "stop it and run 'mesos-log initialize --path=DIR', or start it "
            "without that flag"};
  }
  return ObstacleSeen();
}

Explanation Formation::ObstacleSeen() const {
  constexpr char kSameQuorum[] = "start all masters with the same --quorum";
  const Config seen = Seen();
  for (const auto& [id, peer] : peers_) {
    if (peer.status == ACTIVE) {
      return {
          absl::StrCat("replica ", ShortId(id), " belongs to a log already"),
          ""};
    }
    if (peer.quorum != options_.quorum) {
      return {absl::StrCat("replica ", ShortId(id),
                           " runs with --quorum=", peer.quorum,
                           ", this one with --quorum=", options_.quorum),
              kSameQuorum};
    }
    if (peer.status == PINNED && !SameMembers(peer.members, seen)) {
      return {absl::StrCat("replica ", ShortId(id),
                           " is waiting for a different set of replicas"),
              "start the missing replicas; if one is lost, move the waiting "
              "replica's directory away and start it empty"};
    }
  }
  const int wanted = 2 * options_.quorum - 1;
  if (seen.members_size() == wanted) return {};
  const bool more = seen.members_size() > wanted;
  // Operators often take --quorum for the number of masters.
  const int count = seen.members_size();
  const std::string if_all_run =
      count >= 3 && count % 2 == 1
          ? absl::StrCat("; if these ", count,
                         " are all masters, use --quorum=", count / 2 + 1)
          : "";
  return {
      absl::StrCat(seen.members_size(), " of ", wanted, " members seen",
                   more ? "; --quorum does not fit the number of masters" : ""),
      more ? absl::StrCat("stop all but ", wanted,
                          " masters, or start all with the --quorum that "
                          "fits their number")
           : absl::StrCat(kSameQuorum, ", ", options_.quorum, ", for ", wanted,
                          if_all_run)};
}

Explanation Formation::ExplainPinned() const {
  std::vector<std::string> waiting;
  for (const MemberId& member : MembersOf(*pinned_)) {
    if (member == me_) continue;
    auto peer = peers_.find(member);
    if (peer == peers_.end()) {
      waiting.push_back(absl::StrCat(ShortId(member), " (not responding)"));
    } else if (peer->second.status == FORMATTED) {
      waiting.push_back(absl::StrCat(ShortId(member), " (has not agreed yet)"));
    } else if (!SameMembers(peer->second.members, *pinned_)) {
      waiting.push_back(
          absl::StrCat(ShortId(member), " (has agreed with others)"));
    }
  }
  const std::string id = ClusterIdOf(*pinned_);
  if (!MayBe(id)) return RecordedObstacle();
  const std::string chosen =
      absl::StrCat(pinned_->members_size(), " members have been chosen");
  if (waiting.empty()) return {chosen, ""};
  return {absl::StrCat(chosen, "; waiting for ", absl::StrJoin(waiting, ", ")),
          "start the missing replicas; if one is lost, move this replica's "
          "directory away "
          "and start it empty"};
}

Explanation Formation::Explain() const {
  Explanation found = pinned_.has_value() ? ExplainPinned() : Obstacle();
  if (found.why.empty()) found.why = "all members are here";
  found.why = absl::StrCat("not part of a log yet: ", found.why);
  return found;
}

}  // namespace quorate::log
