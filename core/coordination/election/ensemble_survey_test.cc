#include "core/coordination/election/ensemble_survey.h"

#include <gtest/gtest.h>

#include "absl/strings/str_join.h"

namespace quorate::election {
namespace {

constexpr ServerView kEmptyMember = {.is_in_ensemble = true};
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
      {{{"b", kEmptyStandalone}, {"c", kEmptyStandalone}}, "b"},
  };
  for (const auto& [views, chosen] : cases)
    EXPECT_EQ(Choose({"c", "b", "a"}, views), chosen);
}

TEST(ChooseServers, AStandaloneServerMayBeListedBesideADeadOne) {
  EXPECT_EQ(Choose({"a", "b"}, {{"b", kEmptyStandalone}}), "b");
}

}  // namespace
}  // namespace quorate::election
