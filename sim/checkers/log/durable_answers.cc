#include "sim/checkers/log/durable_answers.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "core/log/paxos/log.pb.h"

namespace quorate::sim {
namespace {

std::pair<uint64_t, std::string> KeyOf(const log::BallotProto& ballot) {
  return {ballot.round(), ballot.member()};
}

// Returns the promise that an answer reports, or null for other messages.
const log::BallotProto* PromiseIn(const log::LogMessage& message) {
  if (message.has_promise_reply()) return &message.promise_reply().promised();
  if (message.has_slot_reply()) return &message.slot_reply().promised();
  if (message.has_write_reply()) return &message.write_reply().promised();
  if (message.has_heartbeat_reply()) {
    return &message.heartbeat_reply().promised();
  }
  return nullptr;
}

}  // namespace

class DurableAnswers::Observer final : public log::LogObserver {
 public:
  explicit Observer(DurableAnswers& checker) : checker_(checker) {}

  void OnOpened(const std::string& member_id) override {
    member_ = &checker_.members_[member_id];
  }
  void OnPromised(uint64_t round, const std::string& member) override {
    member_->promised = std::max(member_->promised, {round, member});
  }
  void OnVoted(uint64_t position, uint64_t round, const std::string& member,
               const std::string&) override {
    BallotKey& vote = member_->votes[position];
    vote = std::max(vote, {round, member});
  }
  void OnSent(const log::LogMessage& message) override {
    checker_.Record(*member_, message);
  }

 private:
  DurableAnswers& checker_;
  Member* member_ = nullptr;
};

DurableAnswers::DurableAnswers(World& world) : world_(world) {}
DurableAnswers::DurableAnswers(World& world, const LogHistory& history)
    : world_(world), history_(history) {}
DurableAnswers::~DurableAnswers() = default;

log::LogObserver* DurableAnswers::Observe() {
  observers_.push_back(std::make_unique<Observer>(*this));
  return observers_.back().get();
}

void DurableAnswers::Record(Member& member, const log::LogMessage& message) {
  Incarnation& incarnation = member.incarnations[message.boot_nonce()];
  if (message.has_hello() && !std::exchange(incarnation.known, true)) {
    incarnation.shown = KeyOf(message.hello().promised());
    incarnation.end = message.hello().end();
  }
  if (incarnation.known) Check(member, incarnation, message);
}

void DurableAnswers::Check(const Member& member, const Incarnation& incarnation,
                           const log::LogMessage& message) {
  const auto fail = [&](const std::string& deed) {
    world_.Fail(absl::StrCat(
        history_.HostOf(message.from()), " answers that it has ", deed,
        ", before that is durable",
        history_.Of(message.has_write_reply() ? message.write_reply().position()
                                              : message.learned_upto())));
  };
  if (const log::BallotProto* promised = PromiseIn(message)) {
    const BallotKey ballot = KeyOf(*promised);
    if (ballot > incarnation.shown && ballot > member.promised) {
      fail(absl::StrCat("promised ballot ", history_.Describe(ballot)));
    }
  }
  const log::WriteReply& reply = message.write_reply();
  if (!message.has_write_reply() || reply.result() != log::OK) return;
  const BallotKey ballot = KeyOf(reply.ballot());
  auto vote = member.votes.find(reply.position());
  const bool durable = vote != member.votes.end() && ballot <= vote->second;
  const bool shown =
      ballot <= incarnation.shown && reply.position() < incarnation.end;
  if (!shown && !durable) {
    fail(absl::StrCat("voted at position ", reply.position()));
  }
}

}  // namespace quorate::sim
