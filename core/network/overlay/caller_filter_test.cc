#include "core/network/overlay/caller_filter.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "core/network/overlay/host_plan.h"

namespace quorate::overlay {
namespace {

using testing::AllOf;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;
using testing::Not;
using testing::SizeIs;

TEST(CallerFilter, AChangeYieldsOnlyItsOwnPairs) {
  CallerFilter filter;
  for (int i = 0; i < 200; ++i) {
    const std::string name = std::to_string(i);
    filter.SetCaller(name, {name, {"/shop"}});
    EXPECT_THAT(filter.TakeChanges().after, SizeIs(i));
    filter.SetTask(name, {name, {"/shop"}});
    EXPECT_THAT(filter.TakeChanges().after, SizeIs(i + 1));
  }
  EXPECT_THAT(filter.All(), SizeIs(200 * 200));
  filter.SetCaller("7", {});
  filter.SetCaller("7", {"7", {"/shop"}});
  EXPECT_THAT(filter.TakeChanges().before, IsEmpty());
}

TEST(CallerFilter, PartiesThatChangeTogetherKeepTheirFormerPairsApart) {
  CallerFilter filter;
  filter.SetCaller("a", {"1", {"/front", "/back"}});
  filter.SetCaller("b", {"2", {"/other"}});
  filter.SetTask("old", {"x", {"/back"}});
  filter.TakeChanges();
  filter.SetCaller("a", {"3", {"/front"}});
  filter.SetTask("old", {});
  filter.SetTask("new", {"y", {"/front"}});
  const CallerFilter::Changes changes = filter.TakeChanges();
  EXPECT_THAT(changes.before, ElementsAre("1 . x", "1 . x"));
  EXPECT_THAT(changes.after, ElementsAre("3 . y", "3 . y"));
  EXPECT_THAT(filter.All(), ElementsAre("3 . y"));
}

TEST(CallerFilter, ATaskFollowsTheMembershipsOfItsHostPlan) {
  const HostConfig config{.range = "10.8.0.0/22"};
  const Membership plain = MembershipOf(std::vector<std::string>{"/shop"});
  Membership own = plain;
  own.set_service("service a");
  HostPlan plan;
  plan.AddTask("c", {.membership = own, .address = 0x0a080202});
  // The number 0 removes the membership.
  const auto rules_after = [&](Membership membership, uint32_t number) {
    Update update;
    Entry& entry = *update.add_changes() = EntryFor(KeyOf(membership));
    membership.set_number(number);
    if (number != 0) *entry.mutable_membership() = membership;
    plan.Apply(update);
    for (const io::HostCall& call : plan.TakeChanges(config)) {
      if (call.action == "rules") return call.input;
    }
    return std::string();
  };
  EXPECT_THAT(rules_after(plain, 1), HasSubstr("marks { 10.8.2.2 : 1 }"));
  EXPECT_THAT(rules_after(own, 2), AllOf(HasSubstr("marks { 10.8.2.2 : 2 }"),
                                         HasSubstr("allowed { 2 . 10.8.2.2 }"),
                                         Not(HasSubstr("allowed { 1 "))));
  EXPECT_THAT(rules_after(own, 0),
              AllOf(HasSubstr("marks { 10.8.2.2 : 1 }"),
                    HasSubstr("delete element ip quorate_ allowed { 2 . ")));
}

}  // namespace
}  // namespace quorate::overlay
