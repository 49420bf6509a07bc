#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "core/network/overlay/host_plan.h"
#include "core/network/overlay/reachability.h"

namespace quorate::overlay {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::Not;

class RoutingTest : public testing::Test {
 protected:
  using State = io::ProbeAnswer::State;
  static constexpr Address kNear = 0x0a080202;  // 10.8.2.2
  static constexpr Address kFar = 0x0a080302;   // 10.8.3.2

  void Publish(const std::vector<Address>& backends, bool exclusive = false) {
    Update update;
    Entry& entry = *update.add_changes() = EntryFor("service a");
    entry.mutable_service()->set_address(0x0a080001);
    entry.mutable_service()->set_exclusive(exclusive);
    for (const Address each : backends) {
      entry.mutable_service()->add_backends(each);
      reachability_.Watch(each);
    }
    plan_.Apply(update);
    Run(2);
  }

  void Run(int rounds) {
    for (int i = 0; i < rounds; ++i) {
      std::vector<io::ProbeAnswer> answers;
      for (const Address each : probes_) {
        if (!silent_.contains(each) && !silent_.contains(SubnetOf(each)))
          answers.push_back({each, states_[each]});
      }
      probes_ = reachability_.NextRound(answers);
      plan_.SetVerdicts(reachability_.Verdicts());
      for (const auto& call : plan_.TakeChanges({.range = "10.8.0.0/22"}))
        inputs_[call.action] += call.input;
    }
  }

  std::vector<Address> Chosen() const {
    return plan_.routing().Choose(plan_.table()["service a"].service());
  }

  HostPlan plan_;
  Reachability reachability_;
  std::vector<Address> probes_;
  std::set<Address> silent_;
  std::map<Address, State> states_;
  std::map<std::string, std::string> inputs_;  // By action.
};

TEST_F(RoutingTest, TheOtherRulesNeedNoBridgeSupportInTheKernel) {
  plan_.GuardBridgePorts("a", {{"veth1", kNear}});
  Publish({kFar});
  EXPECT_THAT(inputs_["bridge_rules"], HasSubstr("veth1"));
  EXPECT_THAT(inputs_["rules"], Not(HasSubstr("table bridge")));
}

TEST_F(RoutingTest, OnlyASingleServiceCallsFromItsAddress) {
  Update update;
  Membership membership = MembershipOf(std::vector<std::string>{"/shop"});
  membership.set_service("service a");
  membership.set_number(7);
  *(*update.add_changes() = EntryFor(KeyOf(membership))).mutable_membership() =
      membership;
  Service& service =
      *(*update.add_changes() = EntryFor("service a")).mutable_service();
  service.set_address(0x0a080001);
  service.add_instances(kFar);
  service.set_single(true);
  plan_.Apply(update);
  Run(1);
  EXPECT_THAT(inputs_["rules"], HasSubstr(" callers { 7 : 10.8.0.1 }"));
  service.clear_single();
  plan_.Apply(update);
  Run(1);
  EXPECT_THAT(inputs_["rules"], HasSubstr(" callers { 7 }"));
  EXPECT_THAT(inputs_["flows"],
              HasSubstr("--orig-src 10.8.3.2 --reply-dst 10.8.0.1\n"));
}

TEST(Table, ATaskFallsBackOnTheMembershipOfItsNetworks) {
  Membership wanted = MembershipOf(std::vector<std::string>{"/shop"});
  Entry plain = EntryFor(KeyOf(wanted));
  *plain.mutable_membership() = wanted;
  Table table;
  table.Apply(plain);
  wanted.set_service("service a");
  EXPECT_EQ(table.Granted(wanted).key(), plain.key());
}

TEST_F(RoutingTest, ASilentHostIsAvoidedThenResetAndUsedAgain) {
  Publish({kNear, kFar});
  silent_ = {SubnetOf(kFar)};
  Run(2);
  EXPECT_THAT(Chosen(), ElementsAre(kNear, kFar));
  Run(1);
  EXPECT_THAT(Chosen(), ElementsAre(kNear));
  EXPECT_THAT(inputs_["rules"], HasSubstr("refused { 10.8.3.2 }"));
  EXPECT_EQ(inputs_["redirect"], "10.8.3.2\n");
  EXPECT_EQ(inputs_["reset"], "");
  Run(3);
  EXPECT_EQ(inputs_["reset"], "peer 10.8.3.2\n");
  silent_.clear();
  Run(1);
  EXPECT_THAT(Chosen(), ElementsAre(kNear, kFar));
}

TEST_F(RoutingTest, WithoutAnAlternativeAllAreTriedAndResetLate) {
  Publish({kNear, kFar});
  silent_ = {SubnetOf(kNear), SubnetOf(kFar)};
  Run(24);
  EXPECT_THAT(Chosen(), ElementsAre(kNear, kFar));
  EXPECT_EQ(inputs_["reset"], "");
  Run(1);
  EXPECT_EQ(inputs_["reset"], "peer 10.8.2.0\npeer 10.8.3.0\n");
  EXPECT_THAT(inputs_["rules"], Not(HasSubstr("refused")));
}

TEST_F(RoutingTest, AnInstanceThatIgnoresPingsKeepsItsConnections) {
  Publish({kNear, kFar});
  silent_ = {kFar};
  Run(100);
  EXPECT_THAT(Chosen(), ElementsAre(kNear));
  EXPECT_THAT(inputs_["rules"], Not(HasSubstr("refused")));
  EXPECT_EQ(inputs_["reset"], "");
}

TEST_F(RoutingTest, AHostThatHasNeverAnsweredKeepsItsConnections) {
  silent_ = {SubnetOf(kFar)};
  Publish({kNear, kFar});
  Run(100);
  EXPECT_THAT(Chosen(), ElementsAre(kNear));
  EXPECT_THAT(inputs_["rules"], Not(HasSubstr("refused")));
  EXPECT_EQ(inputs_["reset"], "");
}

TEST_F(RoutingTest, AnAnswerCountsLongBeforeTheFirstCall) {
  probes_ = {SubnetOf(kFar) + kGatewayOffset};
  Run(2 * Reachability::kRoundsToForget);
  silent_ = {SubnetOf(kFar)};
  Publish({kFar});
  Run(Reachability::kRoundsToGiveUp);
  EXPECT_EQ(inputs_["reset"], "peer 10.8.3.0\n");
}

TEST_F(RoutingTest, AWithdrawnInstanceIsTheLastResortAndIsNotReset) {
  Publish({kNear, kFar});
  states_[kFar] = State::kWithdrawn;
  Run(100);
  EXPECT_THAT(Chosen(), ElementsAre(kNear));
  EXPECT_EQ(inputs_["reset"] + inputs_["redirect"], "");
  states_[kNear] = State::kEnded;
  Run(3);
  EXPECT_THAT(Chosen(), ElementsAre(kFar));
  EXPECT_EQ(inputs_["reset"], "peer 10.8.2.2\n");
}

TEST_F(RoutingTest, AFormerPrimaryIsResetOnlyWhenThereIsANewOne) {
  Publish({kNear}, /*exclusive=*/true);
  inputs_.clear();
  Publish({}, /*exclusive=*/true);
  EXPECT_EQ(inputs_["reset"], "");
  Publish({kFar}, /*exclusive=*/true);
  EXPECT_EQ(inputs_["reset"], "only 10.8.0.1 10.8.3.2\n");
}

TEST_F(RoutingTest, ProbesAreBoundedAndEndWithTheCalls) {
  for (Address i = 0; i < 160; ++i) reachability_.Watch(kFar + i);
  Run(11);
  EXPECT_EQ(probes_.size(), Reachability::kProbesPerHost);
  EXPECT_EQ(states_.size(), 160);
  Run(Reachability::kRoundsToForget);
  EXPECT_THAT(probes_, ElementsAre());
}

}  // namespace
}  // namespace quorate::overlay
