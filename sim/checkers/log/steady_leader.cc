#include "sim/checkers/log/steady_leader.h"

#include <algorithm>
#include <set>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/log/paxos/log.pb.h"
#include "sim/world/coordination.h"
#include "sim/world/network.h"

namespace quorate::sim {
namespace {

// After a gap of this length, a replica's backing of a term starts anew.
constexpr io::Duration kGap = std::chrono::seconds(1);

bool Runs(const Host& host) {
  return std::ranges::any_of(host.processes(), [](const auto& process) {
    return process->alive() && !process->paused();
  });
}

std::pair<uint64_t, const std::string&> Order(const log::BallotProto& ballot) {
  return {ballot.round(), ballot.member()};
}

}  // namespace

const SteadyLeader::Backing* SteadyLeader::Replica::Find(
    const BallotKey& term) const {
  const auto found = std::ranges::find(backings, term, &Backing::term);
  return found == backings.end() ? nullptr : &*found;
}

io::Instant SteadyLeader::Replica::LastTrouble() const {
  // A vote that waits for space holds up all answers.
  const io::Instant full(host->files().last_full().value_or(io::Duration()));
  return std::max({host->last_trouble(), quarantined, full});
}

SteadyLeader::Replica& SteadyLeader::On(Host& host) {
  for (Replica& replica : replicas_) {
    if (replica.host == &host) return replica;
  }
  return replicas_.emplace_back(Replica{.host = &host});
}

void SteadyLeader::Sent(Host& host, const log::LogMessage& message) {
  Replica& replica = On(host);
  replica.generation = message.generation();
  generation_ = std::max(generation_, replica.generation);
  if (message.has_pre_vote()) {
    replica.asked = message.pre_vote().round();
  } else if (message.pre_vote_reply().granted()) {
    replica.grants[{message.pre_vote_reply().round(), message.to()}] =
        world_.now();
  } else if (message.has_promise()) {
    OnCampaign(replica, Order(message.promise().ballot()));
  } else if (message.has_heartbeat()) {
    Backs(replica, message.heartbeat().ballot(), message.from());
  } else if (message.has_heartbeat_reply()) {
    const log::HeartbeatReply& reply = message.heartbeat_reply();
    if (reply.silent() || Order(reply.promised()) > Order(reply.ballot())) {
      return;
    }
    Backs(replica, reply.ballot(), message.from());
  }
}

void SteadyLeader::OnCampaign(Replica& replica, const BallotKey& ballot) {
  if (std::exchange(replica.campaign_ballot, ballot) == ballot) return;
  replica.challenged = world_.now();
  const BallotKey question = {std::exchange(replica.asked, 0), ballot.second};
  for (const Replica& other : replicas_) {
    const auto grant = other.grants.find(question);
    if (grant == other.grants.end()) continue;
    replica.challenged = std::min(replica.challenged, grant->second);
  }
}

void SteadyLeader::Backs(Replica& replica, const log::BallotProto& term,
                         const std::string& member) {
  const io::Instant now = world_.now();
  for (auto it = replica.backings.rbegin(); it != replica.backings.rend();
       ++it) {
    Backing& backing = *it;
    if (backing.term.first != term.round() ||
        backing.term.second != term.member()) {
      continue;
    }
    if (now - backing.last > kGap) {
      backing.member = member;
      backing.first = now;
    }
    backing.last = now;
    return;
  }
  replica.backings.push_back({Order(term), member, now, now});
}

void SteadyLeader::Configured(uint64_t position,
                              const std::vector<std::string>& members) {
  if (position <= config_position_) return;
  config_position_ = position;
  members_ = members;
  configured_ = world_.now();
}

void SteadyLeader::Quarantined(Host& host) {
  On(host).quarantined = world_.now();
}

// Whether ZooKeeper may have changed its mind, or it may not know of that.
bool SteadyLeader::IsMisled(const Replica& replica,
                            const Ensemble* elector) const {
  if (elector == nullptr) return false;
  const Host& host = *replica.host;
  io::Instant trouble =
      std::max(host.last_trouble(), elector->LastTrouble(host));
  for (const Host* server : elector->servers()) {
    trouble =
        std::max(trouble, world_.network->LastTrouble(host.ip(), server->ip()));
  }
  return world_.now() - trouble <= kZooKeeperTimeout;
}

// Counts the members that have backed the leader since `since` without trouble.
bool SteadyLeader::HasMajority(const Replica& leader, io::Instant since) const {
  std::set<std::string> backers;
  for (const Replica& replica : replicas_) {
    const Backing* backing = replica.Find(leader.campaign_ballot);
    const io::Instant trouble = std::max(
        replica.LastTrouble(),
        world_.network->LastTrouble(replica.host->ip(), leader.host->ip()));
    const bool counts = backing != nullptr && backing->first <= since &&
                        trouble < std::min(since, backing->last) &&
                        std::ranges::count(members_, backing->member) != 0;
    if (&replica == &leader && !counts) return false;
    if (counts && (&replica == &leader || Runs(*replica.host))) {
      backers.insert(backing->member);
    }
  }
  return backers.size() > members_.size() / 2;
}

void SteadyLeader::GaveUp(Host& host, absl::string_view reason,
                          const Ensemble* elector) {
  const Replica& leader = On(host);
  constexpr char kMisled[] = "a leader stepped down: ZooKeeper had a fault";
  if (leader.generation < generation_) {
    return world_.Tolerate("a leader stepped down: the log was forced");
  }
  // No fault of ZooKeeper silences the log's members.
  if (!absl::StrContains(reason, "members of the log answer") &&
      IsMisled(leader, elector))
    return world_.Tolerate(kMisled);
  io::Instant challenged = world_.now();
  for (const Replica& rival : replicas_) {
    if (rival.campaign_ballot <= leader.campaign_ballot) continue;
    if (IsMisled(rival, elector)) return world_.Tolerate(kMisled);
    challenged = std::min(challenged, rival.challenged);
  }
  const io::Instant since = challenged - kWaitLimit;
  // The first members are no change, and a young term has no majority yet.
  if (configured_ > since && config_position_ > 1) {
    return world_.Tolerate("a leader stepped down: the members had changed");
  }
  if (!HasMajority(leader, since)) {
    return world_.Tolerate("a leader stepped down: it had no healthy majority");
  }
  world_.Fail(absl::StrCat(
      host.name(),
      " steps down although it and a majority were healthy: ", reason));
}

}  // namespace quorate::sim
