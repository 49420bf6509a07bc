#include "core/coordination/election/ensemble_survey.h"

#include <gtest/gtest.h>

#include "absl/strings/str_join.h"

namespace quorate::election {
namespace {

constexpr ServerView kEmptyMember = {false, true, 3};
// Before ZooKeeper 3.5, a server does not show its configuration.
constexpr ServerView kEmptyAndOld = {false, true, 0};
constexpr ServerView kStandaloneWithData = {.has_anchor = true};
constexpr ServerView kEmptyStandalone = {};

std::string Choose(const std::vector<std::string>& listed,
                   const ServerViews& views) {
  const auto choice = ChooseServers(listed, views);
  return choice ? absl::StrJoin(choice->servers, "") : "wait";
}

TEST(ChooseServers, OfThree) {
  const struct {
    ServerViews views;
    const char* chosen;
  } cases[] = {
      {{}, "wait"},
      {{{"a", kEmptyStandalone}}, "wait"},
      {{{"a", kEmptyMember}}, "cba"},
      {{{"a", kSoundView}, {"b", kEmptyStandalone}}, "ca"},
      {{{"a", kSoundView}, {"b", kStandaloneWithData}}, "ca"},
      {{{"a", kSoundView}, {"b", kEmptyMember}}, "ca"},
      {{{"a", kEmptyMember}, {"b", kEmptyStandalone}}, "ca"},
      {{{"a", kEmptyMember}, {"b", kStandaloneWithData}}, "b"},
      {{{"b", kStandaloneWithData}}, "wait"},
      {{{"a", kEmptyAndOld}}, "wait"},
      {{{"a", kEmptyAndOld}, {"b", kEmptyAndOld}}, "cba"},
      {{{"a", kEmptyAndOld}, {"b", kEmptyMember}}, "cba"},
      {{{"a", kEmptyAndOld}, {"b", kSoundView}}, "cb"},
      {{{"a", kSoundView}}, "cba"},
      {{{"b", kEmptyStandalone}, {"c", kEmptyStandalone}}, "b"},
  };
  for (const auto& [views, chosen] : cases)
    EXPECT_EQ(Choose({"c", "b", "a"}, views), chosen);
}

TEST(ChooseServers, AMinoritysOwnEnsembleIsTrustedOnlyWithTheData) {
  const std::vector<std::string> five = {"a", "b", "c", "d", "e"};
  constexpr ServerView kEmpty = {false, true, 2};
  constexpr ServerView kUsed = {true, true, 2};
  EXPECT_EQ(Choose(five, {{"a", kEmpty}, {"b", kEmpty}}), "wait");
  // These two are a quorum of the three in their outdated configuration.
  EXPECT_EQ(Choose(five, {{"a", kEmptyMember}, {"b", kEmptyMember}}), "wait");
  EXPECT_EQ(Choose(five, {{"a", {false, true, 5}}}), "abcde");
  EXPECT_EQ(Choose(five, {{"a", kUsed}, {"b", kUsed}}), "abcde");
}

TEST(ChooseServers, AStandaloneServerMayBeListedBesideADeadOne) {
  EXPECT_EQ(Choose({"a", "b"}, {{"b", kEmptyStandalone}}), "b");
}

}  // namespace
}  // namespace quorate::election
