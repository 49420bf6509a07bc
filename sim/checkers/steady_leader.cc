#include "sim/checkers/steady_leader.h"

#include <algorithm>
#include <set>

#include "absl/strings/str_cat.h"
#include "core/log/log.pb.h"
#include "sim/coordination.h"
#include "sim/network.h"

namespace quorate::sim {
namespace {

// Who has not backed a reign for so long begins anew.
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
    const BallotKey& reign) const {
  const auto found = std::ranges::find(backings, reign, &Backing::reign);
  return found == backings.end() ? nullptr : &*found;
}

io::Instant SteadyLeader::Replica::LastTrouble() const {
  return std::max(host->last_trouble(), quarantined);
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
  if (message.has_promise()) {
    replica.stood = Order(message.promise().ballot());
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

void SteadyLeader::Backs(Replica& replica, const log::BallotProto& reign,
                         const std::string& member) {
  const io::Instant now = world_.now();
  for (auto it = replica.backings.rbegin(); it != replica.backings.rend();
       ++it) {
    Backing& backing = *it;
    if (backing.reign.first != reign.round() ||
        backing.reign.second != reign.member()) {
      continue;
    }
    if (now - backing.last > kGap) {
      backing.member = member;
      backing.first = now;
    }
    backing.last = now;
    return;
  }
  replica.backings.push_back({Order(reign), member, now, now});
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

// Of members that have backed it since then, and have had no reason not to.
bool SteadyLeader::HasMajority(const Replica& leader, io::Instant since) const {
  std::set<std::string> backers;
  for (const Replica& replica : replicas_) {
    const Backing* backing = replica.Find(leader.stood);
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
  const auto misled = [&](const Replica& replica) {
    return elector != nullptr &&
           world_.now() - elector->LastTrouble(*replica.host) <=
               kZooKeeperPatience;
  };
  if (leader.generation < generation_ || misled(leader)) return;
  // A rival may have had its reason at any time after it last backed the reign,
  // and have been held up since.
  io::Instant challenged = world_.now();
  for (const Replica& rival : replicas_) {
    if (rival.stood <= leader.stood) continue;
    const Backing* backing = rival.Find(leader.stood);
    if (backing == nullptr || misled(rival)) return;
    challenged = std::min(challenged, backing->last);
  }
  const io::Instant since = challenged - kPatience;
  if (configured_ > since || !HasMajority(leader, since)) return;
  world_.Fail(absl::StrCat(
      host.name(), " gives up although it and a majority were well: ", reason));
}

}  // namespace quorate::sim
