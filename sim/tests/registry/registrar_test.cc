#include "core/coordination/registry/registrar.h"

#include <gtest/gtest.h>

#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "absl/strings/match.h"
#include "core/base/enable_mutation.h"
#include "core/log/tool/client.h"
#include "sim/tests/registry/registrars.h"

namespace quorate::registry {
namespace {

using std::chrono::seconds;

class RegistrarTest : public testing::Test, public Registrars {
 protected:
  // With a log that takes large operations.
  RegistrarTest() : Registrars(1, Quick(), log::LogOptions()) {}
};

TEST_F(RegistrarTest, AppliesInOrderAndTogether) {
  ASSERT_TRUE(Recover(0).ok());
  const uint64_t before = member(0).registrar().log().status().learned_upto;
  EXPECT_EQ(Apply(0, {"a", "b", "a", "c"}),
            "a OK; b OK; a ALREADY_EXISTS; c OK; ");
  EXPECT_EQ(member(0).registrar().state().admitted().size(), 3u);
  // The first alone, and what came meanwhile in one entry.
  EXPECT_EQ(member(0).registrar().log().status().learned_upto, before + 2);
}

TEST_F(RegistrarTest, WhatWasAppliedSurvivesItsMaster) {
  ASSERT_TRUE(Recover(0).ok());
  ASSERT_EQ(Apply(0, {"a", "b"}), "a OK; b OK; ");
  processes_[0]->Kill();
  ASSERT_TRUE(Recover(1).ok());
  EXPECT_EQ(member(1).registrar().state().admitted().size(), 2u);
  EXPECT_EQ(Apply(1, {"b", "c"}), "b ALREADY_EXISTS; c OK; ");
  EXPECT_EQ(member(1).registrar().state().ToProto().master().id(), "master1");
  // And it is what a standby and a restarted master hold.
  Start(0);
  world_.RunFor(seconds(5));
  for (int i : {0, 2}) {
    EXPECT_EQ(member(i).registrar().state().ToProto().SerializeAsString(),
              member(1).registrar().state().ToProto().SerializeAsString());
  }
}

TEST_F(RegistrarTest, OnlyTheLeaderApplies) {
  EXPECT_EQ(Apply(0, {"a"}), "a FAILED_PRECONDITION; ");
  ASSERT_TRUE(Recover(0).ok());
  ASSERT_TRUE(Recover(1).ok());
  world_.RunUntil([&] { return !member(0).lost.ok(); }, seconds(10));
  EXPECT_TRUE(absl::IsAborted(member(0).lost)) << member(0).lost;
  EXPECT_EQ(Apply(0, {"a"}), "a FAILED_PRECONDITION; ");
  EXPECT_EQ(Apply(1, {"a"}), "a OK; ");
}

TEST_F(RegistrarTest, WithoutAQuorumItTimesOutAndMayTryAgain) {
  ASSERT_TRUE(Recover(0).ok());
  processes_[1]->Kill();
  processes_[2]->Kill();
  EXPECT_EQ(Apply(0, {"a", "b"}), "a DEADLINE_EXCEEDED; b DEADLINE_EXCEEDED; ");
  EXPECT_TRUE(absl::IsDeadlineExceeded(member(0).lost));
  const absl::Status late = Recover(0);
  EXPECT_TRUE(absl::IsDeadlineExceeded(late)) << late;
  // The message names the missing replicas.
  EXPECT_TRUE(absl::StrContains(late.message(), "; waiting for ")) << late;
  Start(1);
  ASSERT_TRUE(Recover(0).ok());
  // "a" was under way when it timed out: it may be there or not.
  EXPECT_EQ(Apply(0, {"b"}), "b OK; ");
}

TEST_F(RegistrarTest, ALeaderThatCannotIntroduceItselfDoesNotAct) {
  world_.AfterEachEvent([this] {
    if (!processes_[1]->alive() ||
        LogOf(0).state != log::LogStatus::State::kLeading) {
      return;
    }
    processes_[1]->Kill();
    processes_[2]->Kill();
  });
  const absl::Status recovered = Recover(0);
  EXPECT_TRUE(absl::IsDeadlineExceeded(recovered)) << recovered;
  EXPECT_FALSE(processes_[1]->alive());
  EXPECT_EQ(Apply(0, {"a"}), "a FAILED_PRECONDITION; ");
}

// Its time to recover is over before that to store.
class SlowStoreTest : public testing::Test, public Registrars {
 protected:
  SlowStoreTest()
      : Registrars(
            1, {.fetch_timeout = seconds(2), .store_timeout = seconds(20)}) {}
};

TEST_F(SlowStoreTest, TheReasonIsReportedDuringTheIntroduction) {
  bool led = false;
  world_.AfterEachEvent([this, &led] {
    if (led || LogOf(0).state != log::LogStatus::State::kLeading) return;
    led = true;
    processes_[1]->Kill();
    processes_[2]->Kill();
  });
  const absl::Status recovered = Recover(0);
  EXPECT_TRUE(led);
  EXPECT_TRUE(absl::IsDeadlineExceeded(recovered)) << recovered;
  EXPECT_EQ(Apply(0, {"a"}), "a FAILED_PRECONDITION; ");
  Start(1);
  EXPECT_TRUE(Recover(0).ok());
}

// Masters that elect the leader among themselves: the log may have one before
// the master asks for its registry.
class SelfElectedTest : public testing::Test, public Registrars {
 protected:
  static log::LogOptions SelfElecting() {
    log::LogOptions log = SmallLog();
    log.builtin_election = true;
    return log;
  }
  SelfElectedTest() : Registrars(1, Quick(), SelfElecting()) {
    world_.RunUntil([this] { return Leader() >= 0; }, seconds(30));
  }
  int Leader() {
    for (int i = 0; i < kHosts; ++i) {
      if (processes_[i]->alive() &&
          LogOf(i).state == log::LogStatus::State::kLeading) {
        return i;
      }
    }
    return -1;
  }
};

TEST_F(SelfElectedTest, ALateRecoveryStillLeads) {
  const int leader = Leader();
  ASSERT_GE(leader, 0);
  world_.RunFor(seconds(5));
  ASSERT_EQ(Leader(), leader);
  const absl::Status recovered = Recover(leader);
  ASSERT_TRUE(recovered.ok()) << recovered;
  EXPECT_EQ(Apply(leader, {"a"}), "a OK; ");
}

TEST_F(SelfElectedTest, ATooLateRecoveryWaitsForTheNextElection) {
  const int leader = Leader();
  ASSERT_GE(leader, 0);
  for (int i = 0; i < kHosts; ++i) {
    if (i != leader) processes_[i]->Kill();
  }
  ASSERT_TRUE(world_.RunUntil([this] { return Leader() < 0; }, seconds(10)));
  const absl::Status recovered = Recover(leader);
  EXPECT_TRUE(absl::IsUnknown(recovered)) << recovered;
  EXPECT_EQ(Apply(leader, {"a"}), "a FAILED_PRECONDITION; ");
}

TEST_F(RegistrarTest, ANonMemberCannotLead) {
  ASSERT_TRUE(Recover(0).ok());
  std::optional<absl::Status> removed;
  RunOn(0, [&](Registrar& registrar) {
    registrar.log().ChangeMembers(
        {.remove = {LogOf(2).member_id}},
        [&](const absl::Status& status) { removed = status; });
  });
  ASSERT_TRUE(
      world_.RunUntil([&] { return removed.has_value(); }, seconds(90)));
  ASSERT_TRUE(removed->ok()) << *removed;
  const absl::Status refused = Recover(2);
  EXPECT_TRUE(absl::IsFailedPrecondition(refused)) << refused;
  EXPECT_EQ(Apply(0, {"a"}), "a OK; ");
}

// Two that are asked for together, each of which would be the first.
TEST_F(RegistrarTest, TheCheckerDetectsAnswersFromAStaleState) {
  ASSERT_TRUE(Recover(0).ok());
  EnableMutation(Bug::kRegistryStale);
  Submit(0, {"a", "b", "b"});
  world_.RunFor(seconds(1));
  EnableMutation(Bug::kNone);
  ASSERT_TRUE(world_.failure());
  EXPECT_NE(world_.failure()->find("in order it is ALREADY_EXISTS"),
            std::string::npos)
      << *world_.failure();
  expects_failure_ = true;
}

// Asks one master's log to append, as `mesos-log append-loop` does.
class Appender final : public sim::Program {
 public:
  Appender(io::Environment& environment, const io::Endpoint& server)
      : client_(environment, {.servers = {server}}) {
    log::AdminRequest request;
    request.set_append("xx");
    client_.Ask(std::move(request),
                [this](auto reply) { answer = std::move(reply); });
  }
  std::optional<absl::StatusOr<log::AdminReply>> answer;

 private:
  log_tool::Client client_;
};

// No master could read it, nor could any that leads later.
TEST_F(RegistrarTest, ToolsCannotAppendToTheRegistry) {
  ASSERT_TRUE(Recover(0).ok());
  sim::Host host(world_, network_, "tool", "10.0.1.1");
  sim::Process& tool =
      host.Start("append-loop", [](io::Environment& environment) {
        return std::make_unique<Appender>(environment, AddressOf(0));
      });
  const auto& answer = static_cast<Appender*>(tool.program())->answer;
  ASSERT_TRUE(world_.RunUntil([&] { return answer.has_value(); }, seconds(30)));
  ASSERT_TRUE(answer->ok()) << answer->status();
  EXPECT_EQ((*answer)->code(),
            static_cast<int>(absl::StatusCode::kPermissionDenied))
      << (*answer)->message();
  EXPECT_EQ(Apply(0, {"a"}), "a OK; ");
}

TEST_F(RegistrarTest, AnOversizedOperationFailsAlone) {
  ASSERT_TRUE(Recover(0).ok());
  EXPECT_EQ(Apply(0, {std::string(9 << 20, 'x')}).substr(9 << 20),
            " INVALID_ARGUMENT; ");
  EXPECT_EQ(Apply(0, {"a"}), "a OK; ");
}

TEST_F(RegistrarTest, WhatWaitsIsBoundedInBytesToo) {
  ASSERT_TRUE(Recover(0).ok());
  processes_[1]->Kill();
  processes_[2]->Kill();
  const std::string id(3 << 20, 'x');
  const size_t bytes = AdmitAgent(id).ByteSizeLong();
  // One is being written.
  const auto outcomes = Submit(
      0, std::vector<std::string>(Registrar::kMaxQueuedBytes / bytes + 2, id));
  EXPECT_EQ(outcomes->text.substr(id.size()), " RESOURCE_EXHAUSTED; ");
  EXPECT_TRUE(member(0).lost.ok());
}

}  // namespace
}  // namespace quorate::registry
