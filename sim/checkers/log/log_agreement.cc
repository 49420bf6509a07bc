#include "sim/checkers/log/log_agreement.h"

#include <glog/logging.h>

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/log/paxos/log.pb.h"
#include "core/log/paxos/messages.h"
#include "core/log/paxos/types.h"

namespace quorate::sim {
namespace {

LogAgreement::BallotKey KeyOfBallot(const log::BallotProto& ballot) {
  return {ballot.round(), ballot.member()};
}

const char* DescribeSlot(log::SlotProto::State state) {
  switch (state) {
    case log::SlotProto::NONE:
      return "no vote";
    case log::SlotProto::ACCEPTED:
      return "a vote";
    case log::SlotProto::LEARNED:
      return "a decision";
    case log::SlotProto::FAULTY:
      return "a damaged vote";
    case log::SlotProto::UNKNOWN:
      return "that it may have lost a vote";
    case log::SlotProto::TRUNCATED:
      return "a truncation";
  }
  return "";
}

}  // namespace

class LogAgreement::Observer final : public log::LogObserver {
 public:
  Observer(LogAgreement& checker, std::string disk)
      : checker_(checker), disk_(std::move(disk)) {}

  void OnOpened(const std::string& member_id) override {
    member_ = member_id;
    history_.NameMember(member_, disk_);
    history_.Add({Action::kStart, &disk_});
    checker_.witnesses_[member_].clear();
    checker_.heartbeats_[member_] = {};
  }

  void OnPromised(uint64_t round, const std::string& member) override {
    Live("promised");
    const BallotKey promised{round, member};
    history_.Add({Action::kPromise, &disk_, 0, promised});
    if (promised < promised_) {
      checker_.Violate(
          checker_.learned(),
          absl::StrCat(disk_, " promised ballot ", history_.Describe(promised_),
                       " and then ", history_.Describe(promised)));
    }
    promised_ = promised;
    highest_promise_ = std::max(highest_promise_, promised);
  }

  void OnVoted(uint64_t position, uint64_t round, const std::string& member,
               const std::string& hash) override {
    Live("voted");
    const BallotKey ballot{round, member};
    history_.Add({Action::kVote, &disk_, position, ballot, hash});
    BallotKey& highest = voted_[position];
    if (ballot < highest) {
      checker_.Violate(
          position, absl::StrCat(disk_, " voted at position ", position,
                                 " in ballot ", history_.Describe(highest),
                                 " and then in ", history_.Describe(ballot)));
    }
    highest = ballot;
    votes_.emplace(position, hash);
    checker_.Voted(member_, position, ballot, hash);
  }

  void OnProposed(uint64_t position, uint64_t round, const std::string& member,
                  const std::string& hash,
                  const std::vector<std::string>& members) override {
    const BallotKey ballot{round, member};
    // It is called for each recipient.
    const auto& known = checker_.positions_[position].proposals;
    if (!known.contains(ballot) || known.at(ballot).hash != hash) {
      history_.Add({.action = Action::kPropose,
                    .disk = &disk_,
                    .position = position,
                    .ballot = ballot,
                    .hash = hash,
                    .members = &*memberships_.insert(members).first});
    }
    checker_.Proposed(position, ballot, hash, members);
  }

  void OnLearned(uint64_t position, const std::string& entry) override {
    log::EntryProto parsed;
    log::BallotProto ballot;
    if (parsed.ParseFromString(entry) && parsed.type() == log::LEADER &&
        ballot.ParseFromString(parsed.payload(1))) {
      leader_ = {ballot.round(), ballot.member()};
    }
    const auto known = checker_.learned_.find(position);
    const bool agrees =
        known != checker_.learned_.end() && known->second == entry;
    if (learned_.insert(position).second || !agrees) {
      history_.Add({Action::kLearn,
                    &disk_,
                    position,
                    {},
                    agrees ? checker_.positions_[position].chosen
                           : log::EntryHash(parsed)});
    }
    checker_.Learned(disk_, position, parsed, entry);
  }

  void OnSent(const log::LogMessage& message) override {
    if (const auto& reply = message.promise_reply(); reply.has_slot()) {
      Reported(reply.ballot(), reply.from_position(), reply.slot());
      history_.Add({Action::kReportEnd, &disk_,
                    std::max(reply.end(), reply.lost_votes_below()),
                    KeyOfBallot(reply.ballot())});
    }
    if (const auto& reply = message.slot_reply(); reply.has_slot())
      Reported(reply.ballot(), reply.position(), reply.slot());
    checker_.Sent(message);
  }

  void OnConfig(uint64_t position,
                const std::vector<std::string>& members) override {
    checker_.Configured(disk_, position, members);
  }

  void RolledBack() {
    promised_ = {};
    voted_.clear();
  }
  const std::string& member() const { return member_; }
  const std::set<uint64_t>& learned() const { return learned_; }
  bool HasVoted(uint64_t position, const std::string& hash) const {
    return votes_.count({position, hash}) != 0;
  }
  const BallotKey& promised() const { return highest_promise_; }
  const BallotKey& leader() const { return leader_; }

 private:
  using Action = LogHistory::Action;

  void Reported(const log::BallotProto& ballot, uint64_t position,
                const log::SlotProto& slot) {
    history_.Add(
        {.action = Action::kReport,
         .disk = &disk_,
         .position = position,
         .ballot = KeyOfBallot(ballot),
         .hash = slot.has_entry() ? log::EntryHash(slot.entry()) : slot.hash(),
         .state = DescribeSlot(slot.state()),
         .voted = KeyOfBallot(slot.ballot())});
  }

  void Live(const char* deed) {
    if (checker_.dead_.count(member_) == 0) return;
    checker_.world_.Fail(
        absl::StrCat(disk_, " ", deed, " as a member whose disk was lost"));
  }

  LogAgreement& checker_;
  LogHistory& history_ = checker_.history_;
  const std::string disk_;
  std::string member_;
  BallotKey promised_;
  std::map<uint64_t, BallotKey> voted_;
  // Whatever became of it since.
  BallotKey highest_promise_;
  std::set<std::pair<uint64_t, std::string>> votes_;
  std::set<uint64_t> learned_;
  BallotKey leader_;
  std::set<std::vector<std::string>> memberships_;  // For the history.
};

LogAgreement::LogAgreement(World& world) : world_(world) {}
LogAgreement::~LogAgreement() = default;

log::LogObserver* LogAgreement::Observe(const std::string& disk) {
  auto& observer = observers_[disk];
  if (observer == nullptr) {
    observer = std::make_unique<Observer>(*this, disk);
  }
  return observer.get();
}

void LogAgreement::DiskLost(const std::string& disk) {
  auto observer = observers_.find(disk);
  if (observer == observers_.end() || observer->second->member().empty()) {
    return;
  }
  const std::string& member = observer->second->member();
  lost_.insert(disk);
  // A clone of the disk may be there yet.
  const bool elsewhere =
      std::any_of(observers_.begin(), observers_.end(), [&](const auto& other) {
        return lost_.count(other.first) == 0 &&
               other.second->member() == member;
      });
  if (!elsewhere) dead_.insert(member);
}

void LogAgreement::DiskRolledBack(const std::string& disk) {
  auto observer = observers_.find(disk);
  if (observer != observers_.end()) observer->second->RolledBack();
}

LogAgreement::Backup LogAgreement::DiskBackedUp(const std::string& disk) const {
  return {MemberOn(disk), votes_};
}

void LogAgreement::DiskRestored(const std::string& disk, const Backup& backup) {
  dead_.erase(backup.member);
  Observe(disk)->OnOpened(backup.member);
  for (auto& [position, at] : positions_) {
    for (auto& [ballot, proposal] : at.proposals) {
      const auto vote = proposal.votes.find(backup.member);
      if (vote != proposal.votes.end() && vote->second >= backup.votes) {
        proposal.forgotten.insert(backup.member);
      }
    }
  }
}

// In no ballot is a quorum of the votes for that entry left.
bool LogAgreement::IsForgotten(const Position& at, const std::string& entry) {
  return !at.forced && std::ranges::none_of(at.proposals, [&](const auto& one) {
    const auto& [hash, members, votes, forgotten, is_sent] = one.second;
    return hash == entry &&
           votes.size() - forgotten.size() > members.size() / 2;
  });
}

void LogAgreement::DiskCopied(const std::string& from, const std::string& to) {
  auto original = observers_.find(from);
  if (original == observers_.end() || original->second->member().empty()) {
    return;
  }
  Observe(to)->OnOpened(original->second->member());
}

void LogAgreement::Forced(uint64_t from, uint64_t to) {
  for (; from < to; ++from) positions_[from].forced = true;
}

void LogAgreement::Learned(const std::string& disk, uint64_t position,
                           const log::EntryProto& parsed,
                           const std::string& entry) {
  auto [known, is_new] = learned_.emplace(position, entry);
  if (!is_new) {
    if (known->second == entry) return;
    return Violate(position,
                   absl::StrCat("at position ", position, " ", disk,
                                " learned another entry than others did"));
  }
  if (!parsed.IsInitialized()) {
    return world_.Fail(absl::StrCat("position ", position, " holds no entry"));
  }
  Position& at = positions_[position];
  if (at.forced && at.chosen.empty()) at.chosen = log::EntryHash(parsed);
  // The genesis entry is not chosen by votes.
  if (position > 0 && at.chosen != log::EntryHash(parsed)) {
    Violate(position, absl::StrCat("at position ", position, " ", disk,
                                   " learned what no quorum has voted for"));
  }
  if (appends_differ && parsed.type() == log::APPEND) {
    for (const std::string& payload : parsed.payload()) {
      if (payloads_.insert(payload).second) continue;
      Violate(position,
              absl::StrCat("'", payload, "' is in the log twice, again at ",
                           position));
    }
  }
  if (on_entry) on_entry(position, parsed);
}

void LogAgreement::Configured(const std::string& disk, uint64_t position,
                              const std::vector<std::string>& members) {
  auto [known, is_new] = configs_.emplace(position, members);
  if (is_new || known->second == members) return;
  Violate(position, absl::StrCat("from position ", position, " on ", disk,
                                 " counts other members than others do"));
}

void LogAgreement::Proposed(uint64_t position, const BallotKey& ballot,
                            const std::string& hash,
                            const std::vector<std::string>& members) {
  Position& at = positions_[position];
  auto [proposal, is_new] =
      at.proposals.emplace(ballot, Proposal{hash, members, {}, {}});
  if (!is_new && proposal->second.hash != hash) {
    Violate(position,
            absl::StrCat("ballot ", history_.Describe(ballot),
                         " proposed two entries at position ", position));
  }
  if (!at.chosen.empty() && at.chosen_at < ballot && at.chosen != hash) {
    Violate(position,
            absl::StrCat("ballot ", history_.Describe(ballot),
                         " proposed another entry at position ", position,
                         " than the one that ", history_.Describe(at.chosen_at),
                         " has chosen",
                         IsForgotten(at, at.chosen) ? kVoteForgotten : ""));
  }
}

void LogAgreement::Voted(const std::string& member, uint64_t position,
                         const BallotKey& ballot, const std::string& hash) {
  Position& at = positions_[position];
  auto proposal = at.proposals.find(ballot);
  if (proposal == at.proposals.end() || proposal->second.hash != hash) {
    return Violate(
        position,
        absl::StrCat("a vote at position ", position, " for what ballot ",
                     history_.Describe(ballot), " has not proposed"));
  }
  const std::vector<std::string>& members = proposal->second.members;
  if (std::count(members.begin(), members.end(), member) == 0) return;
  auto& votes = proposal->second.votes;
  votes.emplace(member, votes_++);
  proposal->second.forgotten.erase(member);
  if (votes.size() < members.size() / 2 + 1) return;
  if (at.chosen.empty()) {
    at.chosen = hash;
    at.chosen_at = ballot;
  } else if (at.chosen != hash) {
    const std::string& earlier = ballot < at.chosen_at ? hash : at.chosen;
    Violate(position,
            absl::StrCat("two entries were chosen at position ", position,
                         ", in ballots ", history_.Describe(at.chosen_at),
                         " and ", history_.Describe(ballot),
                         IsForgotten(at, earlier) ? kVoteForgotten : ""));
  }
  at.chosen_at = std::min(at.chosen_at, ballot);
}

void LogAgreement::Violate(uint64_t position, const std::string& cause) {
  if (!world_.failure()) world_.Fail(cause + history_.Of(position));
}

void LogAgreement::Sent(const log::LogMessage& message) {
  if (message.has_heartbeat())
    heartbeats_[message.from()].sent = message.heartbeat().sequence();
  if (const log::HeartbeatReply& reply = message.heartbeat_reply();
      message.has_heartbeat_reply() && !reply.silent() &&
      KeyOfBallot(reply.promised()) <= KeyOfBallot(reply.ballot())) {
    uint64_t& latest = heartbeats_[message.to()].confirmed[message.from()];
    latest = std::max(latest, reply.sequence());
  }
  if (const log::PromiseReply& reply = message.promise_reply();
      message.has_promise_reply() && reply.result() == log::OK)
    promises_[KeyOfBallot(reply.ballot())].insert(message.from());
  if (message.has_hello_reply())
    witnesses_[message.to()].insert(message.from());
  if (disks_remember) CheckStart(message);
  if (!message.has_write()) return;
  const log::Write& write = message.write();
  auto& proposals = positions_[write.position()].proposals;
  if (std::exchange(proposals[KeyOfBallot(write.ballot())].is_sent, true))
    return;
  if (write.entry().type() != log::APPEND) NameEntry(write.entry());
  CheckPromises(write);
  if (disks_remember)
    CheckOpenProposals(write.position(), KeyOfBallot(write.ballot()));
  if (write.entry().type() == log::CONFIG) ProposedMembers(write);
}

// The replica may have started with any earlier membership.
void LogAgreement::CheckStart(const log::LogMessage& message) {
  const bool votes =
      (message.has_promise_reply() &&
       message.promise_reply().result() == log::OK) ||
      (message.has_write_reply() && message.write_reply().result() == log::OK);
  if (!votes || std::ranges::any_of(configs_, [&](const auto& each) {
        return witnesses_[message.from()].size() >= each.second.size() / 2;
      }))
    return;
  world_.Fail(history_.HostOf(message.from()) +
              " votes before a majority has seen it start");
}

void LogAgreement::NameEntry(const log::EntryProto& entry) {
  history_.NameEntry(log::EntryHash(entry),
                     entry.type() == log::LEADER     ? "leader entry"
                     : entry.type() == log::CONFIG   ? "change of members"
                     : entry.type() == log::TRUNCATE ? "truncation"
                                                     : "empty entry");
}

void LogAgreement::CheckPromises(const log::Write& write) {
  const BallotKey ballot = KeyOfBallot(write.ballot());
  const auto& members = positions_[write.position()].proposals[ballot].members;
  if (HasHalfPromised(members, ballot)) return;
  Violate(write.position(),
          absl::StrCat("ballot ", history_.Describe(ballot),
                       " proposed at position ", write.position(),
                       " without the promises of a quorum"));
}

bool LogAgreement::HasHalfPromised(const std::vector<std::string>& members,
                                   const BallotKey& ballot) {
  const std::set<std::string>& promised = promises_[ballot];
  const size_t count = std::ranges::count_if(
      members,
      [&](const std::string& each) { return promised.contains(each); });
  return 2 * count >= members.size();
}

void LogAgreement::CheckOpenProposals(uint64_t position,
                                      const BallotKey& ballot) {
  const auto& proposals = positions_[position].proposals;
  for (const auto& [lower, proposal] : proposals) {
    if (lower >= ballot || proposal.hash == proposals.at(ballot).hash) continue;
    size_t possible = proposal.votes.size();
    for (const auto& [disk, observer] : observers_) {
      possible += !lost_.contains(disk) && observer->promised() <= lower &&
                  !proposal.votes.contains(observer->member()) &&
                  std::ranges::count(proposal.members, observer->member()) != 0;
    }
    if (possible <= proposal.members.size() / 2) continue;
    Violate(position,
            absl::StrCat("ballot ", history_.Describe(ballot),
                         " proposed another entry at position ", position,
                         " than the one that ", history_.Describe(lower),
                         " may still choose"));
  }
}

// New members need enough promises, because a later ballot may finish a change.
void LogAgreement::ProposedMembers(const log::Write& write) {
  log::Config config;
  CHECK(config.ParseFromString(write.entry().payload(0)));
  const BallotKey ballot = KeyOfBallot(write.ballot());
  const auto [added, is_new] = proposed_configs_.try_emplace(
      {write.position(), ballot}, log::MembersOf(config));
  if (!is_new || positions_[write.position()].proposals.size() > 1) return;
  const std::vector<std::string>& members = added->second;
  // The leader may have raised its ballot since its election.
  BallotKey term;
  for (const auto& [disk, observer] : observers_) {
    if (observer->member() == ballot.second) term = observer->leader();
  }
  std::set<std::string> promised;
  for (const auto& [disk, observer] : observers_) {
    if (observer->promised() >= term &&
        std::ranges::count(members, observer->member()) != 0)
      promised.insert(observer->member());
  }
  if (promised.size() >= (members.size() + 1) / 2) return;
  Violate(write.position(),
          absl::StrCat("ballot ", history_.Describe(ballot), " proposed ",
                       members.size(), " members, of which ", promised.size(),
                       " have promised"));
}

std::vector<std::vector<std::string>> LogAgreement::LiveMemberships() const {
  std::vector<std::vector<std::string>> all;
  for (auto each = configs_.rbegin(); each != configs_.rend() && all.size() < 2;
       ++each)
    all.push_back(each->second);
  for (const auto& [proposal, members] : proposed_configs_) {
    if (!learned_.contains(proposal.first)) all.push_back(members);
  }
  return all;
}

bool LogAgreement::HasConfirmed(const std::string& member,
                                const std::string& leader,
                                uint64_t since) const {
  const auto& confirmed = heartbeats_.at(leader).confirmed;
  return confirmed.contains(member) && confirmed.at(member) > since;
}

std::string LogAgreement::DescribeMembers() const {
  std::set<std::string> hosts;
  for (const std::string& member : members())
    hosts.insert(history_.HostOf(member));
  return absl::StrCat("the log's members: ", absl::StrJoin(hosts, ", "), "\n");
}

bool LogAgreement::Holds(uint64_t position, const std::string& payload) const {
  auto known = learned_.find(position);
  log::EntryProto entry;
  if (known == learned_.end() || !entry.ParseFromString(known->second)) {
    return false;
  }
  return entry.type() == log::APPEND &&
         std::count(entry.payload().begin(), entry.payload().end(), payload) >
             0;
}

bool LogAgreement::IsEpoch(uint64_t position) const {
  auto known = learned_.find(position);
  log::EntryProto entry;
  return known != learned_.end() && entry.ParseFromString(known->second) &&
         entry.type() == log::LEADER;
}

const std::vector<std::string>& LogAgreement::members() const {
  static const auto& none = *new std::vector<std::string>;
  return configs_.empty() ? none : configs_.rbegin()->second;
}

const LogAgreement::Observer* LogAgreement::Find(
    const std::string& disk) const {
  auto observer = observers_.find(disk);
  return observer == observers_.end() ? nullptr : observer->second.get();
}

std::string LogAgreement::MemberOn(const std::string& disk) const {
  const Observer* observer = Find(disk);
  return observer == nullptr ? "" : observer->member();
}

std::set<uint64_t> LogAgreement::Chosen() const {
  std::set<uint64_t> chosen;
  for (const auto& [position, entry] : learned_) chosen.insert(position);
  for (const auto& [position, at] : positions_) {
    if (!at.chosen.empty()) chosen.insert(position);
  }
  return chosen;
}

bool LogAgreement::HasHeld(const std::string& disk, uint64_t position) const {
  const Observer* observer = Find(disk);
  return observer != nullptr &&
         (observer->learned().count(position) != 0 || HasVoted(disk, position));
}

bool LogAgreement::HasVoted(const std::string& disk, uint64_t position) const {
  const Observer* observer = Find(disk);
  auto at = positions_.find(position);
  return observer != nullptr && at != positions_.end() &&
         observer->HasVoted(position, at->second.chosen);
}

LogAgreement::BallotKey LogAgreement::Promised(const std::string& disk) const {
  const Observer* observer = Find(disk);
  return observer == nullptr ? BallotKey() : observer->promised();
}

LogAgreement::BallotKey LogAgreement::LeaderLearned(
    const std::string& disk) const {
  const Observer* observer = Find(disk);
  return observer == nullptr ? BallotKey() : observer->leader();
}

}  // namespace quorate::sim
