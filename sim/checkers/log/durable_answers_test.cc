#include "sim/checkers/log/durable_answers.h"

#include "core/log/paxos/log.pb.h"
#include "gtest/gtest.h"
#include "sim/checkers/testing/verdict.h"

namespace quorate::sim {
namespace {

const std::string& Me() {
  static const auto& id = *new std::string(16, 'a');
  return id;
}
const std::string& Candidate() {
  static const auto& id = *new std::string(16, 'b');
  return id;
}

log::BallotProto Ballot(uint64_t round) {
  log::BallotProto ballot;
  ballot.set_round(round);
  ballot.set_member(Candidate());
  return ballot;
}

log::LogMessage From(uint64_t incarnation) {
  log::LogMessage message;
  message.set_cluster_id("");
  message.set_generation(0);
  message.set_from(Me());
  message.set_to("");
  message.set_incarnation(1);
  message.set_boot_nonce(incarnation);
  message.set_learned_upto(0);
  message.set_config_position(0);
  return message;
}

log::LogMessage Hello(uint64_t incarnation, uint64_t shown, uint64_t end = 0) {
  log::LogMessage message = From(incarnation);
  message.mutable_hello()->set_status(log::FORMATTED);
  message.mutable_hello()->set_declared_quorum(2);
  *message.mutable_hello()->mutable_promised() = Ballot(shown);
  message.mutable_hello()->set_end(end);
  return message;
}

// It refuses, because of what it has promised.
log::LogMessage Promised(uint64_t incarnation, uint64_t round) {
  log::LogMessage message = From(incarnation);
  log::PromiseReply& reply = *message.mutable_promise_reply();
  *reply.mutable_ballot() = Ballot(1);
  *reply.mutable_promised() = Ballot(round);
  reply.set_result(log::REJECT);
  return message;
}

log::LogMessage Voted(uint64_t incarnation, uint64_t position, uint64_t round) {
  log::LogMessage message = From(incarnation);
  log::WriteReply& reply = *message.mutable_write_reply();
  *reply.mutable_ballot() = Ballot(round);
  *reply.mutable_promised() = Ballot(1);
  reply.set_position(position);
  reply.set_result(log::OK);
  return message;
}

// A replica runs for the first time, and says hello.
using Scenario = std::function<void(log::LogObserver& replica)>;
std::string VerdictOn(const Scenario& scenario) {
  return Verdict<DurableAnswers>([&](DurableAnswers& answers) {
    log::LogObserver& replica = *answers.Observe();
    replica.OnOpened(Me());
    replica.OnSent(Hello(1, 1));
    scenario(replica);
  });
}

TEST(DurableAnswersTest, DurableStateMayBeReported) {
  EXPECT_EQ(VerdictOn([](log::LogObserver& replica) {
              replica.OnPromised(5, Candidate());
              replica.OnVoted(7, 5, Candidate(), "");
              replica.OnSent(Promised(1, 5));
              replica.OnSent(Voted(1, 7, 5));
            }),
            "");
}

TEST(DurableAnswersTest, APromiseThatIsNotDurableIsFound) {
  EXPECT_NE(VerdictOn([](log::LogObserver& replica) {
              replica.OnPromised(4, Candidate());
              replica.OnSent(Promised(1, 5));
            }),
            "");
}

TEST(DurableAnswersTest, AVoteThatIsNotDurableIsFound) {
  EXPECT_NE(VerdictOn([](log::LogObserver& replica) {
              replica.OnPromised(5, Candidate());
              replica.OnVoted(6, 5, Candidate(), "");
              replica.OnVoted(7, 4, Candidate(), "");
              replica.OnSent(Voted(1, 7, 5));
            }),
            "");
}

// The replica died after both were durable and before it reported them.
TEST(DurableAnswersTest, RecoveredStateMayBeReported) {
  const auto next = [](uint64_t promised) {
    return VerdictOn([=](log::LogObserver& replica) {
      replica.OnOpened(Me());
      // The state on the disk is not known yet.
      replica.OnSent(Promised(2, 5));
      replica.OnSent(Hello(2, 5, 8));
      replica.OnSent(Hello(2, 9, 10));
      replica.OnSent(Voted(2, 7, 5));
      replica.OnSent(Promised(2, promised));
    });
  };
  EXPECT_EQ(next(5), "");
  EXPECT_NE(next(6), "");
}

// Its leader is the same as before.
TEST(DurableAnswersTest, AVoteAfterARestartMustBeDurable) {
  const auto next = [](bool durable) {
    return VerdictOn([=](log::LogObserver& replica) {
      replica.OnOpened(Me());
      replica.OnSent(Hello(2, 5, 8));
      if (durable) replica.OnVoted(8, 5, Candidate(), "");
      replica.OnSent(Voted(2, 8, 5));
    });
  };
  EXPECT_EQ(next(true), "");
  EXPECT_NE(next(false), "");
}

}  // namespace
}  // namespace quorate::sim
